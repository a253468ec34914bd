// Tracks which copies of each partition are complete, as far as this node knows. Members tell each
// other which of their replicas are not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class ReplicaCompleteness {
 public:
  explicit ReplicaCompleteness(NodeId self) : self_(self) {}

  // Whether it is time to call SetOwn again, which is once a second.
  bool IsDue(int64_t now_us) const { return now_us >= next_us_; }
  // Sets the list of this node's partitions that are not complete, in ascending order. Returns the
  // message to send to all members, or nullopt if the list has not changed.
  std::optional<RebuildingReplicas> SetOwn(std::vector<Partition> rebuilding, int64_t now_us);
  // Returns the message for a newly linked member, or nullopt if all replicas here are complete.
  std::optional<RebuildingReplicas> ForNewLink() const;
  void On(NodeId from, const RebuildingReplicas& message);
  // Forgets the peer's last message, since the peer may have restarted. The peer sends a new
  // message over the new link if any of its replicas is not complete.
  void PeerUp(NodeId peer) { changes_ += rebuilding_.erase(peer); }

  // Whether the node's replica is complete in the partition, or in all of `partitions`, according
  // to the node's last message. A node that has sent no message counts as complete.
  bool IsComplete(NodeId node, Partition partition) const;
  bool IsCompleteIn(NodeId node, const PartitionSet& partitions) const;
  // Grows whenever these two may give another result.
  uint64_t changes() const { return changes_; }

 private:
  const NodeId self_;
  std::vector<Partition> own_;  // this node's incomplete partitions, ascending
  // The incomplete partitions of each node that has any, this node included.
  std::map<NodeId, PartitionSet> rebuilding_;
  int64_t next_us_ = 0;
  uint64_t changes_ = 0;
};

}  // namespace cartwheel::cluster
