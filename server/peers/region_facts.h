// How this node stands with each other region, for INFO, the metrics and the console.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/peers/member.h"

namespace cartwheel::server {

struct RegionFacts {
  std::string name;
  uint64_t nodes = 0;
  uint64_t nodes_up = 0;
  double round_trip_s = 0;  // the longest to a node that is up
  // Of the writes that this node has coordinated, and that the region has not confirmed.
  double lag_s = 0;
  uint64_t lag_bytes = 0;
  uint64_t hints = 0;
};

// Returns nothing in a cluster of one region.
std::vector<RegionFacts> FactsOfOtherRegions(const Member& member, Now now);

}  // namespace cartwheel::server
