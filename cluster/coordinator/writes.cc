#include "cluster/coordinator/writes.h"

#include <algorithm>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "cluster/base/slot.h"
#include "cluster/wire/message_codec.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

namespace {

constexpr WriteOutcome kNoMajorityHasIt{
    .kind = WriteOutcome::Kind::kUncertain, .level = Level::kPW, .reached = 1, .needed = 2};

// Whether a holder of the partition is gone, that is, declared dead. Fewer than a majority of the
// owners may be left then. So the quorum of a decision asks for no majority, and leaves it to the
// team's log to wait for enough owners.
bool HasGoneOwner(const Ring& ring, Partition partition) {
  return std::ranges::any_of(ring.HoldersOf(partition),
                             [&ring](NodeId node) { return ring.IsGone(node); });
}

// Merges a write's own copy into the store again, before a new hint or a quorum relies on it. A
// node that is no owner drops a record when its last hint for it is delivered, which may have
// happened already. Even if a record is here, an earlier write may have put it back without this
// write. Returns false if the write may be missing: its copy was freed or refused, and the record
// does not show it.
bool RestoreCopy(Replica& store, const KeyRef& ref, std::string_view encoded, const DotList& dots,
                 Time now) {
  Container copy;
  if (TakeFromMessage(encoded, copy) &&
      store.merger().MergeCopy(ref, copy, dots, now.unix_ms, Cause::kMove).has_value())
    return true;
  Loaded loaded;
  const auto stored = store.LoadContainer(ref, loaded);
  return std::ranges::all_of(dots,
                             [&](Dot dot) { return stored && (*stored)->context.Covers(dot); });
}

}  // namespace

Writes::Writes(const NodeContext& context, const Parts& parts, const WriteQuorum::Options& options)
    : self_(context.self),
      store_(context.store),
      ring_(context.ring),
      peers_(context.peers),
      status_(context.status),
      turn_(context.turn),
      quiet_(context.quiet),
      numbers_(context.numbers),
      statistics_(context.statistics),
      routing_(parts.routing),
      epochs_(parts.epochs),
      repair_(parts.repair),
      leases_(parts.lone_reads),
      teams_(parts.teams),
      regions_(parts.regions),
      options_(options) {}

// ---- beginning and end

std::expected<RequestId, WriteOutcome> Writes::Begin(const KeyRef& ref, const Levels& levels,
                                                     Time now, bool deletes, WriteWay way) {
  if (way == WriteWay::kProbe) return numbers_.Take();
  if (!regions_.AreAwaited(levels)) return BeginInRegion(ref, levels, now, deletes, way);
  const Partition partition = PartitionOfKey(ref.key);
  if (const auto refusal = regions_.RefusalOf(partition, levels)) {
    ++statistics_.refused_writes;
    return std::unexpected(*refusal);
  }
  const auto begun = BeginInRegion(ref, levels, now, deletes, way);
  if (begun) regions_.Await(*begun, partition, levels, options_.deadline_us, now);
  return begun;
}

std::expected<RequestId, WriteOutcome> Writes::BeginInRegion(const KeyRef& ref,
                                                             const Levels& levels, Time now,
                                                             bool deletes, WriteWay way) {
  // A node with a full disk refuses all writes but deletions. Other writes are routed to such a
  // node only if no other node could coordinate them.
  if (routing_.IsFull(self_) && !deletes) {
    return std::unexpected(WriteOutcome{.kind = WriteOutcome::Kind::kNotStored});
  }
  const bool has_handed_on = status_.is_leaving && repair_.cleanup().IsDrained();
  if (!status_.in_cluster || has_handed_on) {
    return std::unexpected(WriteOutcome{.kind = WriteOutcome::Kind::kNoReplicas,
                                        .level = Level::kW,
                                        .reached = 0,
                                        .needed = levels.w});
  }
  const Partition partition = store_.PartitionOfUsed(ref);

  const bool is_logged = way == WriteWay::kEntry;
  if (is_logged && NeedsOnlyLog(partition, levels)) {
    ++statistics_.writes;
    return numbers_.Take();
  }
  const Candidates candidates = CandidatesFor(partition, levels, deletes, is_logged);
  WriteQuorum::Options options = options_;
  options.needs_majority = is_logged && !HasGoneOwner(ring_, partition);
  // No lease ends for a write beside the log, so a slow owner would go on reading without it.
  if (!is_logged && routing_.ReachesMajorityOf(partition))
    options.patience_us = options.rpc_timeout_us;
  auto request = std::make_unique<Request>(self_, candidates, levels, options, now.monotonic_us);
  request->is_logged = is_logged;
  if (const auto& outcome = request->quorum.outcome()) {
    ++statistics_.refused_writes;
    return std::unexpected(*outcome);
  }
  ++statistics_.writes;
  ++statistics_.writes_with_quorum;
  request->deletes = deletes;
  return Add(numbers_.Take(), std::move(request), ref, partition).id;
}

