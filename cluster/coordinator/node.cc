#include "cluster/coordinator/node.h"

#include <algorithm>
#include <array>

#include "cluster/base/slot.h"
#include "cluster/record/store_key.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// Of a read whose own replica's part has not been kept.
constexpr ReadOutcome kNothingRead{
    .kind = ReadOutcome::Kind::kTooFew, .level = Level::kR, .reached = 0, .needed = 1};

}  // namespace

Node::Node(LocalStore& store, Ring ring, const Options& options)
    : store_(store),
      ring_(std::move(ring)),
      options_(options),
      peers_(options.self, ring_.members(), options.peers),
      gossip_(options.self, options.gossip, peers_),
      delivery_(store_, ring_, peers_, options.hints),
      collector_(store_, ring_, peers_, options.self, options.collector),
      fetcher_(store_, ring_, peers_, options.self, options.fetcher),
      cleanup_(store_, ring_, peers_, options.self, options.cleanup),
      retirement_(store_, ring_, collector_, cleanup_, peers_, options.self, options.retirement),
      anti_entropy_(store_, ring_, collector_, peers_, options.self, options.anti_entropy),
      eviction_(store_, ring_, collector_, peers_, options.self, options.eviction),
      copies_(options.self) {
  gossip_.SetMembers(ring_.members());
  const Ownership ownership = OwnershipOf(ring_, options_.self);
  owns_nothing_ = !ownership.alone && ownership.owned.none();
}

Node::~Node() = default;

// ---- requests

Node::Request& Node::Add(std::unique_ptr<Request> request, const KeyRef& ref, Partition partition,
                         Time now) {
  request->id = RequestId{next_id_++};
  request->epoch = ring_.EpochOf(partition);
  request->database = ref.database;
  request->key = spare_keys_.Take();
  request->key = ref.key;
  request->partition = partition;
  request->began_us = now.monotonic_us;
  Request& added = *request;
  by_id_.emplace(added.id, std::move(request));
  return added;
}

Node::Request* Node::Find(RequestId id) {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second.get();
}

// An id and, above it, which of its attempts.
constexpr int kAttemptShift = 48;
constexpr uint64_t kMostAttempts = 1U << 13;

RequestId Node::Request::wire_id() const {
  return RequestId{static_cast<uint64_t>(id) | (attempt % kMostAttempts) << kAttemptShift};
}

Node::Request* Node::FindByWire(RequestId id) {
  constexpr uint64_t kIdMask = (uint64_t{1} << kAttemptShift) - 1;
  Request* const request = Find(RequestId{static_cast<uint64_t>(id) & kIdMask});
  return request != nullptr && request->wire_id() == id ? request : nullptr;
}

std::optional<RequestId> Node::BeginRead(const KeyRef& ref, const Levels& levels,
                                         const Context* session, Time now,
                                         std::vector<ItemPlace> places, Term term,
                                         bool needs_knowledge) {
  if (by_id_.size() >= options_.max_requests) return std::nullopt;
  ++statistics_.reads;
  if (!in_cluster_) return FailedRead(ref, levels, now);
  const Partition partition = PartitionOfKey(ref.key);
  const Candidates candidates = CandidatesForRead(partition);
  Context seen = session == nullptr ? Context() : *session;
  if (!store_.IsComplete(partition)) SeeOwnWrites(ref, partition, seen);
  ReadQuorum::Options options = options_.read;
  options.needs_majority = term != kNoTerm;
  options.needs_knowledge = needs_knowledge;
  if (options.needs_majority) options.deadline_us /= 2;  // a plain write may go on without
  Request& request = Add(std::make_unique<Request>(std::in_place_type<ReadQuorum>, candidates,
                                                   levels, seen, options, now.monotonic_us),
                         ref, partition, now);
  request.term = term;
  request.pages = {.failures = catch_up_.failures(), .places = std::move(places)};
  // A command that changes the key meets this node's record, whichever nodes answer.
  if (!ring_.Owns(options_.self, partition)) {
    if (const auto own = store_.ReadContainer(ref)) NoteOldHint(request, **own);
  }
  Pump(request, now);
  return request.id;
}

