// Plain reads and writes of one team's keys, by a client at every node. The faults always leave a
// majority of the owners: short cuts, single links, and a minority that is killed, stopped, paused
// or cut off for long. No client sends a command at a node that has lacked that majority for half
// a second. So every command has to be exact, and none is excused.
//
// The seed chooses one to five copies, and whether absent owners are given up. With `moves`, the
// owners change meanwhile.
//
// E1  Exact commands are linearizable.
// E2  No acknowledged write is lost.
// E4  A fault pauses a gateway with a majority for less than 500 ms. The check allows 50 to
//     200 ms more, for the time that a client thinks between its calls.
// E5  A key expires when its last expiry says.
// E6  A refused write has no effect. An uncertain one comes before its team's next acknowledged
//     one, or never.
// E8  Any majority of the owners serves, also during a move.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunExactWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
