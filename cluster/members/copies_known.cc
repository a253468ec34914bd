#include "cluster/members/copies_known.h"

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

}  // namespace cartwheel::cluster
