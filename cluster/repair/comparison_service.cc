#include "cluster/repair/comparison_service.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {

namespace {

std::vector<uint64_t> BranchesUnlessSame(const MerkleTree& tree, uint32_t leaves, uint64_t root) {
  return tree.Root() == root ? std::vector<uint64_t>() : tree.Folded(leaves).Branches();
}

std::vector<uint64_t> LeavesOf(const MerkleTree& tree, const std::vector<uint32_t>& branches) {
  std::vector<uint64_t> digests;
  digests.reserve(branches.size() * kLeavesPerBranch);
  for (const uint32_t branch : branches) {
    const auto leaves = tree.LeavesOf(branch);
    digests.insert(digests.end(), leaves.begin(), leaves.end());
  }
  return digests;
}

}  // namespace

// ---- questions of another owner

Refusal ComparisonService::MayAnswer(NodeId from, Partition partition, uint64_t epoch,
                                     RequestId id) const {
  const Ring& ring = context_.ring;
  if (epoch != ring.EpochOf(partition)) return Refusal::kStale;
  if (!ring.Owns(context_.self, partition) || !ring.Keeps(from, partition))
    return Refusal::kWrongActor;
  if (IsOfRefill(id)) return Refusal::kNone;
  if (ring.IsMoving(partition) && !ring.IsSwitched(partition)) return Refusal::kStale;
  return context_.store.IsComplete(partition) ? Refusal::kNone : Refusal::kRebuilding;
}

ComparisonService::Opened* ComparisonService::Find(NodeId from, Partition partition, RequestId id) {
  const auto opened = opened_.find({partition, from});
  return opened != opened_.end() && opened->second.id == id ? &opened->second : nullptr;
}

// Answers which of the asker's root hashes differ from those here. A partition with an equal hash
// is also named if the asker has reported dots that this node lacks. The asker then begins a
// comparison of that partition, through which this node can count those dots as received.
void ComparisonService::On(NodeId from, const SameRoots& message, Time now) {
  OtherRoots reply{.id = message.id};
  for (const auto& [partition, epoch, root] : message.roots) {
    const bool refuses = MayAnswer(from, partition, epoch, RequestId{}) != Refusal::kNone;
    const MerkleTree* const tree =
        refuses ? nullptr : trees_.TreeOrBuild(partition, now.monotonic_us);
    if (!refuses && tree == nullptr) {
      reply.not_yet.push_back(partition);
    } else if (refuses || tree->Root() != root || schedule_.NewsOf({partition, from})) {
      reply.partitions.push_back(partition);
    }
  }
  context_.peers.Send(from, reply);
}

void ComparisonService::On(NodeId from, const AskTree& message, Time now) {
  const Partition partition = message.partition;
  const bool begins = message.branches.empty();
  TreeReply reply{.id = message.id,
                  .refusal = MayAnswer(from, partition, message.epoch, message.id)};
  const MerkleTree* const tree =
      reply.refusal == Refusal::kNone ? trees_.TreeOrBuild(partition, now.monotonic_us) : nullptr;
  if (reply.refusal == Refusal::kNone &&
      (tree == nullptr || (!begins && Find(from, partition, message.id) == nullptr)))
    reply.refusal = Refusal::kBusy;
  if (reply.refusal == Refusal::kNone) {
    if (begins) Begin(from, message, tree->Root() == message.root, now.monotonic_us);
    reply.actor = context_.store.vnodes().ActorOf(partition);
    reply.leaves = std::min(message.leaves, tree->leaves());
    reply.digests = begins ? BranchesUnlessSame(*tree, reply.leaves, message.root)
                           : LeavesOf(tree->Folded(reply.leaves), message.branches);
  }
  context_.Spend(reply.digests.size() * sizeof(uint64_t), now.monotonic_us);
  context_.peers.Send(from, reply);
}

// Opens the comparison at this node. If the root hashes are equal (`is_same`), nothing is opened:
// the comparison is over, and the dots that the asker has reported count as received here.
void ComparisonService::Begin(NodeId from, const AskTree& message, bool is_same, int64_t now_us) {
  const ComparedPair pair{message.partition, from};
  DotsToAdopt reported = context_.Watch(
      message.partition, IsOfRefill(message.id) ? std::nullopt : schedule_.NewsOf(pair));
  reported.KeepIfOf(message.actor);
  if (is_same) {
    context_.JoinReceived(message.partition, reported);
    return;
  }
  if (!opened_.contains(pair)) context_.Open(message.partition);
  const int64_t until_us = now_us + context_.options.open_for_us;
  opened_[pair] = {.id = message.id,
                   .until_us = until_us,
                   .epoch = message.epoch,
                   .peer_is_behind = context_.collector.IsBehindHorizon(message.partition, from),
                   .reported = std::move(reported)};
  context_.Wake(until_us);
}

