// A small world in which nearly all commands on collections are concurrent: three owners and a node
// that stands in, each a real store under a real Executor. Copies come late, twice or never; owners
// compare, tell what they have received, and forget.
//
// After each step a replica has to show exactly what the oracle says (item_oracle.h). That checks
// R8, R10, R12, P31, P32, P34 and P36 of docs/internals/versions.md. Lost disks, moves and clients
// that wait are in the large world (world.h).
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

// Of the options only the seed and the number of operations count.
WorldResult RunItemWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
