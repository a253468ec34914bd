// Pipelines of plain commands, transactions, scripts and flushes. Their keys are of any teams, of
// one team, or of the teams that one node coordinates. One node at a time is slow, paused, cut off,
// stopped or killed, so every team keeps a majority. With `moves`, the owners change meanwhile.
//
// E7  A block, a flush in one, and a read of several teams are whole.
// E9  A connection's commands that succeed take effect once, in their order.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunPipelineWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
