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

Writes::Writes(const NodeContext& context, const Parts& parts, const WriteQuorum::Options& options)
    : self_(context.self),
      store_(context.store),
      ring_(context.ring),
      peers_(context.peers),
      status_(context.status),
      turn_(context.turn),
      numbers_(context.numbers),
      statistics_(context.statistics),
      routing_(parts.routing),
      epochs_(parts.epochs),
      repair_(parts.repair),
      lone_reads_(parts.lone_reads),
      deciders_(parts.deciders),
      regions_(parts.regions),
      options_(options),
      stream_(ring_, peers_, lone_reads_, self_, options_),
      resolver_(store_, ring_, peers_, repair_.gate(), deciders_, self_,
                [this](uint64_t doubt, Replicate& head) {
                  const Request* const request = table_.Find(RequestId{doubt});
                  if (request == nullptr) return;
                  head.id = request->wire_id();
                  head.wants_durable |= request->quorum.wants_durable();
                }) {}

// ---- beginning and end

std::expected<RequestId, WriteOutcome> Writes::Begin(const KeyRef& ref, const Levels& levels,
                                                     Time now, bool deletes, Term term) {
  if (!regions_.AreAwaited(levels)) return BeginInRegion(ref, levels, now, deletes, term);
  const Partition partition = PartitionOfKey(ref.key);
  if (const auto refusal = regions_.RefusalOf(partition, levels)) {
    ++statistics_.refused_writes;
    return std::unexpected(*refusal);
  }
  const auto begun = BeginInRegion(ref, levels, now, deletes, term);
  if (begun) regions_.Await(*begun, partition, levels, options_.deadline_us, now);
  return begun;
}

