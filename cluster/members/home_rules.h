// The rules that regions set for changes of a topology (docs/regions.md). Each WhyNot function
// returns the reason against its change, as text for an operator, or an empty string if the change
// is allowed.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// Refuses new nodes if the cluster would get more than kMaxRegions regions. `newcomers` holds the
// region of each node that wants to join.
std::string WhyNotRegions(const Topology& topology, std::span<const std::string_view> newcomers);
std::string WhyNotLeaveHome(const Topology& topology, const TopologyMember& member);
std::string WhyNotMoveHome(const Topology& topology, std::string_view region, bool is_forced,
                           const std::function<bool(NodeId)>& answers);

// Returns the topology with `region` as its home. Unless `is_forced`, the new home decides only
// when it has the decisions of the former home (decision/hand_over.h).
Topology WithHome(Topology topology, std::string_view region, bool is_forced);

}  // namespace cartwheel::cluster
