// Chooses the node of another region that this node talks to about a partition.
#pragma once

#include <cstddef>

#include "cluster/members/coordinator_choice.h"
#include "cluster/members/peers.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

class RegionContactChoice {
 public:
  // All arguments outlive this object.
  RegionContactChoice(const Ring& ring, const Peers& peers, const CoordinatorChoice& choice)
      : ring_(ring), peers_(peers), choice_(choice) {}

  // Returns the owner that the nodes of `region` choose as the coordinator of the partition's
  // decisions (Routing::CoordinatorOf), or kNoNode if no owner in `region` can be reached.
  NodeId DeciderIn(const Ring::Region& region, Partition partition) const;
  // Returns the owner in `region` that gets this node's copies or hints for that region. Returns
  // kNoNode if the region keeps nothing of the partition, or if this node's own quorums already
  // include an owner of that region.
  NodeId ReceiverIn(const Ring::Region& region, Partition partition) const;

  // `keeping` counts the regions that keep a partition, and `reached` those of them that this node
  // reaches now. Both include this node's own region.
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