bool Writes::NeedsOnlyLog(Partition partition, const Levels& levels) {
  const size_t owners = ring_.OwnersOf(partition).size();
  return levels.dw == 0 && !ring_.has_regions() && !ring_.IsMoving(partition) &&
         std::min<size_t>(std::max(levels.w, levels.pw), owners) <= MajorityOf(owners) &&
         teams_.CarriesToAll(partition);
}

Writes::Request& Writes::Add(RequestId id, std::unique_ptr<Request> request, const KeyRef& ref,
                             Partition partition) {
  request->epoch = ring_.EpochOf(partition);
  request->database = ref.database;
  request->key = spare_keys_.Take();
  request->key = ref.key;
  request->partition = partition;
  return table_.Add(id, std::move(request));
}

Writes::Candidates Writes::CandidatesFor(Partition partition, const Levels& levels, bool deletes,
                                         bool is_logged) const {
  Candidates candidates;
  const bool awaits_all = !is_logged && leases_.AwaitsAll(partition, levels);
  const size_t holders = ring_.HoldersOf(partition).size();
  size_t at = 0;
  for (const NodeId node : ring_.PreferenceList(partition)) {
    const bool healthy = routing_.IsHealthy(node) && (deletes || !routing_.IsFull(node));
    Candidate candidate{.node = node, .owner = at < holders, .healthy = healthy};
    if (candidate.owner) candidate.quorums = ring_.QuorumsOf(partition, at);
    candidate.awaited = candidate.owner && healthy && awaits_all && !late_owners_.contains(node);
    candidate.given_up = candidate.owner && !healthy && repair_.absences().IsGivenUp(node);
    candidates.push_back(candidate);
    ++at;
  }
  return candidates;
}

void Writes::Written(RequestId id, const Effect& effect, Block block, Time now) {
  turn_.NoteUncommitted();
  Request* const request = table_.Find(id);
  storage::Check(request != nullptr && !request->is_logged,
                 "a write is made in the turn of its beginning");
  // If a block writes several keys, whole copies are sent where there are any. A replica checks
  // ahead only the deltas that are made in place. If it refused another one, it would have only a
  // part of the block.
  const bool sends_delta = effect.is_in_place || !block.writes_several;
  const std::string_view delta = sends_delta ? std::string_view(effect.delta) : std::string_view();
  written_.push_back(id);
  if (!effect.dots.empty()) teams_.NoteOwnWrite(request->partition, request->ref(), effect);
  if (ring_.has_regions()) regions_.Written(id, request->ref(), effect, delta, now);
  KeepEffect(*request, effect, delta, block, now);
}

void Writes::Logged(RequestId id, Partition partition, const KeyRef& ref, const Effect& effect,
                    Block block, Time now) {
  turn_.NoteUncommitted();
  Request* const request = table_.size() == 0 ? nullptr : table_.Find(id);
  teams_.Add(partition, {id, ref, effect, request != nullptr}, now);
  request == nullptr ? void(++only_logged_)
                     : KeepEffect(*request, effect, effect.delta, block, now);
}

