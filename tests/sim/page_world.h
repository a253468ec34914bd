// A small world of large collections: three owners and a node that stands in, each a real store
// under a real Executor, with pages of a few items. Copies and deltas come late, twice or as hints.
// Owners catch up, fetch, compare, sweep, forget and start again, all in parts.
//
// The oracle knows what each write has added and removed. That checks R7 to R11, R13 and P31 to P38
// of docs/internals/versions.md. Lost disks and changing owners are in the large world (world.h).
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

// Of the options only the seed and the number of operations count.
WorldResult RunPageWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