std::expected<RequestId, WriteOutcome> Writes::BeginInRegion(const KeyRef& ref,
                                                             const Levels& levels, Time now,
                                                             bool deletes, Term term) {
  // Nobody else could coordinate it either, or it would not be here.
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
  const Partition partition = PartitionOfKey(ref.key);
  // A write on top of a decision in doubt lasts only if that decision does.
  const Doubt* const doubt = store_.doubts().LastOf(partition, ref);
  if (doubt != nullptr && store_.doubts().IsOverdue(partition)) {
    ++statistics_.refused_writes;
    return std::unexpected(
        WriteOutcome{.kind = WriteOutcome::Kind::kNoReplicas,
                     .level = Level::kPW,
                     .reached = 1,
                     .needed = static_cast<int>(MajorityOf(ring_.OwnersOf(partition).size()))});
  }
  const bool is_decision = term != kNoTerm;
  if (levels.w == 1 && !is_decision) {
    lone_writes_until_us_ = now.monotonic_us + options_.deadline_us;
    store_.doubts().StoreSoon();  // a crash must not bring back a doubt on this key
  }
  if (doubt != nullptr && !is_decision) term = doubt->term;
  const bool is_doubt = is_decision && keeps_doubts_;
  std::optional<Dot> after;
  if (doubt != nullptr) after = doubt->dots.back();
  if (const auto goal = stream_.GoalOf(partition, levels, term)) {
    ++statistics_.writes;
    Stream::Write& write = stream_.Add(numbers_.Take(), ref);
    write.goal = *goal;
    write.partition = partition;
    write.levels = levels;
    write.term = term;
    write.after = after;
    write.is_doubt = is_doubt;
    write.deletes = deletes;
    write.sent_us = now.monotonic_us;
    return write.id;
  }
  const Candidates candidates = CandidatesFor(partition, levels, deletes);
  WriteQuorum::Options options = options_;
  options.needs_majority = term != kNoTerm;
  auto request = std::make_unique<Request>(self_, candidates, levels, options, now.monotonic_us);
  request->term = term;
  request->is_doubt = is_doubt;
  request->after = after;
  if (const auto& outcome = request->quorum.outcome()) {
    ++statistics_.refused_writes;
    return std::unexpected(*outcome);
  }
  ++statistics_.writes;
  ++statistics_.writes_beside_stream;
  request->deletes = deletes;
  return Add(numbers_.Take(), std::move(request), ref, partition).id;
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

Writes::Candidates Writes::CandidatesFor(Partition partition, const Levels& levels,
                                         bool deletes) const {
  Candidates candidates;
  const size_t holders = ring_.HoldersOf(partition).size();
  size_t at = 0;
  for (const NodeId node : ring_.PreferenceList(partition)) {
    const bool healthy = routing_.IsHealthy(node) && (deletes || !routing_.IsFull(node));
    Candidate candidate{.node = node, .owner = at < holders, .healthy = healthy};
    if (candidate.owner) candidate.quorums = ring_.QuorumsOf(partition, at);
    candidate.awaited = candidate.owner && healthy && lone_reads_.Awaits(node, partition, levels);
    candidates.push_back(candidate);
    ++at;
  }
  return candidates;
}

void Writes::Written(RequestId id, const Effect& effect, Block block, Time now) {
  turn_.Stage();
  written_.push_back(id);
  // A delta that is refused would leave a part of a block behind.
  const bool sends_delta = effect.is_in_place || (!effect.delta.empty() && !block.writes_several);
  const std::string_view delta = sends_delta ? std::string_view(effect.delta) : std::string_view();
  WrittenInRegion(id, effect, delta, block, now);
  if (!ring_.has_regions()) return;
  if (const Stream::Write* const write = stream_.Find(id)) {
    regions_.Written(id, {write->database, stream_.BytesOf(write->key)}, effect, delta, now);
  } else if (const Request* const request = table_.Find(id)) {
    regions_.Written(id, request->ref(), effect, delta, now);
  }
}

void Writes::WrittenInRegion(RequestId id, const Effect& effect, std::string_view delta,
                             Block block, Time now) {
  if (Stream::Write* const write = stream_.Find(id)) {
    write->is_doubt &= !effect.is_confirmation;
    if (effect.copy.size() + delta.size() <= Stream::kMostCopyBytes) {
      stream_.SetCopy(*write, effect.copy, delta);
      write->dots = effect.dots;
      write->pages = effect.pages;
      write->block = block.id;
      write->is_in_place = effect.is_in_place;
      if (!write->is_doubt) return;
      const KeyRef ref{write->database, stream_.BytesOf(write->key)};
      return NoteDoubt(id, ref, write->partition, write->term, effect, block);
    }
    TakeFromStream(*write);
  }
  Request* const request = table_.Find(id);
  if (request == nullptr) return;
  request->dots = effect.dots;
  request->copy = spare_copies_.Take();
  request->copy = effect.copy;
  request->delta = delta;
  request->written_pages = effect.pages;
  request->block = block.id;
  request->is_in_place = effect.is_in_place;
  request->is_doubt &= !effect.is_confirmation;
  if (request->is_doubt)
    NoteDoubt(id, request->ref(), request->partition, request->term, effect, block);
  const WriteQuorum& quorum = request->quorum;
  if (quorum.wants_durable()) store_.SyncNextCommit();
  const NodeId owner = quorum.local_hint_for();
  if (owner == kNoNode) return;
  // It stands in: its own copy is one that the owner is to have.
  request->sloppy = true;
  AddHint(owner, *request, now);
  repair_.delivery().Wake(now.monotonic_us);
}

void Writes::NoteDoubt(RequestId id, const KeyRef& ref, Partition partition, Term term,
                       const Effect& effect, Block block) {
  store_.doubts().Add(partition, {.id = static_cast<uint64_t>(id),
                                  .database = ref.database,
                                  .key = std::string(ref.key),
                                  .term = term,
                                  .is_of_block = block.writes_several,
                                  .dots = effect.dots,
                                  .pages = effect.pages});
}

void Writes::Abandon(RequestId id) {
  regions_.waits().Abandon(id);
  if (Stream::Write* const write = stream_.Find(id)) return stream_.Remove(*write);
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
  if (const auto write = stream_.TakeAcknowledged())
    return WriteDone{write->id, {}, write->is_everywhere};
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
  const std::span<const RequestId> written = written_;
  const auto block_of = [this](RequestId id) -> uint64_t {
    if (const Stream::Write* const write = stream_.Find(id)) return write->block;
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
  stream_.Trim();
  SendGroups();
  table_.DropNeedlessDeadlines();
}

// The writes of one block, or one alone.
void Writes::SendCopies(std::span<const RequestId> written, bool committed, bool durable,
                        Time now) {
  std::optional<Peers::Whole> whole;
  if (written.size() > 1) whole.emplace(peers_);
  for (const RequestId id : written) {
    Stream::Write* const write = stream_.Find(id);
    if (write != nullptr && committed) {
      SendStreamed(*write, now);
      continue;
    }
    Request* const request = write != nullptr ? &TakeFromStream(*write) : table_.Find(id);
    if (request == nullptr) continue;
    WriteQuorum& quorum = request->quorum;
    committed ? quorum.LocalStored(durable, now.monotonic_us) : quorum.LocalFailed();
    PerformOutputs(*request, now);
    request->is_sent = true;
    // One early look serves all deadlines of a write that ends in time.
    request->scheduled_us = now.monotonic_us + options_.patience_us;
    table_.WakeAt(*request, request->scheduled_us);
    request->delta = {};
    // A long string is read again if it is needed. A write to pages cannot be.
    constexpr size_t kKeptCopy = 256 << 10;
    if (request->copy.size() > kKeptCopy && !PeekIsRoot(request->copy))
      std::string().swap(request->copy);
    Pump(*request, now);
  }
}

// Writes that are under way may rest on what is gone now.
std::vector<Partition> Writes::DropRefusedDoubts() {
  std::vector<Partition> dropped = resolver_.DropRefused();
  if (dropped.empty()) return dropped;
  turn_.Stage();
  LeaveStream();
  table_.ForEach([&](Request& request) {
    if (request.term != kNoTerm && !request.quorum.outcome() &&
        std::ranges::binary_search(dropped, request.partition))
      GiveUp(request);
  });
  return dropped;
}

// ---- the stream

void Writes::SendStreamed(Stream::Write& write, Time now) {
  const Stream::Owners unsent = stream_.Send(write, now.monotonic_us);
  if (write.is_doubt && write.is_acknowledged)
    resolver_.End(write.partition, static_cast<uint64_t>(write.id));
  if (unsent == 0 || write.has_ended) return;
  Request& request = TakeFromStream(write);
  const auto owners = ring_.OwnersOf(request.partition);
  for (size_t i = 0; i < owners.size(); ++i) {
    if (((unsent >> i) & 1) != 0) request.quorum.Lost(owners[i], now.monotonic_us);
  }
  Pump(request, now);
}

std::optional<int64_t> Writes::OnStoredInStream(NodeId from, RequestId id, Time now) {
  Stream::Write* const write = stream_.Find(id);
  if (write == nullptr) return std::nullopt;
  const int64_t sent_us = write->sent_us;
  StoredStreamed(*write, from, now);
  return sent_us;
}

void Writes::StoredStreamed(Stream::Write& write, NodeId node, Time now) {
  if (write.is_doubt)
    resolver_.Answered(node, write.partition, static_cast<uint64_t>(write.id), {});
  if (stream_.IsInTime(write, now.monotonic_us)) peers_.WaitForAgain(node);
  stream_.Stored(write, node, now.monotonic_us);
}

// Gives the write the quorum that it would have had from its beginning, when all owners were well.
Writes::Request& Writes::TakeFromStream(Stream::Write& write) {
  ++statistics_.writes_beside_stream;
  const auto is_in = [](Stream::Owners owners, size_t i) { return ((owners >> i) & 1) != 0; };
  const auto owners = ring_.OwnersOf(write.partition);
  Candidates candidates = CandidatesFor(write.partition, write.levels, write.deletes);
  for (size_t i = 0; i < owners.size(); ++i) {
    candidates[i].healthy = true;
    candidates[i].awaited = is_in(write.goal.awaited, i);
  }
  WriteQuorum::Options options = options_;
  options.needs_majority = write.term != kNoTerm;
  Request& request = Add(
      write.id, std::make_unique<Request>(self_, candidates, write.levels, options, write.sent_us),
      {write.database, stream_.BytesOf(write.key)}, write.partition);
  request.term = write.term;
  request.dots = write.dots;
  request.copy = stream_.BytesOf(write.copy);
  request.written_pages = write.pages;
  request.after = write.after;
  request.is_in_place = write.is_in_place;
  request.is_doubt = write.is_doubt;
  request.is_sent = write.is_sent;
  request.block = write.block;
  request.deletes = write.deletes;
  if (write.is_acknowledged) request.stage = RequestHead::Stage::kReported;
  stream_.Remove(write);
  if (!write.is_sent) {
    request.delta = stream_.BytesOf(write.delta);
    return request;
  }
  WriteQuorum& quorum = request.quorum;
  quorum.LocalStored(/*durable=*/false, write.sent_us);
  for (size_t i = 0; i < owners.size(); ++i) {
    if (!is_in(write.goal.missing, i)) quorum.Acknowledged(owners[i], false, write.reached_us);
  }
  quorum.TakeOutputs();  // the stream has done all that
  storage::Check(quorum.outcome().has_value() == write.is_acknowledged,
                 "the stream and a quorum agree on when a write is acknowledged");
  table_.Schedule(request);
  return request;
}

void Writes::LeaveStream() {
  for (const RequestId id : stream_.All()) TakeFromStream(*stream_.Find(id));
}

// ---- what a quorum asks for

// The request may be gone afterwards.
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
      } else if (const auto* passed = std::get_if<WriteQuorum::PassOver>(&output)) {
        lone_reads_.PassOver(passed->owner);
      } else {
        const auto& outcome = std::get<WriteOutcome>(output);
        if (outcome.kind == WriteOutcome::Kind::kUncertain) ++statistics_.uncertain_writes;
        if (request.is_doubt) {
          const auto id = static_cast<uint64_t>(request.id);
          outcome.kind == WriteOutcome::Kind::kUncertain
              ? resolver_.MakeOverdue(request.partition, id)
              : resolver_.End(request.partition, id);
        }
        table_.NoteDone(request);
      }
    }
  }
}

