// SENTINEL, as far as clients use it to find their server.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/client/session.h"
#include "server/features/sentinel/sentinel.h"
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
          {"runid", member.has_peers() ? RedisNodeId(member.options().cluster_id, node.id)
                                       : std::string(40, '0')},
          {"flags", node.healthy ? role : "s_down," + role + ",disconnected"}};
}

void ReplyInstance(CommandContext& context, const SentinelFields& fields) {
  context.reply.Map(fields.size());
  for (const auto& [name, value] : fields) {
    context.reply.Bulk(name);
    context.reply.Bulk(value);
  }
}

void ReplyPrimary(CommandContext& context, const Member& member, const Sentinel& sentinel,
                  std::string_view name) {
  const size_t others = sentinel.OtherSentinelsFor(context.session).size();
  SentinelFields fields =
      FieldsOfInstance(member, sentinel.PrimaryFor(context.session), std::string(name), "master");
  fields.insert(fields.end(), {{"role-reported", "master"},
                               {"num-slaves", "0"},
                               {"num-other-sentinels", std::to_string(others)},
                               {"quorum", std::to_string(sentinel.quorum())}});
  ReplyInstance(context, fields);
}

std::string NameOfInstance(const ClusterMap::Node& node) {
  return fmt::format("{}:{}", node.address.host, node.address.port);
}

}  // namespace

void SentinelGetMasterAddress(CommandContext& context, Sentinel& sentinel) {
  sentinel.NoteName(context.args[2]);
  const ClusterMap::Node primary = sentinel.PrimaryFor(context.session);
  // A successor that does not name itself yet names the former primary, as in Redis's failovers.
  const auto others = sentinel.OtherSentinelsFor(context.session);
  const auto answering = std::ranges::count_if(others, &ClusterMap::Node::healthy) + 1;
  if (!primary.healthy && (primary.is_self || std::cmp_less(answering, sentinel.quorum())))
    return context.reply.NullArray();
  context.reply.Array(2);
  context.reply.Bulk(primary.address.host);
  context.reply.BulkInteger(primary.address.port);
}

void SentinelMaster(CommandContext& context, const Member& member, Sentinel& sentinel) {
  sentinel.NoteName(context.args[2]);
  ReplyPrimary(context, member, sentinel, context.args[2]);
}

void SentinelMasters(CommandContext& context, const Member& member, Sentinel& sentinel) {
  const std::vector<std::string> names = sentinel.names();
  context.reply.Array(names.size());
  for (const std::string& name : names) ReplyPrimary(context, member, sentinel, name);
}

// Every node answers ROLE with "master", and clients refuse a listed replica that does.
void SentinelReplicas(CommandContext& context) {
  context.reply.Array(0);
}

void SentinelSentinels(CommandContext& context, const Member& member, Sentinel& sentinel) {
  const std::vector<ClusterMap::Node> nodes = sentinel.OtherSentinelsFor(context.session);
  context.reply.Array(nodes.size());
  for (const ClusterMap::Node& node : nodes)
    ReplyInstance(context, FieldsOfInstance(member, node, NameOfInstance(node), "sentinel"));
}

}  // namespace cartwheel::server
