#include "server/commands/cluster_reply.h"

#include "cluster/base/node_name.h"
#include "server/client/session.h"
#include "server/peers/member.h"
#include "server/peers/node_driver.h"
#include "server/text/text.h"

namespace cartwheel::server {

bool InCluster(CommandContext& context, const Member& member) {
  if (member.has_peers()) return true;
  context.reply.Error("ERR This instance has cluster support disabled");
  return false;
}

std::string IdOf(const Member& member, cluster::NodeId node) {
  return RedisNodeId(member.options().cluster_id, node);
}

std::optional<ClusterMap::Node> TakeNode(CommandContext& context, const Member& member,
                                         std::string_view id) {
  const ClusterMap map = member.MapFor(context.session);
  // As CLUSTER NODES shows it, whose first digits have not always been these; its last digits, as
  // CLUSTER RING does; as the log does.
  constexpr size_t kShortId = 16;
  for (const ClusterMap::Node& node : map.nodes) {
    const std::string full = IdOf(member, node.id);
    const std::string_view last = std::string_view(full).substr(full.size() - kShortId);
    const std::string_view given = id.size() == full.size() ? id.substr(id.size() - kShortId) : id;
    if (EqualsIgnoreCase(given, last) || id == cluster::Text(node.id)) return node;
  }
  context.reply.Error("ERR Unknown node " + std::string(id));
  return std::nullopt;
}

}  // namespace cartwheel::server
