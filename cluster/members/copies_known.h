// How many copies each partition has, as this node knows: a copy counts that is complete, at an
// owner that answers. Members tell each other which of their replicas are not complete.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

struct CopiesCount {
  size_t least = 0;          // complete copies of any partition
  size_t without_owner = 0;  // partitions with no complete copy at an owner that answers
  bool can_serve = false;    // R and W of nodes answer, and an owner of each partition does

  bool operator==(const CopiesCount&) const = default;
};

class CopiesKnown {
 public:
  explicit CopiesKnown(NodeId self) : self_(self) {}

  // It is time to look at this node's own replicas.
  bool IsDue(int64_t now_us) const { return now_us >= next_us_; }
  // Those that are not complete, ascending. Returns what members are to be told, or nullopt if they
  // know it.
  std::optional<RebuildingReplicas> SetOwn(std::vector<Partition> rebuilding, int64_t now_us);
  // What a member is told when its link is up; nullopt: nothing.
  std::optional<RebuildingReplicas> ForNewLink() const;
  void On(NodeId from, const RebuildingReplicas& message);
  // What a member said before its restart holds no more; it tells anew.
  void PeerUp(NodeId peer) { rebuilding_.erase(peer); }

  // `answers`: the node does; `levels`: what clients ask for.
  CopiesCount Count(const Ring& ring, const std::function<bool(NodeId)>& answers,
                    const Levels& levels) const;
  // As the node last told.
  bool IsComplete(NodeId node, Partition partition) const;
  bool IsCompleteIn(NodeId node, const PartitionSet& partitions) const;

 private:
  const NodeId self_;
  std::vector<Partition> own_;                 // ascending
  std::map<NodeId, PartitionSet> rebuilding_;  // of this node too; none is empty
  int64_t next_us_ = 0;
};

}  // namespace cartwheel::cluster
