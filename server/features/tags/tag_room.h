// Says whether this node has room for the keys that a change of the tag rules brings to it.
#pragma once

#include <string>

#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "server/config/config.h"

namespace cartwheel::server {

// Returns "" if the next batch may begin, and else a phrase for operators. Before the first batch
// it estimates the whole change. A change that has turned round needs no room.
std::string WhyNoRoom(const cluster::Tagging& tagging, const Config& config,
                      cluster::Replica& replica);

}  // namespace cartwheel::server