Replicate Writes::HeadOf(const Request& request, const WriteQuorum::Send& send) const {
  const auto [node, hint_for] = send;
  return {.id = request.wire_id(),
          .ref = request.ref(),
          .epoch = request.epoch,
          .target = hint_for == kNoNode ? peers_.ActorAt(node, request.partition) : ActorId{},
          .hint_for = hint_for,
          .wants_durable = request.quorum.wants_durable(),
          .dots = request.dots,
          .container = {},
          .term = hint_for == kNoNode ? request.term : kNoTerm};
}

// An owner is first sent what the write has made. A copy that goes out later is the record as it is
// by then, so it may show decisions in doubt, and needs those that it builds on.
bool Writes::SendCopy(const Request& request, const WriteQuorum::Send& send) {
  Replicate message = HeadOf(request, send);
  if (!request.is_sent && send.hint_for == kNoNode) {
    message.after = request.after;
    message.is_in_place = request.is_in_place;
    const std::string& encoded = request.delta.empty() ? request.copy : request.delta;
    return encoded.empty() ? peers_.Send(send.node, message)
                           : peers_.Send(send.node, ReplicateEncoded{message, encoded});
  }
  // A decision's probe asks only about the term. The record of its one key would take a part of an
  // earlier block to the stand-in, and from there to the owner.
  if (request.term != kNoTerm && request.dots.empty() && send.hint_for != kNoNode)
    return peers_.Send(send.node, message);
  if (message.term == kNoTerm || (!request.after && !resolver_.HasBlock(request.partition)))
    return SendRecord(request, std::move(message), send.node);
  with_group_[send.node].push_back(request.id);
  return peers_.IsLinked(send.node);
}

