#include "cluster/coordinator/node.h"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/pages.h"
#include "cluster/record/shown_dots.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/page_answers.h"
#include "cluster/wire/message_codec.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// Of a read whose own replica's part has not been kept.
constexpr ReadOutcome kNothingRead{
    .kind = ReadOutcome::Kind::kTooFew, .level = Level::kR, .reached = 0, .needed = 1};

// Once it has said that it owes nobody anything, it is taken out: what came after that would be
// lost.
bool IsLeaving(const Ring& ring, NodeId self) {
  const auto own = std::ranges::find(ring.members(), self, &Member::node);
  return own != ring.members().end() && own->weight == 0;
}

// The answer that lacks a replacement of the items may be older than the pages that belong to it
// (R15). If it lacks that once more, its replica is stale.
constexpr uint64_t kMostAttemptsForCleared = 2;
bool DiffersInCleared(const Container* answer, const Container& others) {
  return answer != nullptr && answer->paging && others.paging &&
         DecodeCleared(answer->paging->cleared) != DecodeCleared(others.paging->cleared);
}

// A record of the topology that does not come for so long does not come.
constexpr int64_t kParkedForUs = 1'000'000;

}  // namespace

Node::Node(Replica& store, Ring ring, const Options& options)
    : store_(store),
      ring_(std::move(ring)),
      options_(options),
      peers_(options.self, ring_.members(), options.peers),
      gossip_(options.self, options.gossip, peers_),
      delivery_(store_, ring_, peers_, gate_, options.hints),
      collector_(store_, ring_, peers_, options.self, options.collector),
      fetcher_(store_, ring_, peers_, options.self, options.fetcher),
      cleanup_(store_, ring_, peers_, options.self, options.cleanup),
      retirement_(store_, ring_, collector_, cleanup_, peers_, options.self, options.retirement),
      anti_entropy_(store_, ring_, collector_, peers_, gate_, options.self, options.anti_entropy),
      eviction_(store_, ring_, collector_, peers_, options.self, options.eviction),
      copies_(options.self),
      resolver_(store_, ring_, peers_, gate_, deciders_, options.self,
                [this](uint64_t doubt, Replicate& head) {
                  const Request* const request = Find(RequestId{doubt});
                  const auto* const write =
                      request == nullptr ? nullptr : std::get_if<WriteQuorum>(&request->quorum);
                  if (write == nullptr) return;
                  head.id = request->wire_id();
                  head.wants_durable |= write->wants_durable();
                }) {
  gossip_.SetMembers(ring_.members());
  const Ownership ownership = OwnershipOf(ring_, options_.self);
  owns_nothing_ = !ownership.alone && ownership.owned.none();
}

Node::~Node() = default;

// ---- requests