// In no cluster there is nobody to ask.
RequestId Node::FailedRead(const KeyRef& ref, const Levels& levels, Time now) {
  const std::array<Candidate, 1> self = {{{.node = options_.self, .owner = true}}};
  Request& request =
      Add(std::make_unique<Request>(ReadQuorum(self, levels, {}, options_.read, now.monotonic_us)),
          ref, PartitionOfKey(ref.key), now);
  request.failed = true;
  done_.push_back(request.id);
  return request.id;
}

// While it rebuilds its replica is not to be believed, but for what it has written since: copies of
// that may still be on their way to the others, which the read overtakes.
void Node::SeeOwnWrites(const KeyRef& ref, Partition partition, Context& seen) {
  const auto own = store_.ReadContainer(ref);
  if (!own) return;
  const ActorId self = store_.ActorOf(partition);
  for (const Context::Interval& interval : (*own)->context.intervals()) {
    if (interval.actor != self) continue;
    Context written;
    written.AppendInterval(interval);
    seen.Join(written);
  }
}

std::expected<RequestId, std::variant<WriteOutcome, Node::Busy>> Node::BeginWrite(
    const KeyRef& ref, const Levels& levels, Time now, bool deletes, Term term) {
  if (by_id_.size() >= options_.max_requests) return std::unexpected(Busy{});
  // Nobody else could coordinate it either, or it would not be here.
  if (is_full() && !deletes) {
    return std::unexpected(WriteOutcome{.kind = WriteOutcome::Kind::kNotStored});
  }
  if (!in_cluster_) {
    return std::unexpected(WriteOutcome{.kind = WriteOutcome::Kind::kNoReplicas,
                                        .level = Level::kW,
                                        .reached = 0,
                                        .needed = levels.w});
  }
  const Partition partition = PartitionOfKey(ref.key);
  const Candidates candidates = CandidatesForWrite(partition, levels, deletes);
  WriteQuorum::Options options = options_.write;
  options.needs_majority = term != kNoTerm;
  auto request = std::make_unique<Request>(std::in_place_type<WriteQuorum>, options_.self,
                                           candidates, levels, options, now.monotonic_us);
  request->term = term;
  if (const auto& outcome = std::get<WriteQuorum>(request->quorum).outcome()) {
    ++statistics_.refused_writes;
    return std::unexpected(*outcome);
  }
  ++statistics_.writes;
  request->deletes = deletes;
  return Add(std::move(request), ref, partition, now).id;
}

void Node::Written(RequestId id, const DotList& dots, std::string_view copy, Time now,
                   uint64_t step, std::string_view delta) {
  Request* const request = Find(id);
  if (request == nullptr) return;
  staged_ = true;
  request->dots = dots;
  request->copy = spare_copies_.Take();
  request->copy = copy;
  request->step = step;
  // A delta that is refused would leave a part of a step behind.
  if (!delta.empty() && step == 0 && peers_.AllTakeElements()) request->delta = delta;
  written_.push_back(id);
  const auto& quorum = std::get<WriteQuorum>(request->quorum);
  if (quorum.wants_durable()) store_.SyncNextCommit();
  const NodeId owner = quorum.local_hint_for();
  if (owner == kNoNode) return;
  // It stands in: its own copy is one that the owner is to have.
  request->sloppy = true;
  AddHint(owner, *request, now);
  delivery_.Wake(now.monotonic_us);
}

void Node::Abandon(RequestId id) {
  by_id_.erase(id);
}

std::optional<RequestId> Node::BeginList(Database database, ScanPlace from, ScanPlace until,
                                         size_t count, const Levels& levels, Time now) {
  if (by_id_.size() >= options_.max_requests) return std::nullopt;
  Request& request = Add(std::make_unique<Request>(ListQuorum(ring_, Healthy(), levels, from, until,
                                                              options_.read, now.monotonic_us)),
                         {database, {}}, 0, now);
  request.listing = std::make_unique<ListKeys>(ListKeys{
      .database = database, .from = from, .until = until, .count = ShareOfPage(ring_, count)});
  const RequestId id = request.id;
  AskForList(request, now);
  return id;
}