void ComparisonService::On(NodeId from, const AskKeys& message, Time now) {
  if (message.numbers.empty()) return End(from, message);
  const Partition partition = message.partition;
  KeysReply reply{.id = message.id,
                  .refusal = MayAnswer(from, partition, message.epoch, message.id)};
  if (reply.refusal == Refusal::kNone) {
    PartitionReader& reader = context_.store.reader();
    const MerkleTree* const tree = reader.TreeOf(partition);
    const bool fits = Find(from, partition, message.id) != nullptr && tree != nullptr &&
                      message.leaves <= tree->leaves() && message.numbers.back() < message.leaves;
    auto keys = fits ? reader.ListLeaves(partition, message.leaves, message.numbers) : std::nullopt;
    keys ? void(reply.keys = *std::move(keys)) : void(reply.refusal = Refusal::kBusy);
  }
  context_.Spend(reply.keys.size() * kListedKeyBytes, now.monotonic_us);
  context_.peers.Send(from, reply);
}

void ComparisonService::On(NodeId from, const Swap& message, Time now) {
  const Partition partition = message.partition;
  Swapped reply{.id = message.id, .refusal = MayAnswer(from, partition, message.epoch, message.id)};
  Opened* const opened = Find(from, partition, message.id);
  const bool are_of_it = std::ranges::all_of(message.items, [&](const Fetched::Item& item) {
    return PartitionOfKey(item.ref.key) == partition;
  });
  if (reply.refusal == Refusal::kNone && (opened == nullptr || !are_of_it))
    reply.refusal = Refusal::kBusy;
  if (reply.refusal == Refusal::kNone) {
    const auto gone = IsOfRefill(message.id) || opened->peer_is_behind
                          ? std::optional(CopyMerger::Gone::kWasRemoved)
                          : std::nullopt;
    const auto joined = context_.Join(from, opened->reported, gone, message.items, now.unix_ms);
    reply.refusal = joined.refusal;
    opened->equal = opened->equal && joined.equal;
  }
  PartitionReader::Part part;
  if (reply.refusal == Refusal::kNone)
    part = context_.store.reader().ReadKeys(partition, message.wanted, kMostSwappedBytes);
  context_.Spend(part.records.size(), now.monotonic_us);
  context_.peers.Send(from, WithRecords<Swapped>{reply, {part.count, part.records}});
}

// ---- the end

void ComparisonService::End(NodeId from, const AskKeys& message) {
  const Partition partition = message.partition;
  const Opened* const opened = Find(from, partition, message.id);
  if (opened == nullptr) return;
  const bool joins = message.equal && opened->equal &&
                     MayAnswer(from, partition, message.epoch, message.id) == Refusal::kNone;
  if (joins) context_.JoinReceived(partition, opened->reported);
  opened_.erase({partition, from});
  context_.Close(partition);
}

void ComparisonService::CloseIf(auto is_over) {
  std::erase_if(opened_, [&](const auto& each) {
    if (!is_over(each.first, each.second)) return false;
    context_.Close(each.first.first);
    return true;
  });
}

void ComparisonService::OnTime(int64_t now_us) {
  CloseIf([now_us](const ComparedPair& /*pair*/, const Opened& opened) {
    return now_us >= opened.until_us;
  });
}

void ComparisonService::RingChanged() {
  CloseIf([this](const ComparedPair& pair, const Opened& opened) {
    return !context_.ring.Owns(context_.self, pair.first) ||
           opened.epoch != context_.ring.EpochOf(pair.first);
  });
}

void ComparisonService::PeerDown(NodeId peer) {
  CloseIf(
      [peer](const ComparedPair& pair, const Opened& /*opened*/) { return pair.second == peer; });
}

void ComparisonService::CloseAll() {
  CloseIf([](const ComparedPair& /*pair*/, const Opened& /*opened*/) { return true; });
}

int64_t ComparisonService::NextDeadline() const {
  int64_t next_us = INT64_MAX;
  for (const auto& [pair, opened] : opened_) next_us = std::min(next_us, opened.until_us);
  return next_us;
}

// ---- questions of any member

std::vector<RootsReply::OfPartition> ComparisonService::Roots(int64_t now_us) {
  std::vector<RootsReply::OfPartition> roots;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (!context_.ring.Owns(context_.self, partition) || !context_.store.IsComplete(partition))
      continue;
    if (const MerkleTree* const tree = trees_.TreeOrBuild(partition, now_us))
      roots.push_back({partition, context_.ring.EpochOf(partition), tree->Root()});
  }
  return roots;
}

ComparisonService::Told ComparisonService::Tell(const AskDigests& message, int64_t now_us) {
  const Partition partition = message.partition;
  if (!context_.ring.Owns(context_.self, partition) ||
      message.epoch != context_.ring.EpochOf(partition))
    return {.refusal = Refusal::kStale};
  if (!context_.store.IsComplete(partition)) return {.refusal = Refusal::kRebuilding};
  const MerkleTree* const tree = trees_.TreeOrBuild(partition, now_us);
  if (tree == nullptr) return {.refusal = Refusal::kBusy};
  Told told;
  if (message.numbers.empty()) {
    const MerkleTree folded = tree->Folded(std::min(message.leaves, tree->leaves()));
    for (LeafNumber i = 0; i < folded.leaves(); ++i) told.leaves.push_back(folded.leaf(i));
    return told;
  }
  const bool fits = message.leaves <= tree->leaves() && message.numbers.back() < message.leaves;
  auto keys = fits ? context_.store.reader().NameLeaves(partition, message.leaves, message.numbers)
                   : std::nullopt;
  if (!keys) return {.refusal = Refusal::kBusy};
  told.keys = *std::move(keys);
  return told;
}

}  // namespace cartwheel::cluster