void Writes::SendGroups() {
  for (const auto& [node, ids] : std::exchange(with_group_, {})) {
    const Peers::Whole whole(peers_);
    std::set<Partition> groups;
    for (const RequestId id : ids) {
      const Request* const request = table_.Find(id);
      if (request == nullptr) continue;
      if (groups.insert(ring_.owners_of_all().empty() ? request->partition : 0).second)
        resolver_.SendGroup(request->partition, node);
      if (store_.doubts().Find(request->partition, static_cast<uint64_t>(id)) == nullptr)
        SendRecord(*request, HeadOf(*request, {node, kNoNode}), node);
    }
  }
}

// A node that stands in may have handed the write on to all it was for, and forgotten it. Then
// there is nothing to send, least of all a claim that the write is in what is left.
bool Writes::SendRecord(const Request& request, Replicate message, NodeId node) {
  const bool is_fenced = message.term != kNoTerm;
  const auto send = [&](const auto& copy) {
    return is_fenced ? peers_.Send(node, copy) : repair_.gate().Send(node, request.ref(), copy);
  };
  if ((!request.is_sent && !request.copy.empty()) || PeekIsRoot(request.copy))
    return send(ReplicateEncoded{message, request.copy});
  const auto container = store_.LoadContainer(request.ref(), loaded_);
  if (!container) return false;
  if (!(*container)->paging) {
    const auto is_there = [&](Dot dot) { return (*container)->context.Covers(dot); };
    message.container = **container;
    return std::ranges::all_of(request.dots, is_there) && send(message);
  }
  if (!request.copy.empty()) return send(ReplicateEncoded{message, request.copy});  // split since
  std::string copy;
  return store_.EncodeCopy(request.ref(), request.written_pages, copy) &&
         send(ReplicateEncoded{message, copy});
}