std::vector<NodeId> Node::Healthy() const {
  std::vector<NodeId> healthy;
  for (const Member& member : ring_.members()) {
    if (IsHealthy(member.node)) healthy.push_back(member.node);
  }
  return healthy;
}

void Node::AskForList(Request& request, Time now) {
  auto& quorum = std::get<ListQuorum>(request.quorum);
  ListKeys question = *request.listing;
  request.epoch = question.epoch = EpochOfRange(question.from, question.until);
  question.id = request.wire_id();
  for (const NodeId node : Healthy()) {
    if (node == options_.self) {
      if (staged_) read_of_turn_.push_back(request.id);
      quorum.Answered(node, AnswerList(question, now), now.monotonic_us);
    } else if (!peers_.Send(node, question)) {
      quorum.Lost(node, now.monotonic_us);
    }
  }
  Pump(request, now);
}

std::optional<Node::Event> Node::NextEvent() {
  if (Request* const last = Find(std::exchange(last_reported_, RequestId{}))) RemoveIfOver(*last);
  while (!done_.empty()) {
    Request* const request = Find(done_.front());
    done_.pop_front();
    if (request == nullptr) continue;
    request->reported = true;
    last_reported_ = request->id;
    if (const auto* read = std::get_if<ReadQuorum>(&request->quorum)) {
      if (request->failed) return ReadDone{request->id, kNothingRead, &read->merged()};
      const bool is_agreed =
          request->term != kNoTerm && !ring_.IsMoving(request->partition) && read->IsAgreed();
      return ReadDone{request->id,
                      *read->outcome(),
                      &read->merged(),
                      request->shows_turn == turn_,
                      request->pages.is_too_large,
                      is_agreed,
                      read->outcome()->session_missed && read->HaveAllAnswered(),
                      read->IsSloppy()};
    }
    if (const auto* list = std::get_if<ListQuorum>(&request->quorum)) {
      return ListDone{request->id, request->failed ? kNothingRead : *list->outcome(), list};
    }
    if (const auto* wait = std::get_if<CopiesWait>(&request->quorum)) {
      return WaitDone{request->id, *wait->outcome()};
    }
    return WriteDone{request->id, *std::get<WriteQuorum>(request->quorum).outcome(),
                     request->partition, &request->dots};
  }
  return TakeVerified();
}

void Node::RemoveIfOver(Request& request) {
  if (!request.reported || request.id == last_reported_) return;
  const bool over = std::visit([](const auto& quorum) { return quorum.IsOver(); }, request.quorum);
  if (!over && !request.failed) return;
  const bool writes = std::holds_alternative<WriteQuorum>(request.quorum);
  if (writes && request.sloppy) ++statistics_.sloppy_writes;
  spare_keys_.Keep(std::move(request.key));
  if (writes) spare_copies_.Keep(std::move(request.copy));
  by_id_.erase(request.id);
}

// ---- links, time and the end of a turn

void Node::PeerUp(NodeId peer, Time now, uint64_t capabilities) {
  if (!peers_.LinkUp(peer, now.monotonic_us, capabilities)) return;
  copies_.PeerUp(peer);
  lone_reads_.Forget(PartitionSet().set());
  TellRebuilding(now);
  if (const auto news = copies_.ForNewLink()) peers_.Send(peer, *news);
  collector_.PeerUp(peer);
  fetcher_.Wake(now.monotonic_us);
  gossip_.PeerUp(peer, now.monotonic_us);
  delivery_.Wake(now.monotonic_us);
}

