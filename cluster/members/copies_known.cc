#include "cluster/members/copies_known.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace cartwheel::cluster {

std::optional<RebuildingReplicas> CopiesKnown::SetOwn(std::vector<Partition> rebuilding,
                                                      int64_t now_us) {
  constexpr int64_t kLookEveryUs = 1'000'000;
  next_us_ = now_us + kLookEveryUs;
  if (rebuilding == own_) return std::nullopt;
  own_ = std::move(rebuilding);
  RebuildingReplicas news{.partitions = own_};
  On(self_, news);
  return news;
}

std::optional<RebuildingReplicas> CopiesKnown::ForNewLink() const {
  if (own_.empty()) return std::nullopt;
  return RebuildingReplicas{.partitions = own_};
}

void CopiesKnown::On(NodeId from, const RebuildingReplicas& message) {
  ++changes_;
  rebuilding_.erase(from);
  for (const Partition partition : message.partitions) rebuilding_[from].set(partition);
}

bool CopiesKnown::IsComplete(NodeId node, Partition partition) const {
  const auto its = rebuilding_.find(node);
  return its == rebuilding_.end() || !its->second[partition];
}

bool CopiesKnown::IsCompleteIn(NodeId node, const PartitionSet& partitions) const {
  const auto its = rebuilding_.find(node);
  return its == rebuilding_.end() || (its->second & partitions).none();
}

CopiesCount CopiesKnown::Count(const Ring& ring, const std::function<bool(NodeId)>& answers,
                               const Levels& levels) const {
  std::map<NodeId, bool> answering;
  for (const NodeId node : ring.near()) answering[node] = answers(node);
  const auto nodes = static_cast<size_t>(
      std::ranges::count_if(answering, [](const auto& each) { return each.second; }));
  std::vector<NodeId> well;
  for (const auto& [node, is_answering] : answering) {
    if (is_answering && IsCompleteIn(node, PartitionSet().set())) well.push_back(node);
  }
  const auto is_well = [&well](NodeId node) { return std::ranges::find(well, node) != well.end(); };
  std::optional<size_t> owners_of_well;  // of the last partition whose owners were all well
  CopiesCount count{.least = SIZE_MAX, .can_serve = true};
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    const auto owners = ring.OwnersOf(partition);
    if (std::ranges::all_of(owners, is_well) && !owners.empty() &&
        std::exchange(owners_of_well, owners.size()) == owners.size())
      continue;
    size_t alive = 0;
    size_t complete = 0;
    for (const NodeId owner : owners) {
      if (!answering[owner]) continue;
      ++alive;
      complete += IsComplete(owner, partition) ? 1 : 0;
    }
    const Levels needed = levels.Over(owners.size());
    // Stand-ins count for R and W, but lack the owners' data. So one owner has to answer.
    const bool served = alive > 0 && std::cmp_greater_equal(nodes, std::max(needed.r, needed.w));
    count.can_serve = count.can_serve && served;
    count.least = std::min(count.least, complete);
    count.without_owner += complete == 0 ? 1 : 0;
  }
  return count;
}

}  // namespace cartwheel::cluster