void Writes::KeepEffect(Request& request, const Effect& effect, std::string_view delta, Block block,
                        Time now) {
  request.dots = effect.dots;
  request.copy = spare_copies_.Take();
  request.copy = effect.copy;
  request.delta = delta;
  request.written_pages = effect.pages;
  request.block = block.id;
  request.is_in_place = effect.is_in_place;
  const WriteQuorum& quorum = request.quorum;
  if (quorum.wants_durable() && !request.is_logged) store_.SyncNextCommit();
  const NodeId owner = quorum.local_hint_for();
  if (owner == kNoNode) return;
  // This node is no owner, and stands in for `owner`. So it stores a hint that brings its copy to
  // that owner later.
  request.sloppy = true;
  AddHint(owner, request, now);
  repair_.delivery().Wake(now.monotonic_us);
}

// ---- logged writes

// The turn's commit stores that an entry is released. Until then its keys are open on the disk.
void Writes::On(const LogNews::Outcome& outcome, Time now) {
  using Kind = LogNews::Outcome::Kind;
  turn_.NoteUncommitted();
  if (!outcome.has_quorum) {
    outcomes_.push_back({outcome.write,
                         outcome.kind == Kind::kReleased ? WriteOutcome()
                         : outcome.kind == Kind::kTakenBack
                             ? kNoMajorityHasIt
                             : WriteOutcome{.kind = WriteOutcome::Kind::kNotStored},
                         outcome.is_everywhere});
    return;
  }
  Request* const request = table_.Find(outcome.write);
  if (request == nullptr || request->quorum.outcome()) return;
  if (outcome.kind == Kind::kTakenBack) return GiveUp(*request);
  if (outcome.kind == Kind::kNotStored) {
    request->quorum.LocalFailed();
    return Pump(*request, now);
  }
  request->has_receipts = outcome.has_receipts && !request->quorum.wants_durable();
  written_.push_back(outcome.write);
  if (request->quorum.wants_durable()) store_.SyncNextCommit();
  if (ring_.has_regions()) SendToRegions(*request, now);
}

void Writes::SendToRegions(const Request& request, Time now) {
  Effect effect;
  effect.dots = request.dots;
  effect.copy = request.copy;
  effect.is_in_place = request.is_in_place;
  effect.pages = request.written_pages;
  regions_.Written(request.id, request.ref(), effect, request.delta, now);
}

void Writes::On(const LogNews::Receipt& receipt, Time now) {
  const Request* const request = table_.Find(receipt.write);
  if (request != nullptr && !(request->is_sent && request->has_receipts)) return;
  On(receipt.follower,
     {.id = receipt.write, .refusal = receipt.is_applied ? Refusal::kNone : Refusal::kNeedsWhole},
     now);
}

void Writes::Abandon(RequestId id) {
  regions_.waits().Abandon(id);
  table_.Erase(id);
}

std::optional<WriteDone> Writes::TakeDone() {
  while (!regions_.waits().empty()) {
    if (const auto done = regions_.waits().TakeDone()) return WriteDone{done->first, done->second};
    const std::optional<WriteDone> done = TakeDoneInRegion();
    if (!done || !regions_.waits().Holds(done->id, done->outcome)) return done;
  }
  return TakeDoneInRegion();
}

std::optional<WriteDone> Writes::TakeDoneInRegion() {
  if (reported_ < committed_) {
    --only_logged_;
    statistics_.uncertain_writes +=
        outcomes_[reported_].outcome.kind == WriteOutcome::Kind::kUncertain;
    return outcomes_[reported_++];
  }
  if (Request* const last = table_.TakeLastReported()) RemoveIfOver(*last);
  const Request* const request = table_.TakeDone();
  if (request == nullptr) return std::nullopt;
  storage::Check(request->quorum.outcome().has_value(), "a write that is done has an outcome");
  return WriteDone{request->id, *request->quorum.outcome()};
}

void Writes::RemoveIfOver(Request& request) {
  if (!table_.MayErase(request)) return;
  if (request.sloppy) ++statistics_.sloppy_writes;
  spare_keys_.Keep(std::move(request.key));
  spare_copies_.Keep(std::move(request.copy));
  table_.Erase(request.id);
}

// ---- the end of a turn

