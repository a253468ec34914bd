// Two or three regions with a client at every node (docs/internals/regions.md: G1 to G7). The
// clients write the same keys of all types and take the same locks. Meanwhile regions are cut
// apart, added and destroyed, nodes fail, and the home moves.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunRegionWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
