#include "cluster/coordinator/listings.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "cluster/base/slot.h"

namespace cartwheel::cluster {
namespace {

constexpr uint64_t kMostKeys = 65'536;  // of a page

// A stand-in and a former owner count such records too.
bool HasRecordsOfOthers(Replica& store) {
  if (store.records().bytes_for_others() == 0) return false;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (store.Owns(partition)) continue;
    const auto found = store.reader().NextWithRecords(partition);
    if (!found) return false;
    if (!store.Owns(*found)) return true;
    partition = *found;
  }
  return false;
}

}  // namespace

bool ListsOnlyChosenKeys(Replica& store, Database database) {
  return store.open_keys().empty() && !store.pages().has_sweeps() &&
         !store.block_records().flushing()[database];
}

RequestId Listings::Begin(Database database, ScanPlace from, ScanPlace until, size_t count,
                          const Levels& levels, ListedBy by, Time now) {
  const RequestId id = context_.numbers.Take();
  count = std::min(count, kMostKeys);
  if (by != ListedBy::kAllMembers)
    until = std::min(until, ProbableEndOfPage(database, from, count));
  ListKeys question{.database = database, .from = from, .until = until};
  const NodeId only = by == ListedBy::kOneOwner ? OneOwnerOf(question) : kNoNode;
  const std::vector<NodeId> listers = only == kNoNode ? Listers(question, by) : std::vector{only};
  question.count =
      ShareOfPage(context_.ring, std::max(listers.size(), context_.ring.copies()), count);
  ListQuorum quorum(context_.ring, listers, levels, from, until, options_, now.monotonic_us);
  Request& request = table_.Add(id, std::make_unique<Request>(std::move(quorum), question, by));
  request.epoch = EpochOf(question);
  request.only_lister = only;
  Ask(request, listers, now);
  Pump(request);
  return id;
}

std::optional<ListDone> Listings::TakeDone() {
  if (const Request* const last = table_.TakeLastReported()) table_.Erase(last->id);
  const Request* const request = table_.TakeDone();
  if (request == nullptr) return std::nullopt;
  return ListDone{request->id, request->failed ? kNothingRead : *request->quorum.outcome(),
                  &request->quorum};
}

// Returns the end of the partitions that should hold twice `count` keys, judging by how many keys
// this node has. A wrong guess only costs time.
ScanPlace Listings::ProbableEndOfPage(Database database, ScanPlace from, size_t count) const {
  constexpr ScanPlace kPlacesOfPartition = kEndPlace / kPartitions;
  const uint64_t own_keys = context_.store.counts(database).keys;
  if (own_keys == 0) return kEndPlace;
  const uint64_t own_partitions =
      kPartitions * context_.ring.copies() / context_.ring.near().size();
  const uint64_t further = std::min<uint64_t>(2 * count * own_partitions / own_keys, kPartitions);
  return (from / kPlacesOfPartition + 1 + further) * kPlacesOfPartition;
}

std::vector<NodeId> Listings::Listers(const ListKeys& question, ListedBy by) const {
  const auto partitions = PartitionsBetween(question.from, question.until);
  std::vector<NodeId> listers = routing_.Healthy();
  std::erase_if(listers, [&](NodeId node) {
    const auto owns = [&](Partition each) { return context_.ring.Owns(node, each); };
    return !context_.ring.IsNear(node) ||
           (by != ListedBy::kAllMembers && std::ranges::none_of(partitions, owns));
  });
  return listers;
}

// Returns an owner of the question's whole range, this node before others, or kNoNode.
NodeId Listings::OneOwnerOf(const ListKeys& question) const {
  const auto partitions =
      PartitionsBetween(question.from, question.until) | std::ranges::to<std::vector>();
  const auto is_own = [this](Partition each) { return context_.ring.Owns(context_.self, each); };
  return std::ranges::all_of(partitions, is_own) ? context_.self : routing_.ReaderOfAll(partitions);
}

// Returns the largest epoch among the partitions that the question covers.
uint64_t Listings::EpochOf(const ListKeys& question) const {
  uint64_t epoch = 0;
  for (const Partition at : PartitionsBetween(question.from, question.until))
    epoch = std::max(epoch, context_.ring.EpochOf(at));
  return epoch;
}

void Listings::Ask(Request& request, std::span<const NodeId> listers, Time now) {
  request.question.id = request.wire_id();
  request.question.epoch = request.epoch;
  for (const NodeId node : listers) {
    if (node == context_.self) {
      if (context_.turn.has_staged()) listed_in_turn_.push_back(request.id);
      Take(request, node, Answer(request.question, now), now);
    } else if (!context_.peers.Send(node, request.question)) {
      request.only_lister == node ? AskAll(request, now)
                                  : request.quorum.Lost(node, now.monotonic_us);
    }
  }
}

void Listings::Take(Request& request, NodeId from, ListQuorum::Answer answer, Time now) {
  if (request.only_lister != from)
    return request.quorum.Answered(from, std::move(answer), now.monotonic_us);
  if (!answer.has_leases) return AskAll(request, now);
  request.only_lister = kNoNode;
  request.quorum.AnsweredForAll(std::move(answer.page));
}

