#include "server/commands/cluster_reply.h"

#include <vector>

#include "cluster/base/node_name.h"
#include "server/client/session.h"
#include "server/peers/member.h"
#include "server/peers/node_driver.h"
#include "server/peers/ring_report.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Earlier releases began an id with other digits, so its last 16 decide.
bool HasId(const std::string& full, cluster::NodeId node, std::string_view name) {
  constexpr size_t kShortId = 16;
  const std::string_view last = std::string_view(full).substr(full.size() - kShortId);
  const std::string_view given =
      name.size() == full.size() ? name.substr(name.size() - kShortId) : name;
  return EqualsIgnoreCase(given, last) || name == cluster::Text(node);
}

bool IsAt(const std::string& host, int port, std::string_view name) {
  const std::string text = Text(cluster::NodeAddress{host, static_cast<uint16_t>(port)});
  return !host.empty() && (EqualsIgnoreCase(name, text) || EqualsIgnoreCase(name, host));
}

bool IsNamed(const Member& member, const ClusterMap::Node& node, std::string_view name) {
  constexpr size_t kShortestStart = 4;
  if (name.size() >= kShortestStart && IdOf(member, node.id).starts_with(ToLower(name)))
    return true;
  // A member that is gone is not listed, and another one may have its address.
  const auto listed = member.options().listed.find(node.id);
  return listed != member.options().listed.end() &&
         (name == AddressText(node) || IsAt(node.address.host, node.address.port, name) ||
          IsAt(listed->second.host, node.address.port, name) ||
          IsAt(listed->second.host, listed->second.port, name));
}

}  // namespace

bool InCluster(CommandContext& context, const Member& member) {
  if (!member.has_peers()) {
    context.reply.Error("ERR This instance has cluster support disabled");
    return false;
  }
  if (member.shows_cluster() || !context.command.HasTrait(kShowsCluster)) return true;
  context.reply.Error(
      "ERR This instance has cluster support disabled by cluster-as-standalone; see CLUSTER RING "
      "and INFO dynamo");
  return false;
}

std::string IdOf(const Member& member, cluster::NodeId node) {
  return RedisNodeId(member.options().cluster_id, node);
}

std::optional<ClusterMap::Node> TakeNode(CommandContext& context, const Member& member,
                                         std::string_view name) {
  std::vector<ClusterMap::Node> named;
  std::string addresses;
  for (const ClusterMap::Node& node : member.MapFor(context.session).nodes) {
    if (HasId(IdOf(member, node.id), node.id, name)) return node;
    if (!IsNamed(member, node, name)) continue;
    named.push_back(node);
    addresses += ' ' + member.AddressOf(node.id);
  }
  if (named.size() == 1) return named.front();
  context.reply.Error(named.empty()
                          ? "ERR Unknown node " + std::string(name)
                          : "ERR " + std::string(name) + " names several nodes:" + addresses);
  return std::nullopt;
}

std::optional<bool> TakeJsonWord(CommandContext& context) {
  if (context.args.size() == 2) return false;
  if (context.args.size() == 3 && EqualsIgnoreCase(context.args[2], "json")) return true;
  context.reply.Error("ERR syntax error: the only option is JSON");
  return std::nullopt;
}

}  // namespace cartwheel::server
