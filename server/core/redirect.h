// cluster-redirect: keys that this node does not hold are another's to serve, as in a Redis
// Cluster. The checks and their order are those of getNodeByQuery in Redis's cluster.c.
#pragma once

#include <cstdint>
#include <string>

#include "server/client/session.h"
#include "server/peers/member.h"
#include "server/table/command.h"

namespace cartwheel::server {

// Returns the error that sends the client to another node, or "". It is "" too for a request that
// has been sent away in vain before. The node has peers.
std::string WhyElsewhere(const Member& member, Session& session, const Command& command, Args args,
                         uint64_t turn);

}  // namespace cartwheel::server
