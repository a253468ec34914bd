// The configurations of the nodes that `cluster-local-nodes` starts on one machine. The first node
// has the configuration as it is given. Each further one has the next ports, and paths of its own.
#pragma once

#include <expected>
#include <string>

#include "server/config/config.h"

namespace cartwheel::server {

// Turns the configuration of any local node into that of the one with this index, from 0.
Config ForLocalNode(Config config, int index);

// Fails if the nodes could form no cluster, or if their ports would meet.
std::expected<void, std::string> CheckLocalNodes(const Config& config);

}  // namespace cartwheel::server
