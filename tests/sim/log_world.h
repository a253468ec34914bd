// Random histories of the logs of two teams (cluster/team/team_log.h), and of one partition that
// moves between them. Messages are lost, late and repeated. Owners restart, lose their disks and
// take over at any time. Repair copies any effect from any replica to any other. It checks
// D1 to D3 and D5 (order_world.h), and that terms grow.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

WorldResult RunLogWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
