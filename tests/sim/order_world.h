// Whole clusters under faults that follow each other before any repair has ended: single links
// that break, also one way, cuts in turn, kills and pauses. Clients at all nodes run blocks on
// several keys and on large collections throughout. The seed chooses three or five copies, members
// that join, and a second region.
// Every third seed also exports RDB files, which count as decisions that read all keys.
//
// D1  A decision sees every acknowledged decision.
// D2  Of two decisions that last, one has seen the other. A block lasts whole or not at all.
// D3  Any majority of the owners decides again after one take-over, whatever happened before.
// D4  A decision that writes nothing changes no record.
// D5  Once all nodes and links are up, all keys are served and all owners become equal.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunOrderWorld(const WorldOptions& options);
// The same with keys of several teams, so that most blocks are spanning blocks. D1 and D2 are then
// X2.
//
// X1  While all is well, blocks and reads have one order, and none fails.
// X3  Once all nodes and links are up, no hold, intent or outcome stays.
WorldResult RunSpanningWorld(const WorldOptions& options);
// The same while tag rules come and go. Most faults begin while keys are paused.
//
// X4  A change of the rules loses no write, brings no deleted key back, and shows each key once.
WorldResult RunTagWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