void Writes::Committed(bool committed, bool durable, Time now) {
  loaded_.Trim();
  for (WriteDone& done : std::span(outcomes_).subspan(committed_)) {
    if (!committed && done.outcome == WriteOutcome()) done = {done.id, kNoMajorityHasIt};
  }
  outcomes_.erase(outcomes_.begin(),
                  outcomes_.begin() + static_cast<ptrdiff_t>(std::exchange(reported_, 0)));
  committed_ = outcomes_.size();
  const std::span<const RequestId> written = written_;
  const auto block_of = [this](RequestId id) -> uint64_t {
    const Request* const request = table_.Find(id);
    return request == nullptr ? 0 : request->block;
  };
  for (auto at = written.begin(); at != written.end();) {
    const uint64_t block = block_of(*at);
    const auto is_of_another = [&](RequestId id) { return block_of(id) != block; };
    const auto end = block == 0 ? at + 1 : std::find_if(at, written.end(), is_of_another);
    SendCopies({at, end}, committed, durable, now);
    at = end;
  }
  written_.clear();
  table_.DropNeedlessDeadlines();
}

// Sends the copies of `written` after the commit, or ends these writes if the commit has failed.
// `written` holds all writes of one atomic block, or a single write.
void Writes::SendCopies(std::span<const RequestId> written, bool committed, bool durable,
                        Time now) {
  std::optional<Outbox::Whole> whole;
  if (written.size() > 1) whole.emplace(peers_.outbox());
  for (const RequestId id : written) {
    Request* const request = table_.Find(id);
    if (request == nullptr || request->quorum.outcome()) continue;
    // The commit that has failed would have stored that the write's entry is chosen. On the disk
    // its keys are still open, so the write ends as uncertain.
    if (!committed && request->is_logged) {
      GiveUp(*request);
      continue;
    }
    WriteQuorum& quorum = request->quorum;
    committed ? quorum.LocalStored(durable, now.monotonic_us) : quorum.LocalFailed();
    PerformOutputs(*request, now);
    request->is_sent = true;
    // One timer is set for the earliest time at which any timeout of the write can end. A write
    // that is over by then needs no other timer.
    request->scheduled_us = now.monotonic_us + options_.patience_us;
    table_.WakeAt(*request, request->scheduled_us);
    request->delta = {};
    // A large copy is freed now, since SendRecord can read the record from the store again. The
    // copy of a write to the pages of a large collection is kept, as it cannot be read again.
    constexpr size_t kKeptCopy = 256 << 10;
    if (request->copy.size() > kKeptCopy && !PeekIsRoot(request->copy))
      std::string().swap(request->copy);
    Pump(*request, now);
  }
}

// ---- what a quorum asks for

// Carries out the outputs of the request's quorum, and sets its next timer. Erases the request if
// it is over, so the caller must not use `request` afterwards.
void Writes::Pump(Request& request, Time now) {
  PerformOutputs(request, now);
  table_.Schedule(request);
  RemoveIfOver(request);
}

void Writes::PerformOutputs(Request& request, Time now) {
  WriteQuorum& quorum = request.quorum;
  while (quorum.HasOutputs()) {
    for (const WriteQuorum::Output& output : quorum.TakeOutputs()) {
      if (const auto* send = std::get_if<WriteQuorum::Send>(&output)) {
        request.sloppy = request.sloppy || send->hint_for != kNoNode;
        if (!SendCopy(request, *send)) {
          quorum.Lost(send->node, now.monotonic_us);
        } else if (IsPlanted(Mutation::kCountsWhatItSent)) {
          quorum.Acknowledged(send->node, false, now.monotonic_us);
        }
      } else if (const auto* hint = std::get_if<WriteQuorum::StoreHint>(&output)) {
        request.sloppy = true;
        Owe(hint->owner, request, now);
        peers_.health().MissedIfUnheard(hint->owner, request.began_us, options_.rpc_timeout_us,
                                        now.monotonic_us);
      } else if (const auto* passed = std::get_if<WriteQuorum::PassOver>(&output)) {
        late_owners_.insert(passed->owner);
      } else {
        const auto& outcome = std::get<WriteOutcome>(output);
        if (outcome.kind == WriteOutcome::Kind::kUncertain) ++statistics_.uncertain_writes;

        table_.NoteDone(request);
      }
    }
  }
}

