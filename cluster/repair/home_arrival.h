// Which partitions have all that another region had, as far as its owners have told.
//
// While the home moves to this node's region, no node decides for the cluster. The move has given
// each partition a new epoch. An owner in the former home tells what it has received only after it
// has stopped deciding, so what it tells under that epoch includes all of its decisions.
#pragma once

#include <vector>

#include "cluster/repair/tombstone_collector.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

class HomeArrival {
 public:
  // All outlive it.
  HomeArrival(Replica& store, const Ring& ring, const TombstoneCollector& collector)
      : store_(store), ring_(ring), collector_(collector) {}

  void RingChanged(const PartitionSet& changed) { arrived_ &= ~changed; }
  // Returns the partitions of this node that have all decisions of the former home, ascending.
  std::vector<Partition> Arrived();
  // Whether this replica has all that the owners in the region have last told of.
  bool HasAllOf(const Ring::Region& region, Partition partition) const;

 private:
  Replica& store_;
  const Ring& ring_;
  const TombstoneCollector& collector_;
  PartitionSet arrived_;  // later words name plain writes that are still on their way
};

}  // namespace cartwheel::cluster
