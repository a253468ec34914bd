// Lists that clients wait for with BLPOP.
#pragma once

#include "tests/sim/history.h"

namespace cartwheel::sim {

// P41: no client waits long beside an item, and the longest waiting client comes first. And P34: an
// item is taken or stays, unless a reply was lost.
Violations CheckQueues(const Evidence& evidence);

}  // namespace cartwheel::sim