Replicate Writes::HeadOf(const Request& request, const WriteQuorum::Send& send) const {
  const auto [node, hint_for] = send;
  return {
      .id = request.wire_id(),
      .ref = request.ref(),
      .epoch = request.epoch,
      .target = hint_for == kNoNode ? peers_.status().ActorAt(node, request.partition) : ActorId{},
      .hint_for = hint_for,
      .wants_durable = request.quorum.wants_durable(),
      .dots = request.dots,
      .container = {}};
}

// Sends the write to `send.node`, and returns false if that is not possible. In the first round of
// sends an owner gets the write's own delta or copy, or nothing if the team's log brings it the
// write. Later sends, and all sends to stand-ins, are left to SendRecord.
bool Writes::SendCopy(const Request& request, const WriteQuorum::Send& send) {
  if (request.is_sent || send.hint_for != kNoNode) return SendRecord(request, send);
  if (request.has_receipts && request.attempt == 0 && teams_.Carries(request.partition, send.node))
    return true;
  Replicate message = HeadOf(request, send);
  message.is_in_place = request.is_in_place;
  const std::string& encoded = request.delta.empty() ? request.copy : request.delta;
  return encoded.empty() ? peers_.Send(send.node, message)
                         : peers_.Send(send.node, ReplicateEncoded{message, encoded});
}

void Writes::OnQuiet(Time now) {
  const Outbox::Whole whole(peers_.outbox());
  for (const auto& [id, send] : std::exchange(deferred_, {})) {
    Request* const request = table_.FindByWire(id);
    if (request == nullptr || SendRecord(*request, send)) continue;
    request->quorum.Lost(send.node, now.monotonic_us);
    Pump(*request, now);
  }
}

// Sends the key's record as it is now, or the write's own copy if that is fresh or is of a large
// collection. Returns false if nothing can be sent. A node that is no owner may have dropped the
// record, because it was only borrowed or its hints are delivered. If the stored record lacks the
// write, only the write's own copy is sent, since the message says that it brings the write's dots.
bool Writes::SendRecord(const Request& request, const WriteQuorum::Send& to) {
  Replicate message = HeadOf(request, to);
  const auto send = [&](const auto& copy) { return peers_.Send(to.node, copy); };
  // The probe of a decision is sent without a record: the decision has read only effects that the
  // log has chosen.
  if (request.is_logged && request.dots.empty()) return send(message);
  if ((!request.is_sent && !request.copy.empty()) || PeekIsRoot(request.copy))
    return send(ReplicateEncoded{message, request.copy});
  // The keys of a plain write wait together, so that they are sent together.
  const bool has_other_keys = request.block != 0 && !request.is_logged;
  if (!(has_other_keys ? quiet_.Allows() : quiet_.Allows(request.ref()))) {
    deferred_.emplace_back(message.id, to);
    return peers_.health().IsLinked(to.node);
  }
  const auto container = store_.LoadContainer(request.ref(), loaded_);
  if (!container) return false;
  if (!(*container)->paging) {
    const auto is_there = [&](Dot dot) { return (*container)->context.Covers(dot); };
    if (!std::ranges::all_of(request.dots, is_there))
      return !request.copy.empty() && send(ReplicateEncoded{message, request.copy});
    message.container = **container;
    return send(message);
  }
  // If the write still has its own copy here, the collection was split into pages after the write.
  if (!request.copy.empty()) return send(ReplicateEncoded{message, request.copy});
  std::string copy;
  return store_.EncodeCopy(request.ref(), request.written_pages, copy) &&
         send(ReplicateEncoded{message, copy});
}

// Stores a hint for `owner`. If that node is no owner any more, the present owners get the hints.
void Writes::Owe(NodeId owner, const Request& request, Time now) {
  if (request.dots.empty()) return;
  turn_.NoteUncommitted();
  repair_.delivery().Wake(now.monotonic_us);
  if (!ring_.Owns(self_, request.partition) && !request.is_logged)
    RestoreCopy(store_, request.ref(), request.copy, request.dots, now);
  if (ring_.Owns(owner, request.partition)) {
    AddHint(owner, request, now);
    return;
  }
  for (const NodeId now_owner : ring_.OwnersOf(request.partition)) {
    if (now_owner == self_) continue;
    AddHint(now_owner, request, now);
  }
}