void Node::PeerDown(NodeId peer, Time now) {
  if (!peers_.LinkDown(peer)) return;
  DropParkedOf(peer);
  lone_reads_.Forget(PartitionSet().set());
  deciders_.PeerDown(peer);
  delivery_.PeerDown(peer);
  fetcher_.PeerDown(peer, now.monotonic_us);
  anti_entropy_.PeerDown(peer, now.monotonic_us);
  retirement_.PeerDown(peer);
  for (auto& [id, verifying] : verifications_) {
    verifying.roots.Lost(peer, now.monotonic_us);
    if (verifying.keys) verifying.keys->Lost(peer, now.monotonic_us);
  }
  gossip_.Doubt(peer, now.monotonic_us);
  std::vector<RequestId> ids;  // gathered first: what becomes of one may remove it
  ids.reserve(by_id_.size());
  for (const auto& [id, request] : by_id_) ids.push_back(id);
  std::ranges::sort(ids);
  const Peers::Whole whole(peers_);  // what a step asks others for instead
  for (const RequestId id : ids) {
    Request* const request = Find(id);
    if (request == nullptr) continue;
    std::visit([&](auto& quorum) { quorum.Lost(peer, now.monotonic_us); }, request->quorum);
    Pump(*request, now);
  }
}

void Node::OnTime(Time now) {
  peers_.OnTime(now.monotonic_us);
  for (const NodeId silent : peers_.TakeSilenced()) gossip_.Doubt(silent, now.monotonic_us);
  gossip_.OnTime(now.monotonic_us);
  lone_reads_.OnTime(now.monotonic_us);
  if (now.monotonic_us >= deciders_.NextDeadline()) deciders_.OnTime(now);
  if (now.monotonic_us >= delivery_.NextDeadline()) {
    staged_ = true;
    delivery_.OnTime(now.monotonic_us);
  }
  const TombstoneCollector::Step step = collector_.OnTime(now.monotonic_us);
  statistics_.deletions_forgotten += step.forgotten;
  if (step.forgotten + step.completed > 0) staged_ = true;
  if (fetcher_.OnTime(now.monotonic_us)) staged_ = true;
  anti_entropy_.SetSources(fetcher_.ToCompareWith(), now.monotonic_us);
  if (anti_entropy_.OnTime(now)) staged_ = true;
  for (const auto& [partition, source] : anti_entropy_.TakeCompared()) {
    fetcher_.Compared(partition, source, now.monotonic_us);
  }
  if (eviction_.OnTime(now)) staged_ = true;
  if (retirement_.OnTime(now.monotonic_us)) staged_ = true;
  if (now.monotonic_us >= look_at_disk_us_) LookAtDisk(now);
  PumpVerifications(now);
  if (copies_.IsDue(now.monotonic_us)) TellRebuilding(now);
  if (cleanup_.OnTime(now)) {
    staged_ = true;
    delivery_.Wake(now.monotonic_us);
  }
  const Peers::Whole whole(peers_);
  while (const auto due = deadlines_.TakeDue(now.monotonic_us)) {
    Request* const request = Find(*due);
    if (request == nullptr) continue;
    request->scheduled_us = 0;
    if (request->told_at_us != 0 && now.monotonic_us >= request->told_at_us) {
      request->told_at_us = 0;
      done_.push_back(request->id);
    }
    std::visit([&](auto& quorum) { quorum.OnTime(now.monotonic_us); }, request->quorum);
    Pump(*request, now);
  }
}

size_t Node::RebuildingPartitions() const {
  return Rebuilding().size();
}

std::vector<Partition> Node::Rebuilding() const {
  std::vector<Partition> rebuilding;
  for (Partition i = 0; i < kPartitions; ++i) {
    if (!store_.IsComplete(i)) rebuilding.push_back(i);
  }
  return rebuilding;
}

void Node::TellRebuilding(Time now) {
  if (const auto news = copies_.SetOwn(Rebuilding(), now.monotonic_us)) peers_.SendToAll(*news);
}

CopiesCount Node::CountCopies(const Levels& levels) const {
  if (!in_cluster_) return {};
  return copies_.Count(ring_, [this](NodeId node) { return IsHealthy(node); }, levels);
}

int64_t Node::NextDeadline() const {
  return std::min({peers_.NextDeadline(), gossip_.NextDeadline(), delivery_.NextDeadline(),
                   collector_.NextDeadline(), fetcher_.NextDeadline(), cleanup_.NextDeadline(),
                   anti_entropy_.NextDeadline(), NextVerification(), eviction_.NextDeadline(),
                   retirement_.NextDeadline(), deadlines_.Next().value_or(INT64_MAX),
                   look_at_disk_us_, lone_reads_.NextDeadline(), deciders_.NextDeadline()});
}

