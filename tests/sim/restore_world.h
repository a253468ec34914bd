// A restore under faults. The seed chooses the node that runs it, one of its steps, and what
// happens then: a node is killed, paused or cut off, one disk or all are full, or the restore is
// cancelled. It also chooses whether a node is absent throughout, and whether there is a second
// region.
//
// B1  The keys are all old or all restored: in each read, and at every node afterwards.
// B2  The reply says which, unless it is UNCERTAIN. A restore that was cancelled never switches.
// B3  A restore goes on after the loss of its node.
// B4  No job, parcel or intent stays.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunRestoreWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
