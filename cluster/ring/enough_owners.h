// No partition is to have fewer copies than N while there are members that could hold one more: a
// member that waits for its share gets it at once where too few own something. What an operator
// decides about is mere rebalancing.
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

// The same topology, but so many of the members that only have a plan own their share as owners are
// missing. Members that are `away` could take nothing, and are passed over.
Topology WithEnoughOwners(const Topology& before, const std::set<NodeId>& away, Placing placing);

// By partition: whether it has fewer owners than it could have, those not counted that are gone.
std::vector<bool> PartitionsBelowN(const Topology& topology);

}  // namespace cartwheel::cluster
