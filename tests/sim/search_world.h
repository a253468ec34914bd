// Writes and searches at every node, while nodes are cut off, paused, killed or have full disks,
// and while partitions move, keys get other tags, and the index is built anew. Each answer is
// compared with what the documents may have been (search_history.h).
//
// The seed chooses how long a search takes, whether there are leases, and whether there is a second
// region. docs/internals/search-design.md has the properties F1 to F9.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunSearchWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