// What was answered here with what has not been kept. Reads that are reported already are the
// caller's.
void Node::ReadAgain(std::span<const RequestId> ids, Time now) {
  const Peers::Whole whole(peers_);
  for (const RequestId id : ids) {
    Request* const request = Find(id);
    if (request == nullptr || request->reported) continue;
    const bool decided = std::visit([](const auto& quorum) { return quorum.outcome().has_value(); },
                                    request->quorum);
    decided ? void(request->failed = true) : Restart(*request, now);
  }
}

// A node whose disk is full costs the others no more than one that is away: they ask it for copies
// of values last, and others coordinate what is written. It says so until there is room.
void Node::LookAtDisk(Time now) {
  constexpr int64_t kEveryUs = 500'000;
  const bool full = !store_.engine().HasRoom();
  if (!full && !is_full()) return;
  look_at_disk_us_ = full ? now.monotonic_us + kEveryUs : INT64_MAX;
  store_.RefuseValues(full);
  // An answer to no request, which earlier versions pass over.
  peers_.SendToAll(ReplicateReply{.refusal = full ? Refusal::kFull : Refusal::kNone});
}

void Node::Committed(bool committed, bool durable, Time now) {
  staged_ = false;
  ++turn_;
  const auto read_of_turn = std::exchange(read_of_turn_, {});
  const auto shown = std::exchange(shown_, {});
  constexpr size_t kScratchKept = 1 << 20;
  if (encoded_.capacity() > kScratchKept) std::string().swap(encoded_);
  if (!committed) {
    peers_.Unsend();
    collector_.Unsend();
    catch_up_.OnFailedCommit();
    for (const auto& [to, id] : shown) {
      peers_.Send(to, ReadReply{.id = id, .refusal = Refusal::kFailed});
    }
    if (!is_full()) LookAtDisk(now);
    ReadAgain(read_of_turn, now);
  }
  fetcher_.Committed(committed, now.monotonic_us);
  anti_entropy_.Committed(committed, now.monotonic_us);
  SendAnswers(committed, durable);
  const std::span<const RequestId> written = written_;
  const auto step_of = [this](RequestId id) {
    const Request* const request = Find(id);
    return request == nullptr ? 0 : request->step;
  };
  for (auto at = written.begin(); at != written.end();) {
    const uint64_t step = step_of(*at);
    const auto end = step == 0 ? at + 1 : std::find_if(at, written.end(), [&](RequestId id) {
      return step_of(id) != step;
    });
    SendCopies({at, end}, committed, durable, now);
    at = end;
  }
  written_.clear();
  deadlines_.DropWhile([this](RequestId id) { return !by_id_.contains(id); });
  peers_.Mark();
}

// The writes of one step, or one alone.
void Node::SendCopies(std::span<const RequestId> written, bool committed, bool durable, Time now) {
  std::optional<Peers::Whole> whole;
  if (written.size() > 1) whole.emplace(peers_);
  for (const RequestId id : written) {
    Request* const request = Find(id);
    if (request == nullptr) continue;
    auto& quorum = std::get<WriteQuorum>(request->quorum);
    committed ? quorum.LocalStored(durable, now.monotonic_us) : quorum.LocalFailed();
    PumpWrite(*request, quorum, now);
    request->is_sent = true;
    // One early look serves all deadlines of a write that ends in time.
    request->scheduled_us = now.monotonic_us + options_.write.patience_us;
    deadlines_.Add(request->scheduled_us, id);
    request->delta = {};
    // A long string is read again if it is needed. A write to pages cannot be.
    constexpr size_t kKeptCopy = 256 << 10;
    if (request->copy.size() > kKeptCopy && !PeekIsRoot(request->copy))
      std::string().swap(request->copy);
    Pump(*request, now);
  }
}

}  // namespace cartwheel::cluster
