#include "server/peers/region_facts.h"

#include <algorithm>

#include "server/peers/node_driver.h"

namespace cartwheel::server {

std::vector<RegionFacts> FactsOfOtherRegions(const Member& member, Now now) {
  if (!member.has_peers()) return {};
  cluster::Node& node = member.node();
  std::vector<RegionFacts> all;
  for (const cluster::Ring::Region& region : node.ring().regions()) {
    if (&region == &node.ring().own_region()) continue;
    const auto lag = node.regions().stream().LagOf(region, member.node_driver().TimeOf(now));
    RegionFacts facts{.name = region.name,
                      .nodes = region.members.size(),
                      .lag_s = static_cast<double>(lag.ms) / 1e3,
                      .lag_bytes = lag.bytes,
                      .hints = lag.hints};
    for (const cluster::NodeId peer : region.members) {
      if (!node.peers().IsHealthy(peer)) continue;
      ++facts.nodes_up;
      facts.round_trip_s = std::max(
          facts.round_trip_s, static_cast<double>(node.peers().latency().RoundTripTo(peer)) / 1e6);
    }
    all.push_back(std::move(facts));
  }
  return all;
}

}  // namespace cartwheel::server
