// What the CLUSTER commands have in common.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/node_id.h"
#include "server/peers/cluster_map.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

// Returns false after the error reply, also if cluster-as-standalone hides the command.
bool InCluster(CommandContext& context, const Member& member);

// A member's id as clients see it.
std::string IdOf(const Member& member, cluster::NodeId node);

// Returns the member with that id, start of an id, address or host; nullopt after the error reply.
std::optional<ClusterMap::Node> TakeNode(CommandContext& context, const Member& member,
                                         std::string_view name);

// Returns whether the subcommand is followed by JSON; nullopt after the error reply.
std::optional<bool> TakeJsonWord(CommandContext& context);

}  // namespace cartwheel::server
