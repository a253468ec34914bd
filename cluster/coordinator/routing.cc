#include "cluster/coordinator/routing.h"

#include <algorithm>
#include <utility>

#include "cluster/base/slot.h"

namespace cartwheel::cluster {

// An owner that rebuilds does not know which writes it lacks, and may hold deleted values. Its
// decisions and overwrites would be wrong, so a complete owner coordinates instead, if there is
// one. Normally another owner counts as complete only once it has said so. But if this node holds
// records from before its rebuild, which may be outdated, the other owners count as complete until
// they say otherwise.
NodeId Routing::NearestOwnerOf(const KeyRef& ref, bool writes) const {
  const Partition partition = PartitionOfKey(ref.key);
  const auto owners = ring_.OwnersOf(partition);
  const auto can = [&](NodeId node) { return TakesCommands(node) && !(writes && IsFull(node)); };
  const auto is_complete = [&](NodeId node) {
    const OwnerWord* const word = parts_.collector.LastWordOf(partition, node);
    const bool complete = store_.records().HoldsEarlierRecords(partition)
                              ? parts_.copies.IsComplete(node, partition)
                              : word != nullptr && !word->rebuilding;
    return complete && node != self_ && can(node);
  };
  const bool owns = std::ranges::find(owners, self_) != owners.end();
  if (owns) {
    if (store_.IsComplete(partition) && can(self_)) return self_;
    auto complete = std::ranges::find_if(
        owners, [&](NodeId node) { return is_complete(node) && Serves(node); });
    if (complete == owners.end()) complete = std::ranges::find_if(owners, is_complete);
    if (complete != owners.end()) return *complete;
  }
  // From here on, owners with a full disk are avoided even for reads: such a node may not know the
  // latest owners yet.
  const auto is_fit = [this](NodeId node) { return Serves(node) && !IsFull(node); };
  if (owns && is_fit(self_)) return self_;
  TeamId in_order(owners.begin(), owners.end());
  if (!writes && owners.size() > 1) SortForReads(in_order);
  for (const NodeId node : in_order) {
    if (is_fit(node) && parts_.copies.IsComplete(node, partition)) return node;
  }
  const auto fit = std::ranges::find_if(owners, is_fit);
  if (fit != owners.end()) return *fit;
  const auto healthy = std::ranges::find_if(owners, [this](NodeId n) { return TakesCommands(n); });
  return owns || healthy == owners.end() ? self_ : *healthy;
}

// Each node has its own order of its peers, as in the rounds of a tournament. So most reads of a
// gateway go to a few peers, which also ask it in turn: questions and replies share their packets.
// Those of its own zone come first. With as many zones as copies, they have all keys.
void Routing::SortForReads(TeamId& owners) const {
  const std::span<const NodeId> all = ring_.near();
  const auto index_of = [all](NodeId node) {
    return std::ranges::lower_bound(all, node) - all.begin();
  };
  const NodeId first = all[(std::ssize(all) - index_of(self_)) % std::ssize(all)];
  std::ranges::sort(owners, {}, [this, first](NodeId node) {
    return std::pair(!ring_.IsInOwnZone(node),
                     static_cast<uint64_t>(node) - static_cast<uint64_t>(first));  // wraps around
  });
}

bool Routing::AreOfOneTeam(std::string_view key, std::string_view other) const {
  if (IsOneTeam() || SlotOf(key) == SlotOf(other)) return true;
  return parts_.joins_slots && HaveOneTeam(PartitionOfKey(key), PartitionOfKey(other));
}

bool Routing::HaveOneTeam(Partition one, Partition another) const {
  return ring_.teams().AreOfOne(one, another) &&
         (!ring_.has_regions() || ring_.home_region().teams.AreOfOne(one, another));
}

bool Routing::AreOfOneTeam(std::span<const std::string_view> keys) const {
  return std::ranges::all_of(keys,
                             [&](std::string_view key) { return AreOfOneTeam(keys[0], key); });
}

bool Routing::IsOneTeam() const {
  return parts_.joins_slots && ring_.teams().all().size() == 1 &&
         (!ring_.has_regions() || ring_.home_region().teams.all().size() <= 1);
}

std::vector<NodeId> Routing::OwnersInOrder(const KeyRef& ref) const {
  const TeamId& ranked = ring_.teams().Of(PartitionOfKey(ref.key)).ranked;
  std::vector<NodeId> in_order(ranked.begin(), ranked.end());
  const auto decider = std::ranges::find(in_order, CoordinatorOf(ref));
  if (decider != in_order.end()) std::rotate(in_order.begin(), decider, decider + 1);
  return in_order;
}

NodeId Routing::CoordinatorOf(const KeyRef& ref) const {
  return CoordinatorOf(ref, PartitionOfKey(ref.key));
}

NodeId Routing::TowardsHolderOf(const KeyRef& ref) const {
  const Partition partition = PartitionOfKey(ref.key);
  const NodeId coordinator = CoordinatorOf(ref, partition);
  if (!peers_.version().AllSpeak(kExactProtocol)) return coordinator;
  const Way way = parts_.ways.To(partition, /*now_us=*/0);
  const NodeId next = way.via == kNoNode ? coordinator : way.via;
  return !way.exists || way.lacks_room || peers_.health().IsDoubted(next) ? self_ : next;
}

NodeId Routing::TowardsHolderOf(const KeyRef& ref, const Levels& levels) const {
  const auto far = ring_.has_regions()
                       ? parts_.regions.FarCoordinatorOf(PartitionOfKey(ref.key), levels)
                       : std::nullopt;
  return far ? *far : TowardsHolderOf(ref);
}

NodeId Routing::ReaderOf(const KeyRef& ref) const {
  const NodeId nearest = NearestOwnerOf(ref);
  if (nearest == self_ || !peers_.version().AllSpeak(kExactProtocol)) return nearest;
  return MayServeExactRead(nearest, PartitionOfKey(ref.key)) ? nearest : TowardsHolderOf(ref);
}

bool Routing::MayServeExactRead(NodeId owner, Partition partition) const {
  return parts_.ways.To(partition, /*now_us=*/0) == Way() &&
         parts_.ways.IsDirectAt(owner, partition) && !peers_.health().IsDoubted(owner);
}

NodeId Routing::ReaderOfAll(std::span<const Partition> partitions) const {
  if (partitions.empty()) return kNoNode;
  const auto owners = ring_.OwnersOf(partitions[0]);
  TeamId in_order(owners.begin(), owners.end());
  SortForReads(in_order);
  for (const NodeId node : in_order) {
    const auto owns = [&](Partition partition) { return ring_.Owns(node, partition); };
    const auto may_serve = [&](Partition partition) {
      return parts_.copies.IsComplete(node, partition) && MayServeExactRead(node, partition);
    };
    if (node != self_ && std::ranges::all_of(partitions, owns) && Serves(node) && !IsFull(node) &&
        std::ranges::all_of(partitions, may_serve))
      return node;
  }
  return kNoNode;
}

NodeId Routing::CoordinatorOf(const KeyRef& ref, Partition partition) const {
  const NodeId chosen = parts_.choice.Of(ring_.teams().Of(partition));
  if (chosen == kNoNode) return NearestOwnerOf(ref, true);
  const auto is_complete = [&](NodeId node) {
    return (node == chosen || TakesCommands(node)) && parts_.copies.IsComplete(node, partition);
  };
  const bool is_best =
      is_complete(chosen) || std::ranges::none_of(ring_.OwnersOf(partition), is_complete);
  const bool may_be_old = chosen == self_ && !store_.IsComplete(partition) &&
                          store_.records().HoldsEarlierRecords(partition);
  return is_best && !may_be_old ? chosen : NearestOwnerOf(ref, true);
}

NodeId Routing::CoordinatorOf(const KeyRef& ref, const Levels& levels) const {
  const auto far = ring_.has_regions()
                       ? parts_.regions.FarCoordinatorOf(PartitionOfKey(ref.key), levels)
                       : std::nullopt;
  return far ? *far : CoordinatorOf(ref);
}

size_t Routing::CountCoordinated() const {
  size_t count = 0;
  for (const Team& team : ring_.teams().all()) {
    if (parts_.choice.Of(team) != self_) continue;
    for (const Partition partition : ListOf(team.partitions))
      count += store_.Owns(partition) ? 1 : 0;
  }
  return count;
}

std::vector<NodeId> Routing::Healthy() const {
  std::vector<NodeId> healthy;
  for (const Member& member : ring_.members()) {
    if (IsHealthy(member.node)) healthy.push_back(member.node);
  }
  return healthy;
}

}  // namespace cartwheel::cluster
