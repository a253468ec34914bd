// Whether the keys of a restore fit into this node, beside those that it has.
#pragma once

#include <string>

#include "cluster/replica/replica.h"
#include "server/config/config.h"
#include "server/features/moment/moment_messages.h"

namespace cartwheel::server {

// Returns a text like "needs 20M more, and has 3M left of 'maxmemory'", or "" if they fit.
std::string LackOfRoom(const AskRoom& ask, const Config& config, cluster::Replica& replica);

}  // namespace cartwheel::server
