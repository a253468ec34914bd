// No partition is to have fewer copies than N while there are members that could hold one more. If
// fewer than N members have a weight, a member whose share is only planned gets that share at once.
// Only changes that merely rebalance wait for the operator.
//
// This holds in each region that has owners. A new region waits for the operator, since it is going
// to get a copy of everything.
#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// How many owners more there have to be for N copies of each partition.
size_t MissingOwners(const Topology& topology);

// Returns `before` with the planned weight given to members that have no weight yet, to as many as
// owners are missing. Members that are `away` could take nothing, and are skipped.
Topology WithEnoughOwners(const Topology& before, const std::set<NodeId>& away, Placing placing);

// For each partition: whether it has fewer owners than it could have. Gone owners do not count.
std::vector<bool> PartitionsBelowN(const Topology& topology);

}  // namespace cartwheel::cluster