Node::Request& Node::Add(RequestId id, std::unique_ptr<Request> request, const KeyRef& ref,
                         Partition partition, int64_t began_us) {
  request->id = id;
  request->epoch = ring_.EpochOf(partition);
  request->database = ref.database;
  request->key = spare_keys_.Take();
  request->key = ref.key;
  request->partition = partition;
  request->began_us = began_us;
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
constexpr uint64_t kIdMask = (uint64_t{1} << kAttemptShift) - 1;
constexpr uint64_t kMostAttempts = 1U << 13;

RequestId Node::Request::wire_id() const {
  return RequestId{static_cast<uint64_t>(id) | (attempt % kMostAttempts) << kAttemptShift};
}

Node::Request* Node::FindByWire(RequestId id) {
  Request* const request = Find(RequestId{static_cast<uint64_t>(id) & kIdMask});
  return request != nullptr && request->wire_id() == id ? request : nullptr;
}

std::optional<RequestId> Node::BeginRead(const KeyRef& ref, const Levels& levels,
                                         const Context* session, Time now,
                                         std::vector<ItemPlace> places, Term term,
                                         bool needs_knowledge) {
  if (requests_under_way() >= options_.max_requests) return std::nullopt;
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
  if (!ring_.Owns(options_.self, partition)) NoteOwnHint(request, candidates);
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
  const auto own = store_.LoadContainer(ref, loaded_);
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
  if (!regions_.AreAwaited(levels)) return BeginWriteInRegion(ref, levels, now, deletes, term);
  const Partition partition = PartitionOfKey(ref.key);
  if (const auto refusal = regions_.RefusalOf(partition, levels)) {
    ++statistics_.refused_writes;
    return std::unexpected(*refusal);
  }
  const auto begun = BeginWriteInRegion(ref, levels, now, deletes, term);
  if (begun) regions_.Await(*begun, partition, levels, options_.write.deadline_us, now);
  return begun;
}

std::expected<RequestId, std::variant<WriteOutcome, Node::Busy>> Node::BeginWriteInRegion(
    const KeyRef& ref, const Levels& levels, Time now, bool deletes, Term term) {
  if (requests_under_way() >= options_.max_requests) return std::unexpected(Busy{});
  // Nobody else could coordinate it either, or it would not be here.
  if (is_full() && !deletes) {
    return std::unexpected(WriteOutcome{.kind = WriteOutcome::Kind::kNotStored});
  }
  const bool has_handed_on =
      owns_nothing_ && IsLeaving(ring_, options_.self) && cleanup_.IsDrained();
  if (!in_cluster_ || has_handed_on) {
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
    lone_writes_until_us_ = now.monotonic_us + options_.write.deadline_us;
    store_.doubts().StoreSoon();  // a crash must not bring back a doubt on this key
  }
  if (doubt != nullptr && !is_decision) term = doubt->term;
  const bool is_doubt = is_decision && keeps_doubts_;
  std::optional<Dot> after;
  if (doubt != nullptr) after = doubt->dots.back();
  if (const auto goal = stream_.GoalOf(partition, levels, term)) {
    ++statistics_.writes;
    Stream::Write& write = stream_.Add(RequestId{next_id_++}, ref);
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
  const Candidates candidates = CandidatesForWrite(partition, levels, deletes);
  WriteQuorum::Options options = options_.write;
  options.needs_majority = term != kNoTerm;
  auto request = std::make_unique<Request>(std::in_place_type<WriteQuorum>, options_.self,
                                           candidates, levels, options, now.monotonic_us);
  request->term = term;
  request->is_doubt = is_doubt;
  request->after = after;
  if (const auto& outcome = std::get<WriteQuorum>(request->quorum).outcome()) {
    ++statistics_.refused_writes;
    return std::unexpected(*outcome);
  }
  ++statistics_.writes;
  ++statistics_.writes_beside_stream;
  request->deletes = deletes;
  return Add(std::move(request), ref, partition, now).id;
}

void Node::Written(RequestId id, const Effect& effect, Block block, Time now) {
  staged_ = true;
  written_.push_back(id);
  // A delta that is refused would leave a part of a block behind.
  const bool sends_delta = effect.is_in_place || (!effect.delta.empty() && !block.writes_several);
  const std::string_view delta = sends_delta ? std::string_view(effect.delta) : std::string_view();
  WrittenInRegion(id, effect, delta, block, now);
  if (!ring_.has_regions()) return;
  if (const Stream::Write* const write = stream_.Find(id)) {
    regions_.Written(id, {write->database, stream_.BytesOf(write->key)}, effect, delta, now);
  } else if (const Request* const request = Find(id)) {
    regions_.Written(id, request->ref(), effect, delta, now);
  }
}

void Node::WrittenInRegion(RequestId id, const Effect& effect, std::string_view delta, Block block,
                           Time now) {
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
  Request* const request = Find(id);
  if (request == nullptr) return;
  request->dots = effect.dots;
  request->copy = spare_copies_.Take();
  request->copy = effect.copy;
  request->delta = delta;
  request->written_pages = effect.pages;
  request->step = block.id;
  request->is_in_place = effect.is_in_place;
  request->is_doubt &= !effect.is_confirmation;
  if (request->is_doubt)
    NoteDoubt(id, request->ref(), request->partition, request->term, effect, block);
  const auto& quorum = std::get<WriteQuorum>(request->quorum);
  if (quorum.wants_durable()) store_.SyncNextCommit();
  const NodeId owner = quorum.local_hint_for();
  if (owner == kNoNode) return;
  // It stands in: its own copy is one that the owner is to have.
  request->sloppy = true;
  AddHint(owner, *request, now);
  delivery_.Wake(now.monotonic_us);
}

void Node::NoteDoubt(RequestId id, const KeyRef& ref, Partition partition, Term term,
                     const Effect& effect, Block block) {
  store_.doubts().Add(partition, {.id = static_cast<uint64_t>(id),
                                  .database = ref.database,
                                  .key = std::string(ref.key),
                                  .term = term,
                                  .is_of_block = block.writes_several,
                                  .dots = effect.dots,
                                  .pages = effect.pages});
}

// Writes that are under way may rest on what is gone now, and reads may have shown it.
void Node::DropRefusedDoubts(Time now) {
  const std::vector<Partition> dropped = resolver_.DropRefused();
  if (dropped.empty()) return;
  staged_ = true;
  TakeAllFromStream();
  std::vector<RequestId> ids;
  for (const auto& [id, request] : by_id_) {
    if (std::ranges::binary_search(dropped, request->partition)) ids.push_back(id);
  }
  std::ranges::sort(ids);
  for (const RequestId id : ids) {
    Request* const request = Find(id);
    if (request == nullptr) continue;
    const auto* const write = std::get_if<WriteQuorum>(&request->quorum);
    if (write != nullptr && request->term != kNoTerm && !write->outcome()) GiveUp(*request);
    if (request->shows_doubt) ReadAgain({&id, 1}, now);
  }
  fetcher_.Wake(now.monotonic_us);
  TellRebuilding(now);
}

void Node::Abandon(RequestId id) {
  regions_.waits().Abandon(id);
  if (Stream::Write* const write = stream_.Find(id)) return stream_.Remove(*write);
  by_id_.erase(id);
}

std::optional<RequestId> Node::BeginList(Database database, ScanPlace from, ScanPlace until,
                                         size_t count, const Levels& levels, Time now) {
  if (requests_under_way() >= options_.max_requests) return std::nullopt;
  Request& request =
      Add(std::make_unique<Request>(ListQuorum(ring_, HealthyNear(), levels, from, until,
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

std::vector<NodeId> Node::HealthyNear() const {
  std::vector<NodeId> healthy = Healthy();
  std::erase_if(healthy, [this](NodeId node) { return !ring_.IsNear(node); });
  return healthy;
}

void Node::AskForList(Request& request, Time now) {
  auto& quorum = std::get<ListQuorum>(request.quorum);
  ListKeys question = *request.listing;
  request.epoch = question.epoch = EpochOfRange(question.from, question.until);
  question.id = request.wire_id();
  for (const NodeId node : HealthyNear()) {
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
  while (!regions_.waits().empty()) {
    if (const auto done = regions_.waits().TakeDone()) return WriteDone{done->first, done->second};
    std::optional<Event> event = NextEventOfRegion();
    const auto* const write = event ? std::get_if<WriteDone>(&*event) : nullptr;
    if (write == nullptr || !regions_.waits().Holds(write->id, write->outcome)) return event;
  }
  return NextEventOfRegion();
}

std::optional<Node::Event> Node::NextEventOfRegion() {
  if (const auto write = stream_.TakeAcknowledged())
    return WriteDone{write->id, {}, write->is_everywhere};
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
      return WaitDone{request->id, *wait->outcome(), wait->copies() > 0};
    }
    return WriteDone{request->id, *std::get<WriteQuorum>(request->quorum).outcome()};
  }
  return verifier_.TakeDone();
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

// ---- the stream

void Node::SendStreamed(Stream::Write& write, Time now) {
  const Stream::Owners unsent = stream_.Send(write, now.monotonic_us);
  if (write.is_doubt && write.is_acknowledged)
    resolver_.End(write.partition, static_cast<uint64_t>(write.id));
  if (unsent == 0 || write.has_ended) return;
  Request& request = TakeFromStream(write);
  const auto owners = ring_.OwnersOf(request.partition);
  for (size_t i = 0; i < owners.size(); ++i) {
    if (((unsent >> i) & 1) != 0)
      std::get<WriteQuorum>(request.quorum).Lost(owners[i], now.monotonic_us);
  }
  Pump(request, now);
}

void Node::StoredStreamed(Stream::Write& write, NodeId node, Time now) {
  if (write.is_doubt)
    resolver_.Answered(node, write.partition, static_cast<uint64_t>(write.id), {});
  if (stream_.IsInTime(write, now.monotonic_us)) peers_.WaitForAgain(node);
  stream_.Stored(write, node, now.monotonic_us);
}

// Gives the write the quorum that it would have had from its beginning, when all owners were well.
Node::Request& Node::TakeFromStream(Stream::Write& write) {
  ++statistics_.writes_beside_stream;
  const auto is_in = [](Stream::Owners owners, size_t i) { return ((owners >> i) & 1) != 0; };
  const auto owners = ring_.OwnersOf(write.partition);
  Candidates candidates = CandidatesForWrite(write.partition, write.levels, write.deletes);
  for (size_t i = 0; i < owners.size(); ++i) {
    candidates[i].healthy = true;
    candidates[i].awaited = is_in(write.goal.awaited, i);
  }
  WriteQuorum::Options options = options_.write;
  options.needs_majority = write.term != kNoTerm;
  Request& request =
      Add(write.id,
          std::make_unique<Request>(std::in_place_type<WriteQuorum>, options_.self, candidates,
                                    write.levels, options, write.sent_us),
          {write.database, stream_.BytesOf(write.key)}, write.partition, write.sent_us);
  request.term = write.term;
  request.dots = write.dots;
  request.copy = stream_.BytesOf(write.copy);
  request.written_pages = write.pages;
  request.after = write.after;
  request.is_in_place = write.is_in_place;
  request.is_doubt = write.is_doubt;
  request.is_sent = write.is_sent;
  request.step = write.block;
  request.deletes = write.deletes;
  request.reported = write.is_acknowledged;
  stream_.Remove(write);
  if (!write.is_sent) {
    request.delta = stream_.BytesOf(write.delta);
    return request;
  }
  auto& quorum = std::get<WriteQuorum>(request.quorum);
  quorum.LocalStored(/*durable=*/false, write.sent_us);
  for (size_t i = 0; i < owners.size(); ++i) {
    if (!is_in(write.goal.missing, i)) quorum.Acknowledged(owners[i], false, write.reached_us);
  }
  quorum.TakeOutputs();  // the stream has done all that
  storage::Check(quorum.outcome().has_value() == write.is_acknowledged,
                 "the stream and a quorum agree on when a write is acknowledged");
  Schedule(request);
  return request;
}

void Node::TakeAllFromStream() {
  for (const RequestId id : stream_.All()) TakeFromStream(*stream_.Find(id));
}

// ---- links, time and the end of a turn

void Node::PeerUp(NodeId peer, Time now) {
  if (!peers_.LinkUp(peer, now.monotonic_us)) return;
  copies_.PeerUp(peer);
  deciders_.PeerUp();
  resolver_.Wake();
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
  TakeAllFromStream();
  DropParkedOf(peer);
  gate_.PeerDown(peer);
  lone_reads_.Forget(PartitionSet().set());
  deciders_.PeerDown(peer);
  delivery_.PeerDown(peer);
  if (regions_.PeerDown(peer, now)) staged_ = true;
  fetcher_.PeerDown(peer, now.monotonic_us);
  anti_entropy_.PeerDown(peer, now.monotonic_us);
  retirement_.PeerDown(peer);
  verifier_.PeerDown(peer, now);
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
  if (resolver_.OnTime(now.monotonic_us)) staged_ = true;
  if (now.monotonic_us >= deciders_.NextDeadline()) deciders_.OnTime(now);
  if (regions_.OnTime(now)) staged_ = true;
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
  verifier_.OnTime(now);
  if (copies_.IsDue(now.monotonic_us)) TellRebuilding(now);
  if (cleanup_.OnTime(now)) {
    staged_ = true;
    delivery_.Wake(now.monotonic_us);
  }
  for (const RequestId id : stream_.TakeLate(now.monotonic_us)) TakeFromStream(*stream_.Find(id));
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

void Node::Postpone(int64_t by_us, NodeId node) {
  TakeAllFromStream();
  for (const auto& [id, request] : by_id_) {
    std::visit([=](auto& quorum) { quorum.Postpone(by_us, node); }, request->quorum);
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
                   anti_entropy_.NextDeadline(), verifier_.NextDeadline(), stream_.NextDeadline(),
                   eviction_.NextDeadline(), retirement_.NextDeadline(),
                   deadlines_.Next().value_or(INT64_MAX), look_at_disk_us_,
                   lone_reads_.NextDeadline(), deciders_.NextDeadline(), resolver_.NextDeadline(),
                   regions_.NextDeadline()});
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
  // An answer to no request.
  peers_.SendToAll(ReplicateReply{.refusal = full ? Refusal::kFull : Refusal::kNone});
}

void Node::Committed(bool committed, bool durable, Time now) {
  staged_ = false;
  ++turn_;
  const auto read_of_turn = std::exchange(read_of_turn_, {});
  const auto shown = std::exchange(shown_, {});
  constexpr size_t kScratchKept = 1 << 20;
  if (encoded_.capacity() > kScratchKept) std::string().swap(encoded_);
  loaded_.Trim();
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
  gate_.Committed(committed);
  regions_.stream().Committed(committed);
  fetcher_.Committed(committed, now.monotonic_us);
  anti_entropy_.Committed(committed, now.monotonic_us);
  SendAnswers(committed, durable);
  const std::span<const RequestId> written = written_;
  const auto step_of = [this](RequestId id) -> uint64_t {
    if (const Stream::Write* const write = stream_.Find(id)) return write->block;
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
  stream_.Trim();
  SendGroups();
  deadlines_.DropWhile([this](RequestId id) { return !by_id_.contains(id); });
  peers_.Mark();
  DropRefusedDoubts(now);
}

// The writes of one step, or one alone.
void Node::SendCopies(std::span<const RequestId> written, bool committed, bool durable, Time now) {
  std::optional<Peers::Whole> whole;
  if (written.size() > 1) whole.emplace(peers_);
  for (const RequestId id : written) {
    Stream::Write* const write = stream_.Find(id);
    if (write != nullptr && committed) {
      SendStreamed(*write, now);
      continue;
    }
    Request* const request = write != nullptr ? &TakeFromStream(*write) : Find(id);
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

// ---- the choice of the coordinator and of the replicas

// One that rebuilds does not know what it lacks, and may hold what was deleted: what it decided, or
// superseded, would be wrong. So others do it for it, if one is complete. Before they have told
// whether they are, one that holds such records takes it that they are. A full disk takes no write.
NodeId Node::CoordinatorOf(const KeyRef& ref, bool writes) const {
  const Partition partition = PartitionOfKey(ref.key);
  const auto owners = ring_.OwnersOf(partition);
  const auto can = [&](NodeId node) { return TakesCommands(node) && !(writes && IsFull(node)); };
  const auto is_complete = [&](NodeId node) {
    const OwnerWord* const word = collector_.LastWordOf(partition, node);
    const bool complete =
        word == nullptr ? store_.HoldsEarlierRecords(partition) : !word->rebuilding;
    return complete && node != options_.self && can(node);
  };
  const bool owns = std::ranges::find(owners, options_.self) != owners.end();
  if (owns) {
    if (store_.IsComplete(partition) && can(options_.self)) return options_.self;
    auto complete = std::ranges::find_if(
        owners, [&](NodeId node) { return is_complete(node) && Serves(node); });
    if (complete == owners.end()) complete = std::ranges::find_if(owners, is_complete);
    if (complete != owners.end()) return *complete;
  }
  // One whose disk is full may not know yet who owns what.
  const auto is_fit = [this](NodeId node) { return Serves(node) && !IsFull(node); };
  if (owns && is_fit(options_.self)) return options_.self;
  const auto fit = std::ranges::find_if(owners, is_fit);
  if (fit != owners.end()) return *fit;
  const auto healthy = std::ranges::find_if(owners, [this](NodeId n) { return TakesCommands(n); });
  return owns || healthy == owners.end() ? options_.self : *healthy;
}

Node::Candidates Node::CandidatesForWrite(Partition partition, const Levels& levels,
                                          bool deletes) const {
  Candidates candidates;
  const size_t holders = ring_.HoldersOf(partition).size();
  size_t at = 0;
  for (const NodeId node : ring_.PreferenceList(partition)) {
    const bool healthy = IsHealthy(node) && (deletes || !IsFull(node));
    Candidate candidate{.node = node, .owner = at < holders, .healthy = healthy};
    if (candidate.owner) candidate.quorums = ring_.QuorumsOf(partition, at);
    candidate.awaited = candidate.owner && healthy && lone_reads_.Awaits(node, partition, levels);
    candidates.push_back(candidate);
    ++at;
  }
  return candidates;
}

// Healthy nodes come first. Among owners this node leads, since its answer costs nothing, and the
// others follow by how fast they usually answer.
Node::Candidates Node::CandidatesForRead(Partition partition) const {
  Candidates candidates;
  const size_t owners = ring_.OwnersOf(partition).size();
  for (const NodeId node : ring_.PreferenceList(partition)) {
    candidates.push_back(
        {.node = node, .owner = candidates.size() < owners, .healthy = IsHealthy(node)});
  }
  const auto rank = [this](const Candidate& candidate) {
    const int64_t answer =
        candidate.node == options_.self ? -1 : peers_.TypicalAnswer(candidate.node);
    return std::tuple(!candidate.healthy, !candidate.owner, candidate.owner ? answer : 0);
  };
  const auto before = [&](const Candidate& a, const Candidate& b) { return rank(a) < rank(b); };
  // Insertion: few, mostly in order, and equal ones stay so.
  for (auto at = candidates.begin(); at != candidates.end(); ++at) {
    std::rotate(std::upper_bound(candidates.begin(), at, *at, before), at, at + 1);
  }
  return candidates;
}

// Decisions go to the home, so the home needs one coordinator too.
bool Node::HasOneCoordinator() const {
  return allows_one_coordinator_ && !ring_.owners_of_all().empty() &&
         !(ring_.has_regions() && ring_.home_region().owners_of_all.empty());
}

NodeId Node::OneCoordinator() const {
  if (!HasOneCoordinator()) return kNoNode;
  const auto owners = ring_.owners_of_all();
  const auto first = std::ranges::find_if(owners, [this](NodeId node) {
    return Serves(node) && !IsFull(node) && copies_.IsCompleteInAll(node);
  });
  return first == owners.end() ? kNoNode : *first;
}

std::vector<NodeId> Node::OwnersInOrder(const KeyRef& ref) const {
  const auto owners = ring_.OwnersOf(PartitionOfKey(ref.key));
  std::vector<NodeId> in_order(owners.begin(), owners.end());
  if (HasOneCoordinator()) std::ranges::sort(in_order);
  const auto decider = std::ranges::find(in_order, DeciderOf(ref));
  if (decider != in_order.end()) std::rotate(in_order.begin(), decider, decider + 1);
  return in_order;
}

void Node::PrepareAllPartitions(Time now) {
  constexpr int64_t kAtMostEveryUs = 500'000;
  if (now.monotonic_us < next_preparation_us_ || OneCoordinator() != options_.self) return;
  next_preparation_us_ = now.monotonic_us + kAtMostEveryUs;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (store_.is_alone() || !deciders_.ReachesMajority(partition, false)) continue;
    deciders_.TakeOver(partition, next_preparation_us_, now);
    lone_reads_.AllowsSoon(partition, options_.lone_reads.levels, now.monotonic_us);
  }
}

NodeId Node::DeciderOf(const KeyRef& ref) const {
  if (const NodeId one = OneCoordinator(); one != kNoNode) return one;
  const Partition partition = PartitionOfKey(ref.key);
  const auto owners = ring_.OwnersOf(partition);
  const auto decides = std::ranges::find_if(owners, [&](NodeId node) {
    return Serves(node) && !IsFull(node) && copies_.IsComplete(node, partition);
  });
  return decides == owners.end() ? CoordinatorOf(ref, true) : *decides;
}

NodeId Node::DeciderOf(const KeyRef& ref, const Levels& levels) const {
  const auto far =
      ring_.has_regions() ? regions_.FarDeciderOf(PartitionOfKey(ref.key), levels) : std::nullopt;
  return far ? *far : DeciderOf(ref);
}

// ---- quorums: requests, read repair and hints

void Node::Pump(Request& request, Time now) {
  if (auto* read = std::get_if<ReadQuorum>(&request.quorum)) {
    PumpRead(request, *read, now);
  } else if (auto* write = std::get_if<WriteQuorum>(&request.quorum)) {
    PumpWrite(request, *write, now);
  } else if (const auto* list = std::get_if<ListQuorum>(&request.quorum)) {
    PumpList(request, *list);
  } else {
    PumpWait(request, std::get<CopiesWait>(request.quorum), now);
  }
  Schedule(request);
  RemoveIfOver(request);
}

void Node::Schedule(Request& request) {
  const auto deadline =
      std::visit([](const auto& quorum) { return quorum.NextDeadline(); }, request.quorum);
  if (!deadline || (request.scheduled_us != 0 && request.scheduled_us <= *deadline)) return;
  request.scheduled_us = *deadline;
  deadlines_.Add(*deadline, request.id);
}

void Node::PumpRead(Request& request, ReadQuorum& quorum, Time now) {
  while (quorum.HasOutputs()) {
    for (const ReadQuorum::Output& output : quorum.TakeOutputs()) {
      if (const auto* send = std::get_if<ReadQuorum::Send>(&output)) {
        AskForRead(request, quorum, send->node, now);
      } else if (const auto* repair = std::get_if<ReadQuorum::Repair>(&output)) {
        Repair(request, quorum, repair->node, repair->actor, now);
      } else {
        const auto& outcome = std::get<ReadOutcome>(output);
        statistics_.degraded_reads += outcome.degraded ? 1 : 0;
        statistics_.ryw_misses += outcome.session_missed ? 1 : 0;
        statistics_.reads_without_owner += outcome.without_owner ? 1 : 0;
        const bool too_few = outcome.kind == ReadOutcome::Kind::kTooFew;
        statistics_.failed_reads += too_few ? 1 : 0;
        if (too_few && owns_nothing_) {
          TellLater(request, now);
        } else {
          done_.push_back(request.id);
        }
      }
    }
  }
}

// Who is taken out loses its links a moment before it learns why: it waits for that word.
void Node::TellLater(Request& request, Time now) {
  constexpr int64_t kComesWithinUs = 1'000'000;
  request.told_at_us = now.monotonic_us + kComesWithinUs;
  deadlines_.Add(request.told_at_us, request.id);
}

void Node::AskForRead(Request& request, ReadQuorum& quorum, NodeId node, Time now) {
  if (node == options_.self) return AnswerOwnRead(request, quorum, now);
  auto pages = catch_up_.Question(node, request.ref(), request.pages);
  const bool wants_root = pages && pages->at_once;
  const Term term = ring_.Owns(node, request.partition) ? request.term : kNoTerm;
  DotList dots = quorum.session_dots();
  if (const auto& hints = request.old_hints)
    dots.insert(dots.end(), hints->dots().begin(), hints->dots().end());
  const bool sent =
      peers_.SendAnyway(node, Read{.id = request.wire_id(),
                                   .ref = request.ref(),
                                   .epoch = request.epoch,
                                   .session_dots = std::move(dots),
                                   .known = wants_root ? std::nullopt : Known(request, quorum),
                                   .pages = std::move(pages),
                                   .term = term});
  if (!sent) quorum.Lost(node, now.monotonic_us);
}

// A command meets what this stand-in holds of the key, whichever nodes answer the read. Its pages
// are loaded only if there is an owner to ask about them.
void Node::NoteOwnHint(Request& request, const Candidates& candidates) {
  const auto own = store_.LoadContainer(request.ref(), loaded_);
  if (!own) return;
  const auto can_judge = [](const Candidate& each) { return each.owner && each.healthy; };
  const LargeCollection* const large = (*own)->paging && std::ranges::any_of(candidates, can_judge)
                                           ? store_.pages().Find(request.ref())
                                           : nullptr;
  NoteOldHint(request, **own);
  if (large == nullptr) return;
  const auto told = TellPages(store_.pages(), *large, {.at_once = true});
  if (told) NoteOldHint(request, told->pages);
  request.pages.is_too_large = !told && told.error() == Refusal::kTooLarge;
}

// Returns whether the owners have to be asked about more dots.
bool Node::NoteOldHint(Request& request, const Container& record) {
  if ((record.IsDeleted() && !record.paging) || IsPlanted(Mutation::kBelievesOldHints))
    return false;
  if (request.old_hints == nullptr) request.old_hints = std::make_unique<OldHints>();
  return request.old_hints->Add(record);
}

// Replicas mostly agree: then nobody has to send what is here already.
const std::optional<ContainerDigest>& Node::Known(Request& request, const ReadQuorum& quorum) {
  if (!request.known && quorum.Knows(options_.self)) {
    request.known = DigestOf(quorum.merged(), encoded_);
  }
  return request.known;
}

void Node::AnswerOwnRead(Request& request, ReadQuorum& quorum, Time now) {
  const auto container = store_.LoadContainer(request.ref(), loaded_);
  if (!container) return quorum.Lost(options_.self, now.monotonic_us);
  if ((*container)->paging) request.pages.is_paged = true;
  request.shows_doubt |= store_.doubts().LastOf(request.partition, request.ref()) != nullptr;
  const DotList received = ReceivedOf(quorum.session_dots(), request.partition);
  if (staged_) {
    read_of_turn_.push_back(request.id);
    request.shows_turn = turn_;
  }
  quorum.Answered(options_.self,
                  {.container = *container,
                   .complete = store_.IsComplete(request.partition),
                   .actor = store_.ActorOf(request.partition),
                   .received = received},
                  now.monotonic_us);
}

DotList Node::ReceivedOf(const DotList& dots, Partition partition) {
  DotList received;
  for (const Dot dot : dots) {
    if (store_.HasReceived(partition, dot)) received.push_back(dot);
  }
  return received;
}

void Node::Repair(Request& request, const ReadQuorum& quorum, NodeId node, ActorId actor,
                  Time now) {
  // Hints and comparisons bring pages. A node that borrows them has just come to know all.
  const OptionalPaging& paging = quorum.merged().paging;
  if (paging && paging->pages.size() > 1) return;
  if (request.shows_doubt && !IsPlanted(Mutation::kShowsDoubts)) return;
  if (!std::exchange(request.sloppy, true)) ++statistics_.divergent_reads;
  ++statistics_.repairs;
  const DotList dots = DotsOfVersions(quorum.merged());
  if (node == options_.self) {
    std::ignore =
        store_.MergeCopy(request.ref(), quorum.merged(), dots, now.unix_ms, Cause::kRepair);
    staged_ = true;
    return;
  }
  peers_.Send(node, Replicate{.ref = request.ref(),
                              .epoch = request.epoch,
                              .target = actor,
                              .dots = dots,
                              .container = quorum.merged()});
}

void Node::PumpWrite(Request& request, WriteQuorum& quorum, Time now) {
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
        done_.push_back(request.id);
      }
    }
  }
}

// Who is no owner any more needs nothing: those who are, do.
void Node::Owe(NodeId owner, const Request& request, Time now) {
  if (request.dots.empty()) return;
  staged_ = true;
  delivery_.Wake(now.monotonic_us);
  // A node that stands in drops the record with its last hint, which may have been delivered. A
  // record that is here all the same may be that of an earlier write, which has put it back.
  if (!ring_.Owns(options_.self, request.partition) && request.term == kNoTerm) {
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
    if (now_owner == options_.self) continue;
    AddHint(now_owner, request, now);
  }
}

void Node::AddHint(NodeId owner, const Request& request, Time now) {
  if (request.is_in_place) {
    store_.AddHint(owner, request.ref(), request.dots, now.unix_ms, request.written_pages);
    return;
  }
  Container copy;
  std::string_view encoded = request.copy;
  if (PeekIsRoot(encoded)) std::ignore = TakeFromMessage(encoded, copy);
  store_.AddHint(owner, request.ref(), request.dots, now.unix_ms, &copy);
}

void Node::PumpList(Request& request, const ListQuorum& quorum) {
  if (!quorum.IsOver() || std::exchange(request.decided, true)) return;
  done_.push_back(request.id);
}

Replicate Node::HeadOf(const Request& request, const WriteQuorum::Send& send) const {
  const auto [node, hint_for] = send;
  return {.id = request.wire_id(),
          .ref = request.ref(),
          .epoch = request.epoch,
          .target = hint_for == kNoNode ? peers_.ActorAt(node, request.partition) : ActorId{},
          .hint_for = hint_for,
          .wants_durable = std::get<WriteQuorum>(request.quorum).wants_durable(),
          .dots = request.dots,
          .container = {},
          .term = hint_for == kNoNode ? request.term : kNoTerm};
}

// An owner is first sent what the write has made. A copy that goes out later is the record as it is
// by then, so it may show decisions in doubt, and needs those that it builds on.
bool Node::SendCopy(const Request& request, const WriteQuorum::Send& send) {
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

void Node::SendGroups() {
  for (const auto& [node, ids] : std::exchange(with_group_, {})) {
    const Peers::Whole whole(peers_);
    std::set<Partition> groups;
    for (const RequestId id : ids) {
      const Request* const request = Find(id);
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
bool Node::SendRecord(const Request& request, Replicate message, NodeId node) {
  const bool is_fenced = message.term != kNoTerm;
  const auto send = [&](const auto& copy) {
    return is_fenced ? peers_.Send(node, copy) : gate_.Send(node, request.ref(), copy);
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

// ---- messages from other nodes

void Node::OnMessage(NodeId from, const Message& message, Time now) {
  if (!peers_.IsMember(from)) return;
  peers_.Heard(from, now.monotonic_us);
  std::visit([&](const auto& m) { On(from, m, now); }, message);
}

void Node::On(NodeId from, const Replicate& message, Time now) {
  const Partition partition = PartitionOfKey(message.ref.key);
  const Fence fence = Admit(from, message, ring_.EpochOf(partition), now);
  if (fence == Fence::kNotYet) return;
  const Refusal refusal =
      fence == Fence::kStale ? Refusal::kStale : ApplyCopy(message, partition, now);
  if (message.passes_on && refusal == Refusal::kNone)
    regions_.stream().PassOn(message, partition, now);
  AnswerCopy(from, message.id, partition, refusal);
}

// One that is taken is acknowledged once it is committed.
void Node::AnswerCopy(NodeId from, RequestId id, Partition partition, Refusal refusal) {
  ++(refusal == Refusal::kNone         ? statistics_.copies_applied
     : refusal == Refusal::kNeedsWhole ? statistics_.deltas_refused
                                       : statistics_.copies_refused);
  if (id == RequestId{}) return;
  const ActorId actor = store_.ActorOf(partition);
  if (refusal == Refusal::kNone) {
    answers_.push_back({.to = from, .id = id, .actor = actor});
  } else {
    peers_.SendAnyway(from, ReplicateReply{.id = id, .refusal = refusal, .actor = actor});
  }
}

// Those to copies that came as a whole go back as a whole: if one of them were late, its key alone
// would go to a node that stands in.
void Node::SendAnswers(bool committed, bool durable) {
  for (auto at = answers_.begin(); at != answers_.end();) {
    const NodeId to = at->to;
    const bool has_more = at + 1 != answers_.end() && at[1].to == to;
    if (committed && has_more) {
      Stored stored{.durable = durable};
      stored.ids.reserve(static_cast<size_t>(answers_.end() - at));
      for (; at != answers_.end() && at->to == to; ++at)
        stored.ids.push_back(static_cast<uint64_t>(at->id));
      peers_.Send(to, stored);
      continue;
    }
    const auto end = std::ranges::find(at + 1, answers_.end(), false, &Answer::follows);
    std::optional<Peers::Whole> whole;
    if (end - at > 1) whole.emplace(peers_);
    for (; at != end; ++at) {
      peers_.Send(at->to, ReplicateReply{.id = at->id,
                                         .refusal = committed ? Refusal::kNone : Refusal::kFull,
                                         .durable = committed && durable,
                                         .actor = at->actor});
    }
  }
  answers_.clear();
}

bool Node::LacksEarlier(const Replicate& message, Partition partition) {
  return message.after && !store_.HasReceivedInTurn(partition, *message.after);
}

Refusal Node::ApplyCopy(const Replicate& message, Partition partition, Time now) {
  const bool owner = ring_.Owns(options_.self, partition);
  if (message.hint_for == kNoNode) {
    // The fence keeps a decision from an incarnation that must not have it.
    const bool is_meant = message.target == store_.ActorOf(partition) || message.term != kNoTerm;
    if (!owner || !is_meant) return Refusal::kWrongActor;
  } else if (owner && !store_.IsComplete(partition)) {
    return Refusal::kRebuilding;
  } else if (owns_nothing_ && IsLeaving(ring_, options_.self)) {
    return Refusal::kBusy;
  }
  if (message.term != kNoTerm && !IsPlanted(Mutation::kTakesEarlierTerms)) {
    const Refusal refusal = deciders_.Fence(partition, message.term);
    if (refusal != Refusal::kNone) return refusal;
  }
  if (LacksEarlier(message, partition)) return Refusal::kNeedsWhole;
  staged_ = true;
  if (message.wants_durable) store_.SyncNextCommit();
  if (message.dots.empty() && message.container == Container()) return Refusal::kNone;
  if (message.is_in_place) {
    if (message.hint_for != kNoNode ||
        !store_.MakeInPlace(message.ref, message.container, *message.delta, message.dots,
                            now.unix_ms))
      return Refusal::kNeedsWhole;
    ++statistics_.changes_in_place;
    store_.evictor().NoteCopy(message.ref, now.unix_ms);
    return Refusal::kNone;
  }
  std::optional<OwnedContainer> whole;
  if (message.delta) whole = store_.WholeCopyOf(message.ref, message.container, *message.delta);
  if (message.delta && !whole) return Refusal::kNeedsWhole;
  const Container& copy = whole ? whole->get() : message.container;
  const Cause cause = message.id == RequestId{} ? Cause::kRepair : Cause::kCopy;
  const auto applied = store_.MergeCopy(message.ref, copy, message.dots, now.unix_ms, cause);
  if (!applied) return applied.error();
  // Read repairs, which nobody waits for, and hints that are handed on tell of no use.
  const bool is_write = message.id != RequestId{} && !HintDelivery::IsDelivery(message.id);
  if (is_write) store_.evictor().NoteCopy(message.ref, now.unix_ms);
  if (message.hint_for != kNoNode) {
    store_.AddHint(message.hint_for, message.ref, message.dots, now.unix_ms, &copy);
    delivery_.Wake(now.monotonic_us);
  }
  return Refusal::kNone;
}

void Node::On(NodeId from, const ReplicateReply& message, Time now) {
  if (message.id == RequestId{}) return peers_.SetFull(from, message.refusal == Refusal::kFull);
  if (RegionStream::IsItsId(message.id)) {
    staged_ |= message.refusal != Refusal::kNone;
    if (message.refusal == Refusal::kStale) KnowsMore(from);
    return regions_.stream().Answered(from, message, now);
  }
  if (HintDelivery::IsDelivery(message.id)) {
    staged_ = true;
    if (delivery_.Answered(from, message, now.monotonic_us) && message.refusal == Refusal::kNone) {
      ++statistics_.hints_delivered;
    }
    return;
  }
  if (Stream::Write* const write = stream_.Find(message.id)) {
    if (message.refusal == Refusal::kNone) {
      if (ring_.Owns(from, write->partition))
        peers_.LearnActor(from, write->partition, message.actor);
      peers_.NoteAnswer(from, now.monotonic_us - write->sent_us);
      return StoredStreamed(*write, from, now);
    }
    TakeFromStream(*write);
  }
  const uint64_t id = static_cast<uint64_t>(message.id) & kIdMask;
  Request* const request = FindByWire(message.id);
  auto* const quorum = request == nullptr ? nullptr : std::get_if<WriteQuorum>(&request->quorum);
  if (quorum == nullptr) {
    if (message.refusal == Refusal::kStale) KnowsMore(from);
    return resolver_.Answered(from, id, message);
  }
  if (request->is_doubt) {
    const Doubt* const doubt = store_.doubts().Find(request->partition, id);
    const bool is_on_its_way = doubt != nullptr && std::ranges::count(doubt->sent_again, from) > 0;
    if (message.refusal == Refusal::kNeedsWhole && is_on_its_way) return;
    resolver_.Answered(from, request->partition, id, message);
  }
  if (message.refusal == Refusal::kStale) {
    KnowsMore(from);
    // It begins again when this node knows of them too.
    if (!quorum->outcome()) return;
  }
  if (message.actor != ActorId{} && ring_.Owns(from, request->partition)) {
    peers_.LearnActor(from, request->partition, message.actor);
  }
  if (message.refusal == Refusal::kLaterTerm) deciders_.Deposed(request->partition, request->term);
  if (message.refusal == Refusal::kNone) {
    if (quorum->IsInTime(now.monotonic_us)) peers_.WaitForAgain(from);
    peers_.NoteAnswer(from, now.monotonic_us - request->began_us);
    quorum->Acknowledged(from, message.durable, now.monotonic_us);
  } else if (message.refusal != Refusal::kNeedsWhole || !SendCopy(*request, {from, kNoNode})) {
    quorum->Refused(from, message.refusal, now.monotonic_us);
  }
  Pump(*request, now);
}

void Node::On(NodeId from, const Read& message, Time now) {
  const Partition partition = PartitionOfKey(message.ref.key);
  const Fence fence = Admit(from, message, ring_.EpochOf(partition), now);
  if (fence == Fence::kNotYet) return;
  if (fence == Fence::kStale) {
    peers_.Send(from, ReadReply{.id = message.id, .refusal = Refusal::kStale});
    return;
  }
  if (const Refusal refusal = deciders_.Fence(partition, message.term); refusal != Refusal::kNone) {
    peers_.SendAnyway(from, ReadReply{.id = message.id, .refusal = refusal});
    return;
  }
  staged_ |= message.term != kNoTerm && store_.promises().has_unstored();
  const auto container = store_.LoadContainer(message.ref, loaded_);
  ReadReply reply{.id = message.id, .complete = store_.IsComplete(partition)};
  if (!container) {
    reply.refusal = Refusal::kFailed;
  } else {
    reply.actor = store_.ActorOf(partition);
    reply.received = ReceivedOf(message.session_dots, partition);
    reply.as_known =
        reply.complete && message.known && *message.known == DigestOf(**container, encoded_);
    const bool tells = !reply.as_known && (!(*container)->context.empty() || (*container)->paging);
    if (tells) reply.container = **container;
    if (message.pages && (*container)->paging) {
      auto told = TellPages(store_.pages(), *store_.LargeOf(loaded_), *message.pages);
      told ? void(reply.pages = *std::move(told)) : void(reply.refusal = told.error());
    }
  }
  if (store_.doubts().LastOf(partition, message.ref) != nullptr) {
    if (!gate_.Send(from, message.ref, reply))
      peers_.SendAnyway(from, ReadReply{.id = message.id, .refusal = Refusal::kBusy});
  } else if (!staged_) {
    peers_.SendAnyway(from, reply);
  } else if (peers_.Send(from, reply)) {
    shown_.emplace_back(from, message.id);
  }
}

void Node::On(NodeId from, const ReadReply& message, Time now) {
  Request* const request = FindByWire(message.id);
  auto* const quorum = request == nullptr ? nullptr : std::get_if<ReadQuorum>(&request->quorum);
  if (quorum == nullptr || request->failed) {
    if (message.pages) WakePageReads(from, nullptr, now);
    return;
  }
  if (message.refusal == Refusal::kStale) {
    KnowsMore(from);
    if (!quorum->outcome()) return;
  }
  if (message.refusal == Refusal::kLaterTerm) deciders_.Deposed(request->partition, request->term);
  const bool is_paged = request->pages.is_paged || (message.container && message.container->paging);
  if (is_paged && !CatchUp(*request, from, message, now)) return;
  peers_.NoteAnswer(from, now.monotonic_us - request->began_us);
  // Who is the same as something that it was not told, or rebuilds and says so, is not believed.
  const bool in_vain = message.as_known && !(message.complete && request->known);
  if (message.refusal != Refusal::kNone || in_vain) {
    quorum->Lost(from, now.monotonic_us);
  } else {
    const bool is_owner = ring_.Owns(from, request->partition);
    if (is_owner) peers_.LearnActor(from, request->partition, message.actor);
    const Container* container = message.container ? &*message.container : nullptr;
    std::optional<Container> with_pages;
    if (message.pages && container != nullptr && !ring_.Owns(options_.self, request->partition)) {
      container = &with_pages.emplace(Sync(*container, message.pages->pages));
    }
    // A stand-in, and an owner that rebuilds, may hold what was deleted and forgotten (R14).
    const bool may_be_old =
        container != nullptr &&
        (is_owner ? !message.complete : !IsPlanted(Mutation::kBelievesOldHints));
    // An owner is told only the pages that it lacks. A root alone shows no item as deleted.
    const bool has_all_items = container == nullptr || !container->paging || with_pages;
    std::optional<Container> kept;
    if (may_be_old && JudgesForgotten(request->partition)) {
      kept = store_.WithoutForgotten(request->ref(), *container, now.unix_ms);
    } else if (may_be_old && !is_owner && !quorum->outcome() && NoteOldHint(*request, *container)) {
      return Restart(*request, now);
    } else if (is_owner && message.complete && !message.as_known && request->old_hints &&
               has_all_items) {
      kept = request->old_hints->WithDeletions(container == nullptr ? Container() : *container,
                                               message.received);
    }
    if (kept) container = &*kept;
    if (!quorum->outcome() && request->attempt < kMostAttemptsForCleared &&
        DiffersInCleared(container, quorum->merged()))
      return Restart(*request, now);
    quorum->Answered(from,
                     {.container = container,
                      .complete = message.complete,
                      .actor = message.actor,
                      .received = message.received,
                      .same_as = message.as_known ? options_.self : kNoNode},
                     now.monotonic_us);
  }
  Pump(*request, now);
}

// Returns whether the answer is one for the quorum. If not, the request may be gone.
bool Node::CatchUp(Request& request, NodeId from, const ReadReply& message, Time now) {
  using Next = PageCatchUp::Next;
  auto& quorum = std::get<ReadQuorum>(request.quorum);
  if (request.pages.failures != catch_up_.failures() || request.epoch != EpochNowOf(request)) {
    WakePageReads(from, &request, now);
    Restart(request, now);
    return false;
  }
  request.pages.is_too_large |= message.refusal == Refusal::kTooLarge;
  if (message.refusal != Refusal::kNone) {
    WakePageReads(from, &request, now);
    return true;
  }
  const PageCatchUp::Taken taken =
      catch_up_.Take(from, request.ref(), request.pages, message, now.unix_ms);
  staged_ |= taken.merged;
  if (staged_ && std::exchange(request.shows_turn, turn_) != turn_)
    read_of_turn_.push_back(request.id);
  const bool is_over = taken.next == Next::kCounts || taken.next == Next::kFailed;
  if (is_over && request.pages.places.empty()) WakePageReads(from, &request, now);
  std::erase_if(catch_up_.waiting(), [&](const auto& each) {
    Request* const other = FindByWire(each.second);
    if (other == nullptr || (other == &request && each.first == from)) return true;
    if (each.first == from && other->ref() == request.ref() && request.pages.places.empty())
      std::get<ReadQuorum>(other->quorum).Prolong(from, now.monotonic_us);
    return false;
  });
  if (taken.next == Next::kCounts) return true;
  taken.next == Next::kFailed ? quorum.Lost(from, now.monotonic_us)
                              : quorum.Prolong(from, now.monotonic_us);
  if (taken.next == Next::kAsksAgain) AskForRead(request, quorum, from, now);
  if (taken.next == Next::kWaits) catch_up_.waiting().emplace_back(from, request.wire_id());
  Pump(request, now);
  return false;
}

// The read that has asked the peer for pages asks no more, so the reads of its key that have waited
// ask themselves. If that read is gone, `leader` is nullptr, and the reads of all keys ask.
void Node::WakePageReads(NodeId peer, const Request* leader, Time now) {
  for (const auto& [asked, id] : std::exchange(catch_up_.waiting(), {})) {
    Request* const other = FindByWire(id);
    if (other == nullptr) continue;
    if (asked != peer || other == leader || (leader != nullptr && other->ref() != leader->ref())) {
      catch_up_.waiting().emplace_back(asked, id);
      continue;
    }
    auto& quorum = std::get<ReadQuorum>(other->quorum);
    quorum.Prolong(peer, now.monotonic_us);
    AskForRead(*other, quorum, peer, now);
    Pump(*other, now);
  }
}

// Returns why this replica takes none of the copies of a block. With a full disk it would take the
// deletions without the values. And it takes decisions only if it takes all of them.
Refusal Node::WhyNotBlock(std::span<const Message> messages) {
  Refusal worst = Refusal::kNone;
  std::set<Dot> brought;
  for (const Message& each : messages) {
    const auto* const copy = std::get_if<Replicate>(&each);
    if (copy == nullptr) continue;
    if (is_full() && (copy->is_in_place || !copy->container.IsDeleted())) return Refusal::kFull;
    const Partition partition = PartitionOfKey(copy->ref.key);
    if (copy->term == kNoTerm || IsPlanted(Mutation::kTakesEarlierTerms)) continue;
    const Refusal refusal = deciders_.WhyNotServe(partition, copy->term);
    if (refusal == Refusal::kLaterTerm) return refusal;
    if (refusal != Refusal::kNone || store_.page_work().IsHeld(copy->ref)) worst = Refusal::kBusy;
    const bool lacks_earlier = LacksEarlier(*copy, partition) && !brought.contains(*copy->after);
    if (worst == Refusal::kNone && (lacks_earlier || copy->epoch < ring_.EpochOf(partition)))
      worst = Refusal::kNeedsWhole;
    brought.insert(copy->dots.begin(), copy->dots.end());
  }
  return worst;
}

// What the messages set off goes back as a whole, too: requests that begin again, say.
void Node::On(NodeId from, const Together& message, Time now) {
  const Peers::Whole whole(peers_);
  std::vector<Message> messages;
  for (const Frame& frame : FramesOf(message)) messages.push_back(*DecodeMessage(frame));
  const auto is_ahead = [this](const Message& each) {
    const auto* const copy = std::get_if<Replicate>(&each);
    return copy != nullptr && copy->term != kNoTerm &&
           copy->epoch > ring_.EpochOf(PartitionOfKey(copy->ref.key));
  };
  if (std::ranges::any_of(messages, is_ahead)) {
    std::string frame;
    AppendFrame(message, frame);
    return Park(from, std::move(frame), now);
  }
  const Refusal refusal = WhyNotBlock(messages);
  const size_t answers = answers_.size();
  for (const Message& each : messages) {
    const auto* const copy = std::get_if<Replicate>(&each);
    const Partition partition = copy == nullptr ? 0 : PartitionOfKey(copy->ref.key);
    if (copy == nullptr || refusal == Refusal::kNone ||
        (refusal != Refusal::kFull &&
         (copy->term == kNoTerm || copy->epoch < ring_.EpochOf(partition)))) {
      OnMessage(from, each, now);
      continue;
    }
    const Refusal own = deciders_.WhyNotServe(partition, copy->term);
    AnswerCopy(from, copy->id, partition,
               refusal == Refusal::kBusy && own != Refusal::kNone ? own : refusal);
  }
  for (size_t i = answers + 1; i < answers_.size(); ++i) answers_[i].follows = true;
}

void Node::On(NodeId from, const Ping& message, Time) {
  peers_.SendAnyway(from, Pong{.nonce = message.nonce});
}

void Node::On(NodeId from, const Pong& message, Time now) {
  const uint64_t took_us = static_cast<uint64_t>(now.monotonic_us) - message.nonce;
  if (std::cmp_less(took_us, options_.write.patience_us)) peers_.WaitForAgain(from);
  peers_.NoteRoundTrip(from, static_cast<int64_t>(took_us));
}

void Node::On(NodeId from, const Stored& message, Time now) {
  const Peers::Whole whole(peers_);
  std::optional<int64_t> sent_us;
  for (const uint64_t id : message.ids) {
    Stream::Write* const write = stream_.Find(RequestId{id});
    if (write == nullptr) {
      On(from, ReplicateReply{.id = RequestId{id}, .durable = message.durable}, now);
      continue;
    }
    sent_us = write->sent_us;
    StoredStreamed(*write, from, now);
  }
  if (sent_us) peers_.NoteAnswer(from, now.monotonic_us - *sent_us);
}

void Node::On(NodeId from, const AskNews& message, Time now) {
  lone_reads_.On(from, message, now.monotonic_us);
}

void Node::On(NodeId from, const TellNews& message, Time now) {
  lone_reads_.On(from, message, now.monotonic_us);
}

void Node::On(NodeId from, const AskPromise& message, Time now) {
  const Fence fence = Admit(from, message, ring_.EpochOf(message.partition), now);
  if (fence == Fence::kServe) deciders_.On(from, message, now);
  if (fence == Fence::kStale)
    peers_.Send(from, TellPromise{message.partition, message.term, kNoTerm, Refusal::kStale});
}

void Node::On(NodeId from, const TellPromise& message, Time now) {
  if (message.refusal == Refusal::kStale) KnowsMore(from);
  deciders_.On(from, message, now);
}

void Node::On(NodeId from, const SwimTalk& message, Time now) {
  gossip_.OnTalk(from, message.bytes, now.monotonic_us);
}

void Node::On(NodeId from, const TellReceived& message, Time) {
  if (collector_.Heard(from, message)) staged_ = true;
}

void Node::On(NodeId from, const EvictRequest& message, Time now) {
  staged_ = true;
  eviction_.On(from, message, now);
}

void Node::On(NodeId from, const Evict& message, Time now) {
  staged_ = true;
  eviction_.On(from, message, now);
}

void Node::On(NodeId from, const Used& message, Time now) {
  eviction_.On(from, message, now);
}

void Node::On(NodeId, const UnknownMessage&, Time) {
  ++statistics_.unknown_messages;
}

void Node::On(NodeId from, const ListKeys& message, Time now) {
  const uint64_t own = EpochOfRange(message.from, message.until);
  if (Admit(from, message, own, now) == Fence::kNotYet) return;
  const ListQuorum::Answer answer = AnswerList(message, now);
  const auto& keys = answer.page.keys;
  KeyList reply{.id = message.id,
                .epoch = own,
                .complete = answer.complete,
                .database_keys = answer.database_keys,
                .next = answer.page.next,
                .keys = {keys.begin(), keys.end()}};
  peers_.Send(from, reply);
}

ListQuorum::Answer Node::AnswerList(const ListKeys& asked, Time now) {
  constexpr uint64_t kMostKeys = 65'536;
  ListQuorum::Answer answer;
  answer.page = store_.List(asked.database, asked.from, asked.until,
                            std::min(asked.count, kMostKeys), now.unix_ms);
  answer.database_keys = store_.counts(asked.database).keys;
  // Expired keys stay for a second here, and a flush does not see them.
  if (asked.count == 0)
    answer.database_keys -= store_.reaper().CountExpired(asked.database, now.unix_ms);
  const Partition last = PartitionOf(SlotAt(std::max(answer.page.next, asked.from + 1) - 1));
  for (Partition at = PartitionOf(SlotAt(asked.from)); at <= last; ++at) {
    const bool rebuilds = ring_.Owns(options_.self, at) && !store_.IsComplete(at);
    answer.complete = answer.complete && !rebuilds;
  }
  return answer;
}

void Node::On(NodeId from, const KeyList& message, Time now) {
  Request* const request = FindByWire(message.id);
  auto* const quorum = request == nullptr ? nullptr : std::get_if<ListQuorum>(&request->quorum);
  if (quorum == nullptr) return;
  if (message.epoch > request->epoch) return KnowsMore(from);
  quorum->Answered(
      from,
      {.page = {.next = message.next, .keys = {message.keys.begin(), message.keys.end()}},
       .complete = message.complete,
       .database_keys = message.database_keys},
      now.monotonic_us);
  Pump(*request, now);
}

// ---- changes of the ring

Ownership OwnershipOf(const Ring& ring, NodeId self) {
  Ownership ownership;
  ownership.alone = ring.members().size() == 1;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    ownership.owned[partition] = ring.Owns(self, partition);
    if (ring.IsPreparedFor(self, partition)) {
      ownership.arriving[partition] = ring.EpochOf(partition);
    }
  }
  return ownership;
}

void Node::SetRing(Ring ring, const Ownership& ownership, Time now) {
  TakeAllFromStream();
  for (const Member& member : ring_.members()) {
    const bool stays =
        std::ranges::find(ring.members(), member.node, &Member::node) != ring.members().end();
    if (!stays && member.node != options_.self) PeerDown(member.node, now);
  }
  const bool was_given = std::exchange(was_given_ring_, true);
  const bool was_alone = std::exchange(is_alone_, ownership.alone);
  const PartitionSet changed =
      was_given && was_alone == ownership.alone ? ring.DifferentFrom(ring_) : PartitionSet().set();
  ring_ = std::move(ring);
  peers_.SetMembers(ring_.members());
  gossip_.SetMembers(ring_.members());
  store_.SetOwnership(ownership);
  regions_.RingChanged(changed);
  staged_ = true;
  collector_.RingChanged(changed);
  lone_reads_.Forget(changed);
  fetcher_.RingChanged(now.monotonic_us);
  in_cluster_ = ownership.alone || ownership.owned.any() || ring_.members().size() > 1;
  owns_nothing_ = in_cluster_ && !ownership.alone && ownership.owned.none();
  cleanup_.SetInCluster(in_cluster_);
  cleanup_.RingChanged(now.monotonic_us);
  anti_entropy_.RingChanged(changed, now.monotonic_us);
  eviction_.RingChanged(changed);
  retirement_.RingChanged(changed);
  delivery_.Wake(now.monotonic_us);
  resolver_.Wake();
  TellRebuilding(now);
  RestartMoved(now);
  TakeParked(now);
}

// ---- requests under way

uint64_t Node::EpochOfRange(ScanPlace from, ScanPlace until) const {
  uint64_t epoch = 0;
  const Partition last = PartitionOf(SlotAt(until - 1));
  for (Partition at = PartitionOf(SlotAt(from)); at <= last; ++at) {
    epoch = std::max(epoch, ring_.EpochOf(at));
  }
  return epoch;
}

uint64_t Node::EpochNowOf(const Request& request) const {
  if (request.listing == nullptr) return ring_.EpochOf(request.partition);
  return EpochOfRange(request.listing->from, request.listing->until);
}

void Node::RestartMoved(Time now) {
  std::vector<RequestId> ids;  // gathered first: what becomes of one may remove it
  for (const auto& [id, request] : by_id_) {
    const bool waits = std::holds_alternative<CopiesWait>(request->quorum);
    const bool moved = !in_cluster_ || EpochNowOf(*request) != request->epoch;
    if (!waits && moved) ids.push_back(id);
  }
  std::ranges::sort(ids);
  const Peers::Whole whole(peers_);
  for (const RequestId id : ids) {
    if (Request* const request = Find(id)) Restart(*request, now);
  }
}

// What is decided already ends under the owners that it began with.
void Node::Restart(Request& request, Time now) {
  const bool decided =
      std::visit([](const auto& quorum) { return quorum.outcome().has_value(); }, request.quorum);
  if (std::exchange(request.told_at_us, 0) != 0) return done_.push_back(request.id);
  if (decided || request.failed) return;
  if (!in_cluster_) return GiveUp(request);
  ++statistics_.restarted;
  ++request.attempt;
  request.epoch = EpochNowOf(request);
  request.scheduled_us = 0;
  if (auto* const read = std::get_if<ReadQuorum>(&request.quorum)) {
    request.known.reset();
    request.pages.failures = catch_up_.failures();
    read->Restart(CandidatesForRead(request.partition), now.monotonic_us);
  } else if (auto* const write = std::get_if<WriteQuorum>(&request.quorum)) {
    write->Restart(options_.self,
                   CandidatesForWrite(request.partition, write->levels(), request.deletes),
                   now.monotonic_us);
    const NodeId owner = write->local_hint_for();
    if (owner != kNoNode) Owe(owner, request, now);
  } else if (auto* const list = std::get_if<ListQuorum>(&request.quorum)) {
    list->Restart(HealthyNear());
    return AskForList(request, now);
  }
  Pump(request, now);
}

// This node alone, which has been taken out, knows nothing of what others hold.
void Node::GiveUp(Request& request) {
  if (auto* const write = std::get_if<WriteQuorum>(&request.quorum)) {
    write->GiveUp();
    resolver_.MakeOverdue(request.partition, static_cast<uint64_t>(request.id));
    done_.push_back(request.id);
    return;
  }
  request.failed = true;
  done_.push_back(request.id);
}

// ---- what is meant for other owners

Node::Fence Node::FenceOf(uint64_t epoch, uint64_t own) {
  if (epoch == own) return Fence::kServe;
  if (epoch > own) return Fence::kNotYet;
  if (IsPlanted(Mutation::kServesPreviousEpoch)) return Fence::kServe;
  ++statistics_.refused_stale;
  return Fence::kStale;
}

template <typename M>
Node::Fence Node::Admit(NodeId from, const M& message, uint64_t own, Time now) {
  const Fence fence = FenceOf(message.epoch, own);
  if (fence != Fence::kNotYet) return fence;
  std::string frame;
  AppendFrame(message, frame);
  Park(from, std::move(frame), now);
  return fence;
}

void Node::Park(NodeId from, std::string frame, Time now) {
  KnowsMore(from);
  parked_bytes_ += frame.size();
  parked_.push_back({.from = from, .since_us = now.monotonic_us, .frame = std::move(frame)});
  while (parked_bytes_ > kMostParkedBytes ||
         (!parked_.empty() && now.monotonic_us - parked_.front().since_us > kParkedForUs)) {
    parked_bytes_ -= parked_.front().frame.size();
    parked_.pop_front();
  }
}

template Node::Fence Node::Admit(NodeId, const Replicate&, uint64_t, Time);
template Node::Fence Node::Admit(NodeId, const Read&, uint64_t, Time);
template Node::Fence Node::Admit(NodeId, const ListKeys&, uint64_t, Time);
template Node::Fence Node::Admit(NodeId, const Fetch&, uint64_t, Time);
template Node::Fence Node::Admit(NodeId, const AskWord&, uint64_t, Time);
template Node::Fence Node::Admit(NodeId, const AskPromise&, uint64_t, Time);

void Node::TakeParked(Time now) {
  parked_bytes_ = 0;
  for (const Parked& parked : std::exchange(parked_, {})) {
    if (now.monotonic_us - parked.since_us > kParkedForUs) continue;
    FrameReader reader;
    storage::Check(reader.Parse(parked.frame) == FrameReader::Status::kComplete,
                   "what was kept is a frame");
    const auto message = DecodeMessage(reader.frame());
    storage::Check(message.has_value(), "what was understood once is so again");
    OnMessage(parked.from, *message, now);
  }
}

// What a broken link carried is lost: the next process of the peer gives the same numbers to
// requests of its own, and would take the answers for theirs.
void Node::DropParkedOf(NodeId peer) {
  if (IsPlanted(Mutation::kAnswersTheDead)) return;
  std::erase_if(parked_, [&](const Parked& parked) {
    if (parked.from != peer) return false;
    parked_bytes_ -= parked.frame.size();
    return true;
  });
}

void Node::KnowsMore(NodeId node) {
  if (std::ranges::find(ahead_, node) == ahead_.end()) ahead_.push_back(node);
}

// ---- parts of partitions

void Node::On(NodeId from, const Fetch& message, Time now) {
  constexpr uint64_t kMostPartBytes = 4UL << 20;
  // About half a millisecond, here and where it is taken in: clients of both wait for that.
  constexpr size_t kRecordsPerPart = 100;
  const uint64_t own = ring_.EpochOf(message.partition);
  Fetched reply{.id = message.id};
  const bool unfenced = IsPlanted(Mutation::kSkipsSource);
  const Fence fence = unfenced ? Fence::kServe : Admit(from, message, own, now);
  if (fence == Fence::kNotYet) return;
  if (fence == Fence::kStale) {
    reply.refusal = Refusal::kStale;
  } else if (!ring_.Owns(options_.self, message.partition)) {
    reply.refusal = Refusal::kWrongActor;
  }
  if (reply.refusal != Refusal::kNone) {
    peers_.Send(from, reply);
    return;
  }

  const auto part =
      store_.reader().ReadPart(message.partition, message.after, message.known,
                               std::min(message.max_bytes, kMostPartBytes), kRecordsPerPart);
  reply.word = store_.WordOn(message.partition);
  reply.next = part.next;
  reply.last = part.last;
  staged_ = true;  // its commit makes sure of what is sent
  if (!gate_.Send(from, message.partition, FetchedEncoded{reply, part.count, part.records})) {
    peers_.Send(from, Fetched{.id = message.id, .refusal = Refusal::kFailed});
  }
}

void Node::On(NodeId from, const AskWord& message, Time now) {
  const uint64_t own = ring_.EpochOf(message.partition);
  const Fence fence = Admit(from, message, own, now);
  if (fence == Fence::kNotYet) return;
  Fetched reply{.id = message.id, .last = true};
  if (fence == Fence::kStale) {
    reply.refusal = Refusal::kStale;
  } else if (!ring_.Owns(options_.self, message.partition)) {
    reply.refusal = Refusal::kWrongActor;
  } else {
    reply.word = store_.WordOn(message.partition);
    staged_ = true;
  }
  peers_.Send(from, reply);
}

void Node::On(NodeId from, const Fetched& message, Time now) {
  if (HandoffCleanup::IsCleanup(message.id)) return cleanup_.On(from, message, now.monotonic_us);
  if (!PartitionFetcher::IsFetch(message.id)) return;
  staged_ = true;
  fetcher_.On(from, message, now);
}

// ---- WAIT

std::optional<RequestId> Node::BeginWait(const OwnWrites& writes, const CopiesWait::Terms& terms,
                                         Time now) {
  if (requests_under_way() >= options_.max_requests) return std::nullopt;
  CopiesWait::Options options = options_.wait;
  options.rpc_timeout_us += peers_.LongestRoundTrip();
  Request& request = Add(std::make_unique<Request>(
                             CopiesWait(ring_, writes.Ranges(), terms, options, now.monotonic_us)),
                         {}, 0, now);
  const RequestId id = request.id;
  Pump(request, now);
  return id;
}

size_t Node::EndWait(RequestId id) {
  const Request* const request = Find(id);
  if (request == nullptr) return 0;
  const size_t replicas = std::get<CopiesWait>(request->quorum).replicas();
  by_id_.erase(id);
  return replicas;
}

void Node::PumpWait(Request& request, CopiesWait& wait, Time now) {
  if (wait.IsRoundDue(now.monotonic_us)) {
    for (const NodeId node : wait.BeginRound(Healthy(), now.monotonic_us)) {
      AskReceived question{
          .id = request.id, .writes = wait.WritesAt(node), .on_disk = wait.on_disk()};
      if (node == options_.self) {
        wait.Answered(node, AnswerTo(question), now.monotonic_us);
      } else if (!peers_.Send(node, question)) {
        wait.Lost(node, now.monotonic_us);
      }
    }
  }
  if (wait.IsOver() && !std::exchange(request.decided, true)) done_.push_back(request.id);
}

// What others have written counts as received once it is committed; what this node itself has
// written in this turn nobody can have heard of.
std::vector<Partition> Node::HeldOf(std::span<const WriteRange> writes) {
  std::vector<Partition> held;
  for (auto at = writes.begin(); at != writes.end();) {
    const Partition partition = at->partition;
    const ReceivedDots& received = store_.VnodeOf(partition).received;
    bool all = ring_.Owns(options_.self, partition) && store_.IsComplete(partition);
    for (; at != writes.end() && at->partition == partition; ++at) {
      all = all && received.HasAll(at->actor, at->first, at->last);
    }
    if (all) held.push_back(partition);
  }
  return held;
}

// An answer about the disk leaves after the turn's commit, or not at all.
std::vector<Partition> Node::AnswerTo(const AskReceived& question) {
  if (question.on_disk && !options_.has_disk) return {};
  if (question.on_disk) store_.SyncNextCommit();
  return HeldOf(question.writes);
}

void Node::On(NodeId from, const AskReceived& message, Time) {
  peers_.Send(from, ReceivedReply{.id = message.id, .held = AnswerTo(message)});
}

void Node::On(NodeId from, const ReceivedReply& message, Time now) {
  Request* const request = Find(message.id);
  auto* const wait = request == nullptr ? nullptr : std::get_if<CopiesWait>(&request->quorum);
  if (wait == nullptr) return resolver_.On(from, message);
  wait->Answered(from, message.held, now.monotonic_us);
  Pump(*request, now);
}

}  // namespace cartwheel::cluster
