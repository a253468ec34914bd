// SENTINEL, as far as clients use it to find their server.
#include "server/core/sentinel.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/client/session.h"
#include "server/commands/cluster_reply.h"
#include "server/table/handlers.h"

namespace cartwheel::server {
namespace {

using SentinelFields = std::vector<std::pair<std::string_view, std::string>>;

// The fields that a primary, a replica and a sentinel have in common.
SentinelFields FieldsOfInstance(const Member& member, const ClusterMap::Node& node,
                                std::string name, const std::string& role) {
  return {{"name", std::move(name)},
          {"ip", node.address.host},
          {"port", std::to_string(node.address.port)},
          {"runid", member.has_peers() ? IdOf(member, node.id) : std::string(40, '0')},
          {"flags", node.healthy ? role : "s_down," + role + ",disconnected"}};
}

void ReplyInstance(CommandContext& context, const SentinelFields& fields) {
  context.reply.Map(fields.size());
  for (const auto& [name, value] : fields) {
    context.reply.Bulk(name);
    context.reply.Bulk(value);
  }
}

void ReplyPrimary(CommandContext& context, const Member& member,
                  const std::vector<ClusterMap::Node>& nodes, std::string_view name) {
  SentinelFields fields = FieldsOfInstance(member, nodes[0], std::string(name), "master");
  fields.insert(fields.end(), {{"role-reported", "master"},
                               {"num-slaves", std::to_string(nodes.size() - 1)},
                               {"num-other-sentinels", std::to_string(nodes.size() - 1)},
                               {"quorum", std::to_string(nodes.size() / 2 + 1)}});
  ReplyInstance(context, fields);
}

std::string NameOfInstance(const ClusterMap::Node& node) {
  return fmt::format("{}:{}", node.address.host, node.address.port);
}

}  // namespace

void SentinelGetMasterAddress(CommandContext& context, Sentinel& sentinel) {
  sentinel.NoteName(context.args[2]);
  const ClientAddress address = sentinel.NodesFor(context.session).front().address;
  context.reply.Array(2);
  context.reply.Bulk(address.host);
  context.reply.BulkInteger(address.port);
}

void SentinelMaster(CommandContext& context, const Member& member, Sentinel& sentinel) {
  sentinel.NoteName(context.args[2]);
  ReplyPrimary(context, member, sentinel.NodesFor(context.session), context.args[2]);
}

void SentinelMasters(CommandContext& context, const Member& member, Sentinel& sentinel) {
  const std::vector<std::string> names = sentinel.names();
  const std::vector<ClusterMap::Node> nodes = sentinel.NodesFor(context.session);
  context.reply.Array(names.size());
  for (const std::string& name : names) ReplyPrimary(context, member, nodes, name);
}

void SentinelReplicas(CommandContext& context, const Member& member, Sentinel& sentinel) {
  const std::vector<ClusterMap::Node> nodes = sentinel.NodesFor(context.session);
  context.reply.Array(nodes.size() - 1);
  for (const ClusterMap::Node& node : std::span(nodes).subspan(1)) {
    SentinelFields fields = FieldsOfInstance(member, node, NameOfInstance(node), "slave");
    fields.insert(fields.end(), {{"role-reported", "slave"},
                                 {"master-link-status", node.healthy ? "ok" : "err"},
                                 {"master-host", nodes[0].address.host},
                                 {"master-port", std::to_string(nodes[0].address.port)},
                                 {"slave-priority", "100"}});
    ReplyInstance(context, fields);
  }
}

void SentinelSentinels(CommandContext& context, const Member& member, Sentinel& sentinel) {
  std::vector<ClusterMap::Node> nodes = sentinel.NodesFor(context.session);
  std::erase_if(nodes, [](const ClusterMap::Node& node) { return node.is_self; });
  context.reply.Array(nodes.size());
  for (const ClusterMap::Node& node : nodes)
    ReplyInstance(context, FieldsOfInstance(member, node, NameOfInstance(node), "sentinel"));
}

}  // namespace cartwheel::server
