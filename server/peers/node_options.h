// What the configuration says to the Node of a member.
#pragma once

#include <cstdint>

#include "cluster/coordinator/node.h"
#include "server/config/config.h"
#include "server/peers/cluster_options.h"

namespace cartwheel::server {

cluster::Node::Options NodeOptions(const ClusterOptions& options, const Config& config);
// Passes on what CONFIG SET can change.
void Reconfigure(cluster::Node& node, const Config& config, int64_t now_us);

}  // namespace cartwheel::server