void Writes::AddHint(NodeId owner, const Request& request, Time now) {
  if (request.is_in_place) {
    store_.foreign().AddHint(owner, request.ref(), request.dots, now.unix_ms,
                             request.written_pages);
    return;
  }
  Container copy;
  std::string_view encoded = request.copy;
  if (PeekIsRoot(encoded)) std::ignore = TakeFromMessage(encoded, copy);
  store_.foreign().AddHint(owner, request.ref(), request.dots, now.unix_ms, &copy);
}

// ---- answers, links, owners and time

void Writes::On(NodeId from, const ReplicateReply& message, Time now) {
  Request* const request = table_.FindByWire(message.id);
  if (request == nullptr) {
    if (message.refusal == Refusal::kStale) epochs_.NoteAhead(from);
    return;
  }
  WriteQuorum& quorum = request->quorum;

  if (message.refusal == Refusal::kStale) {
    epochs_.NoteAhead(from);
    // `from` has a later epoch. The write begins again (RingChanged) when this node has that too.
    if (!quorum.outcome()) return;
  }
  if (message.actor != ActorId{} && ring_.Owns(from, request->partition)) {
    peers_.status().LearnActor(from, request->partition, message.actor);
  }

  if (message.refusal == Refusal::kNone) {
    if (quorum.IsInTime(now.monotonic_us)) late_owners_.erase(from);
    peers_.latency().NoteAnswer(from, now.monotonic_us - request->began_us);
    quorum.Acknowledged(from, message.durable, now.monotonic_us);
  } else if (message.refusal != Refusal::kNeedsWhole || !SendCopy(*request, {from, kNoNode})) {
    quorum.Refused(from, message.refusal, now.monotonic_us);
  }
  Pump(*request, now);
}

void Writes::PeerDown(NodeId peer, Time now) {
  table_.ForEach([&](Request& request) {
    request.quorum.Lost(peer, now.monotonic_us);
    Pump(request, now);
  });
}

void Writes::RingChanged(Time now) {
  table_.ForEach([&](Request& request) {
    if (!status_.in_cluster || ring_.EpochOf(request.partition) != request.epoch)
      Restart(request, now);
  });
}

// Begins the write again under the partition's new owners, unless it has its outcome already. If
// this node has been taken out of the cluster, it cannot learn which nodes hold the write, so the
// write ends as uncertain. So does a write whose copy is gone from this node.
void Writes::Restart(Request& request, Time now) {
  WriteQuorum& quorum = request.quorum;
  if (quorum.outcome()) return;
  if (!status_.in_cluster) return GiveUp(request);
  ++statistics_.restarted;
  // The new attempt counts this node's copy again, which a stand-in may have dropped.
  if (quorum.local_hint_for() != kNoNode && request.is_sent && !request.is_logged) {
    turn_.NoteUncommitted();
    if (!RestoreCopy(store_, request.ref(), request.copy, request.dots, now))
      return GiveUp(request);
  }
  request.BeginAttempt(ring_.EpochOf(request.partition));
  quorum.Restart(
      self_, CandidatesFor(request.partition, quorum.levels(), request.deletes, request.is_logged),
      now.monotonic_us);
  if (request.is_logged && !request.is_sent) return;  // its entry is not released yet
  if (const NodeId owner = quorum.local_hint_for(); owner != kNoNode) Owe(owner, request, now);
  Pump(request, now);
}

void Writes::GiveUp(Request& request) {
  request.quorum.GiveUp();
  ++statistics_.uncertain_writes;
  table_.NoteDone(request);
}

void Writes::OnTime(Time now) {
  while (Request* const request = table_.TakeDue(now.monotonic_us)) {
    request->quorum.OnTime(now.monotonic_us);
    Pump(*request, now);
  }
}

void Writes::Postpone(int64_t by_us, NodeId node) {
  table_.Postpone(by_us, node);
}

int64_t Writes::NextDeadline() const {
  return table_.NextDeadline();
}

}  // namespace cartwheel::cluster
