// Finds the *sources* of each partition of a moment: the owners that have all of its writes.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "server/features/moment/moment_messages.h"

namespace cartwheel::server {

struct MomentSource {
  cluster::PartitionSet whole;
  cluster::PartitionSet changes;  // of these, the partitions whose changes since the base it knows
};
using MomentSources = std::map<cluster::NodeId, MomentSource>;
using FrozenByNode = std::map<cluster::NodeId, std::vector<FrozenPartition>>;

// Fails unless each partition has a source, and `least_owners` owners that have answered.
std::expected<MomentSources, std::string> FindSources(const FrozenByNode& frozen,
                                                      size_t least_owners);

}  // namespace cartwheel::server
