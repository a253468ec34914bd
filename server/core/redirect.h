// The option cluster-redirect: a client that names keys which this node does not hold is sent to
// another node, as in Redis Cluster. The checks follow getNodeByQuery in Redis's cluster.c.
#pragma once

#include <cstdint>
#include <string>

#include "server/client/session.h"
#include "server/peers/member.h"
#include "server/table/command.h"

namespace cartwheel::server {

// Returns the error that redirects the client, or "" if this node should serve the request. A
// request that keeps coming back after redirections is served too. Only for a node with peers.
std::string WhyElsewhere(const Member& member, Session& session, const Command& command, Args args,
                         uint64_t turn);

}  // namespace cartwheel::server
