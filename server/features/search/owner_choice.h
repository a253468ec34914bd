// Gives each partition of a search to one owner in this region, and to as few owners as it can.
#pragma once

#include <map>

#include "cluster/coordinator/node.h"

namespace cartwheel::server {

using PartitionsByNode = std::map<cluster::NodeId, cluster::PartitionSet>;

// This node comes first, then the nodes of its zone, and among those the one that owns the most of
// the rest. It leaves a partition out if each owner is silent, or has `refused` it.
PartitionsByNode ChooseOwners(cluster::Node& node, cluster::PartitionSet wanted,
                              const PartitionsByNode& refused, bool is_exact);

}  // namespace cartwheel::server
