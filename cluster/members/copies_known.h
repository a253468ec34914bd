// How many copies each partition has, as this node knows: a copy counts if it is complete and its
// owner answers. Members tell each other which of their replicas are not complete.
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
  size_t least = 0;          // the fewest complete copies that a partition has
  size_t without_owner = 0;  // partitions with no complete copy at an owner that answers
  bool can_serve = false;    // enough nodes for R and W answer, and an owner of each partition

  bool operator==(const CopiesCount&) const = default;
};

class CopiesKnown {
 public:
  explicit CopiesKnown(NodeId self) : self_(self) {}

  // It is time to look at this node's own replicas.
  bool IsDue(int64_t now_us) const { return now_us >= next_us_; }
  // `rebuilding`: this node's partitions that are not complete, ascending. Returns the message for
  // the members, or nullopt if the list has not changed.
  std::optional<RebuildingReplicas> SetOwn(std::vector<Partition> rebuilding, int64_t now_us);
  // Returns the message for a newly linked member, or nullopt if all replicas here are complete.
  std::optional<RebuildingReplicas> ForNewLink() const;
  void On(NodeId from, const RebuildingReplicas& message);
  // What a member said before its restart holds no more; it tells anew.
  void PeerUp(NodeId peer) { rebuilding_.erase(peer); }

  // `answers` says whether a node answers. `levels` has the R and W that clients ask for.
  CopiesCount Count(const Ring& ring, const std::function<bool(NodeId)>& answers,
                    const Levels& levels) const;
  // Both go by the node's last message. A node that has sent none counts as complete.
  bool IsComplete(NodeId node, Partition partition) const;
  bool IsCompleteIn(NodeId node, const PartitionSet& partitions) const;

 private:
  const NodeId self_;
  std::vector<Partition> own_;                 // this node's incomplete partitions, ascending
  std::map<NodeId, PartitionSet> rebuilding_;  // includes this node; no set is empty
  int64_t next_us_ = 0;
};

}  // namespace cartwheel::cluster
