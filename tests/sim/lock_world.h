// A small world for deciders and lone reads (docs/internals/terms-and-leases.md). Clients at all
// nodes take locks, pop items, write and read. Meanwhile nodes are killed, paused, cut off and
// wiped, their clocks go wrong, and the partition moves. Many faults strike just when a copy is on
// its way.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunLockWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
