// Keeps N copies of each partition as long as there are enough members for that. If fewer than N
// members have a weight, a member whose weight is only planned gets that weight at once. Only
// changes that merely rebalance the data wait for the operator.
//
// This rule holds in each region that has owners. A new region always waits for the operator, since
// it is going to get a copy of all data.
#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// Returns how many more members need a weight so that each partition can have N copies, summed over
// the regions.
size_t MissingOwners(const Topology& topology);

// Returns `before`, in which members that have no weight yet have got their planned weight, but
// only as many members as owners are missing. Members in `away` are skipped, since they could not
// receive data.
Topology WithEnoughOwners(const Topology& before, const std::set<NodeId>& away, Placing placing);

// Returns for each partition whether it has fewer owners in some region than it could have there.
// Owners that are gone (declared dead) do not count.
std::vector<bool> PartitionsBelowN(const Topology& topology);

}  // namespace cartwheel::cluster