// Forgets the answers so far.
void Listings::AskAll(Request& request, Time now) {
  request.only_lister = kNoNode;
  request.BeginAttempt(EpochOf(request.question));
  const std::vector<NodeId> listers = Listers(request.question, request.by);
  request.quorum.Restart(listers);
  Ask(request, listers, now);
}

ListQuorum::Answer Listings::Answer(const ListKeys& asked, Time now) const {
  Replica& store = context_.store;
  ListQuorum::Answer answer;
  answer.page = store.List(asked.database, asked.from, asked.until,
                           std::min(asked.count, kMostKeys), now.unix_ms);
  answer.database_keys = store.counts(asked.database).keys;
  answer.is_flushing = store.block_records().flushing()[asked.database];
  // A `count` of 0 asks only for the number of keys, as DBSIZE does. Expired keys are left out of
  // that number: they stay stored for about a second, and FLUSHDB does not delete them.
  if (asked.count == 0) {
    answer.database_keys -= store.reaper().CountExpired(asked.database, now.unix_ms);
    answer.has_leases = context_.peers.version().AllSpeak(kExactProtocol) &&
                        leases_.HasAll(now.monotonic_us) &&
                        (answer.database_keys == 0 || !HasRecordsOfOthers(store));
  } else {
    answer.has_leases = context_.peers.version().AllSpeak(kExactProtocol) &&
                        leases_.CoversAll(asked.from, answer.page.next, now.monotonic_us) &&
                        ListsOnlyChosenKeys(store, asked.database);
  }
  for (const Partition at : PartitionsBetween(asked.from, answer.page.next)) {
    const bool rebuilds = context_.ring.Owns(context_.self, at) && !store.IsComplete(at);
    answer.complete = answer.complete && !rebuilds;
  }
  return answer;
}

void Listings::Pump(Request& request) {
  request.quorum.IsOver() ? table_.NoteDone(request) : table_.Schedule(request);
}

// Answers another node's request for a list of keys. Unlike a read, a request with an outdated
// epoch is not refused. The answer carries this node's epoch, from which the sender sees that it is
// behind.
void Listings::On(NodeId from, const ListKeys& message, Time now) {
  const uint64_t own = EpochOf(message);
  if (epochs_.Admit(from, message, own, now) == EpochGate::Verdict::kParked) return;
  const ListQuorum::Answer answer = Answer(message, now);
  const auto& keys = answer.page.keys;
  context_.peers.Send(from, KeyList{.id = message.id,
                                    .epoch = own,
                                    .complete = answer.complete,
                                    .database_keys = answer.database_keys,
                                    .next = answer.page.next,
                                    .keys = {keys.begin(), keys.end()},
                                    .is_flushing = answer.is_flushing,
                                    .has_leases = answer.has_leases});
}

void Listings::On(NodeId from, const KeyList& message, Time now) {
  Request* const request = table_.FindByWire(message.id);
  if (request == nullptr) return;
  if (message.epoch > request->epoch) return epochs_.NoteAhead(from);
  Take(*request, from,
       {.page = {.next = message.next, .keys = {message.keys.begin(), message.keys.end()}},
        .complete = message.complete,
        .database_keys = message.database_keys,
        .is_flushing = message.is_flushing,
        .has_leases = message.has_leases},
       now);
  Pump(*request);
}

void Listings::PeerDown(NodeId peer, Time now) {
  table_.ForEach([&](Request& request) {
    request.only_lister == peer ? AskAll(request, now)
                                : request.quorum.Lost(peer, now.monotonic_us);
    Pump(request);
  });
}

void Listings::RingChanged(Time now) {
  table_.ForEach([&](Request& request) {
    if (!context_.status.in_cluster || EpochOf(request.question) != request.epoch)
      Restart(request, now);
  });
}

void Listings::Restart(Request& request, Time now) {
  if (request.IsOver()) return;
  if (!context_.status.in_cluster) {
    request.failed = true;
    request.only_lister = kNoNode;
    return table_.NoteDone(request);
  }
  ++context_.statistics.restarted;
  AskAll(request, now);
  Pump(request);
}

void Listings::OnTime(Time now) {
  while (Request* const request = table_.TakeDue(now.monotonic_us)) {
    if (request->only_lister != kNoNode) AskAll(*request, now);
    request->quorum.OnTime(now.monotonic_us);
    Pump(*request);
  }
}

// If the commit has failed, this node's own answers of the turn may show changes that are lost.
// Such a listing begins again, or fails if it has an outcome already. A listing that has been
// reported to the caller is left alone.
void Listings::Committed(bool committed, Time now) {
  table_.DropNeedlessDeadlines();
  for (const RequestId id : std::exchange(listed_in_turn_, {})) {
    Request* const request = committed ? nullptr : table_.Find(id);
    if (request == nullptr || request->stage == RequestHead::Stage::kReported) continue;
    request->quorum.IsOver() ? void(request->failed = true) : Restart(*request, now);
  }
}

}  // namespace cartwheel::cluster
