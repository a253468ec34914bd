#include "cluster/members/replica_completeness.h"

#include <optional>
#include <utility>
#include <vector>

namespace cartwheel::cluster {

std::optional<RebuildingReplicas> ReplicaCompleteness::SetOwn(std::vector<Partition> rebuilding,
                                                              int64_t now_us) {
  constexpr int64_t kLookEveryUs = 1'000'000;
  next_us_ = now_us + kLookEveryUs;
  if (rebuilding == own_) return std::nullopt;
  own_ = std::move(rebuilding);
  RebuildingReplicas news{.partitions = own_};
  On(self_, news);
  return news;
}

std::optional<RebuildingReplicas> ReplicaCompleteness::ForNewLink() const {
  if (own_.empty()) return std::nullopt;
  return RebuildingReplicas{.partitions = own_};
}

void ReplicaCompleteness::On(NodeId from, const RebuildingReplicas& message) {
  ++changes_;
  rebuilding_.erase(from);
  for (const Partition partition : message.partitions) rebuilding_[from].set(partition);
}

bool ReplicaCompleteness::IsComplete(NodeId node, Partition partition) const {
  const auto its = rebuilding_.find(node);
  return its == rebuilding_.end() || !its->second[partition];
}

bool ReplicaCompleteness::IsCompleteIn(NodeId node, const PartitionSet& partitions) const {
  const auto its = rebuilding_.find(node);
  return its == rebuilding_.end() || (its->second & partitions).none();
}

}  // namespace cartwheel::cluster
