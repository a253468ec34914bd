// Which changes of a topology its regions allow (docs/regions.md). Each WhyNot returns the reason
// for an operator, or nothing.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// `newcomers` are the regions of all nodes that want to join.
std::string WhyNotRegions(const Topology& topology, std::span<const std::string_view> newcomers);
std::string WhyNotLeaveHome(const Topology& topology, const TopologyMember& member);
std::string WhyNotMoveHome(const Topology& topology, std::string_view region, bool is_forced,
                           const std::function<bool(NodeId)>& answers);

// Unless it is forced, the new home waits for the decisions of the former one (home_arrival.h).
Topology WithHome(Topology topology, std::string_view region, bool is_forced);

}  // namespace cartwheel::cluster
