// Plain reads and writes of one team's keys, by a client at every node. The faults always leave a
// majority of the owners: short cuts, single links, and a minority that is killed, stopped, paused
// or cut off for long, has a full disk or loses power. A call is excused only if its gateway has
// counted it as sloppy, and E3 checks that it may.
//
// The seed chooses one to five copies, whether clocks differ, whether there is a second region, and
// whether absent owners are given up. With `moves`, the owners change meanwhile.
//
// E1  Exact commands are linearizable. A sloppy write takes effect for them at one moment.
// E2  No acknowledged write is lost.
// E3  A command is sloppy only after 500 ms without a majority, and is counted.
// E4  A fault pauses a gateway with a majority for less than 500 ms. Another side with W nodes
//     takes writes that merge.
// E5  A key expires when its last expiry says, and the clients that track it are told.
// E6  A refused write has no effect. An uncertain one comes before its team's next acknowledged
//     one, or never.
// E8  Any majority of the owners serves, also during a move.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunExactWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
