// Which node of another region this node talks to about a partition.
#pragma once

#include <cstddef>

#include "cluster/members/coordinator_choice.h"
#include "cluster/members/peers.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

class OtherRegions {
 public:
  // All outlive it.
  OtherRegions(const Ring& ring, const Peers& peers, const CoordinatorChoice& choice)
      : ring_(ring), peers_(peers), choice_(choice) {}

  // Returns the owner that the nodes of that region choose for decisions, as Routing::CoordinatorOf
  // does, or kNoNode if none of its owners can be reached.
  NodeId DeciderIn(const Ring::Region& region, Partition partition) const;
  // Returns the owner that gets this node's copies or hints for the region. It is kNoNode if the
  // region keeps nothing of the partition, or if this node's quorums reach its owners anyway.
  NodeId ReceiverIn(const Ring::Region& region, Partition partition) const;

  // The regions that keep a partition, this node's included, and those of them that it reaches.
  struct Count {
    size_t keeping = 1;
    size_t reached = 1;
  };
  Count CountOf(Partition partition) const;

 private:
  const Ring& ring_;
  const Peers& peers_;
  const CoordinatorChoice& choice_;
};

}  // namespace cartwheel::cluster