// If the node is no owner any more, the hint is for the present owners instead.
void Writes::Owe(NodeId owner, const Request& request, Time now) {
  if (request.dots.empty()) return;
  turn_.Stage();
  repair_.delivery().Wake(now.monotonic_us);
  // A node that stands in drops the record with its last hint, which may have been delivered. A
  // record that is here all the same may be that of an earlier write, which has put it back.
  if (!ring_.Owns(self_, request.partition) && request.term == kNoTerm) {
    Container copy;
    std::string_view encoded = request.copy;
    if (TakeFromMessage(encoded, copy))
      std::ignore = store_.MergeCopy(request.ref(), copy, request.dots, now.unix_ms, Cause::kMove);
  }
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
    store_.AddHint(owner, request.ref(), request.dots, now.unix_ms, request.written_pages);
    return;
  }
  Container copy;
  std::string_view encoded = request.copy;
  if (PeekIsRoot(encoded)) std::ignore = TakeFromMessage(encoded, copy);
  store_.AddHint(owner, request.ref(), request.dots, now.unix_ms, &copy);
}

// ---- answers, links, owners and time

void Writes::On(NodeId from, const ReplicateReply& message, Time now) {
  if (Stream::Write* const write = stream_.Find(message.id)) {
    if (message.refusal == Refusal::kNone) {
      if (ring_.Owns(from, write->partition))
        peers_.LearnActor(from, write->partition, message.actor);
      peers_.NoteAnswer(from, now.monotonic_us - write->sent_us);
      return StoredStreamed(*write, from, now);
    }
    TakeFromStream(*write);
  }
  const auto id = static_cast<uint64_t>(RequestHead::IdIn(message.id));
  Request* const request = table_.FindByWire(message.id);
  if (request == nullptr) {
    if (message.refusal == Refusal::kStale) epochs_.NoteAhead(from);
    return resolver_.Answered(from, id, message);
  }
  WriteQuorum& quorum = request->quorum;
  if (request->is_doubt) {
    const Doubt* const doubt = store_.doubts().Find(request->partition, id);
    const bool is_on_its_way = doubt != nullptr && std::ranges::count(doubt->sent_again, from) > 0;
    if (message.refusal == Refusal::kNeedsWhole && is_on_its_way) return;
    resolver_.Answered(from, request->partition, id, message);
  }
  if (message.refusal == Refusal::kStale) {
    epochs_.NoteAhead(from);
    // It begins again when this node knows of them too.
    if (!quorum.outcome()) return;
  }
  if (message.actor != ActorId{} && ring_.Owns(from, request->partition)) {
    peers_.LearnActor(from, request->partition, message.actor);
  }
  if (message.refusal == Refusal::kLaterTerm) deciders_.Deposed(request->partition, request->term);
  if (message.refusal == Refusal::kNone) {
    if (quorum.IsInTime(now.monotonic_us)) peers_.WaitForAgain(from);
    peers_.NoteAnswer(from, now.monotonic_us - request->began_us);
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
  resolver_.Wake();
  table_.ForEach([&](Request& request) {
    if (!status_.in_cluster || ring_.EpochOf(request.partition) != request.epoch)
      Restart(request, now);
  });
}

// A write that has its outcome ends under the owners that it began with. A node that has been taken
// out knows nothing of what other nodes hold.
void Writes::Restart(Request& request, Time now) {
  WriteQuorum& quorum = request.quorum;
  if (quorum.outcome()) return;
  if (!status_.in_cluster) return GiveUp(request);
  ++statistics_.restarted;
  request.BeginAttempt(ring_.EpochOf(request.partition));
  quorum.Restart(self_, CandidatesFor(request.partition, quorum.levels(), request.deletes),
                 now.monotonic_us);
  if (const NodeId owner = quorum.local_hint_for(); owner != kNoNode) Owe(owner, request, now);
  Pump(request, now);
}

void Writes::GiveUp(Request& request) {
  request.quorum.GiveUp();
  resolver_.MakeOverdue(request.partition, static_cast<uint64_t>(request.id));
  table_.NoteDone(request);
}

void Writes::OnTime(Time now) {
  for (const RequestId id : stream_.TakeLate(now.monotonic_us)) TakeFromStream(*stream_.Find(id));
  while (Request* const request = table_.TakeDue(now.monotonic_us)) {
    request->quorum.OnTime(now.monotonic_us);
    Pump(*request, now);
  }
}

void Writes::Postpone(int64_t by_us, NodeId node) {
  LeaveStream();
  table_.Postpone(by_us, node);
}

int64_t Writes::NextDeadline() const {
  return std::min({stream_.NextDeadline(), table_.NextDeadline(), resolver_.NextDeadline()});
}

}  // namespace cartwheel::cluster
