// Owners that stay away while the others write, delete, expire and evict
// (docs/internals/versions.md: R16). A node is killed, paused or cut off, or a whole region is cut
// off and goes on by itself. Mostly the budget for it is so small that it is given up. Each key has
// one writer at a time, so every reply is known.
//
//   A1  what is kept for an absent owner stays within the budget
//   A2  no read in a region shows what a majority there has deleted, whenever an owner comes back
//   A3  in the end all owners are equal, and have what was written last unless it was evicted
//   A4  each key that expires is told once, within seconds, and no other key is
//   A5  a collection or count whose expiry was lifted in time stays, unless the lifter is given up
//   A6  a connection reads what the home has decided for it
//   A7  a change of the expiry brings nothing back
//   A8  an owner that is back makes a majority with one other, and ends its rebuild with that one
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunAbsenceWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
