// Tells `redis-cli --cluster` from other clients: it asks each node for INFO, CLUSTER NODES and
// then DBSIZE, on a connection that says nothing else, and adds up. A person at redis-cli has sent
// COMMAND before.
#pragma once

#include <cstdint>

#include "server/table/command.h"

namespace cartwheel::server {

enum class Survey : uint8_t { kBegins, kKnowsNodes, kIsNone };

Survey AfterAsking(Survey before, const Command& command);

}  // namespace cartwheel::server
