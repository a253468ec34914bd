// CLUSTER and what belongs to it, as cluster-aware clients ask. A node alone answers like a Redis
// whose cluster mode is off.
#include <algorithm>
#include <iterator>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "cluster/base/scan_place.h"
#include "cluster/base/slot.h"
#include "cluster/replica/replica.h"
#include "server/client/session.h"
#include "server/commands/cluster_reply.h"
#include "server/config/config.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/cluster_map.h"
#include "server/peers/member.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/peers/ring_report.h"
#include "server/table/handlers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using cluster::Slot;
using Node = ClusterMap::Node;

constexpr std::string_view kInvalidSlot = "ERR Invalid or out of range slot";

// nullopt after the error reply.
std::optional<Slot> TakeSlot(CommandContext& context, std::string_view text) {
  const auto number = ParseInteger(text);
  if (number && *number >= 0 && *number < cluster::kSlotCount) return static_cast<Slot>(*number);
  context.reply.Error(kInvalidSlot);
  return std::nullopt;
}

// As in Redis: out of this node's reach, or lost as members agree.
std::string_view FailureOf(const Member& member, const Node& node) {
  if (node.healthy) return "";
  const cluster::Swim& swim = member.node().gossip().swim();
  return swim.HealthOf(node.id) == cluster::Health::kDead ? ",fail" : ",fail?";
}

// As "id host:port@cport flags master ping pong epoch link slots".
std::string LineOf(const Member& member, const Node& node) {
  std::string line =
      fmt::format("{} {}:{}@{} {}master{} - 0 0 1 {}", IdOf(member, node.id), node.address.host,
                  node.address.port, node.cluster_port, node.is_self ? "myself," : "",
                  FailureOf(member, node), node.healthy ? "connected" : "disconnected");
  for (const auto& [first, last] : node.slots) {
    line += first == last ? fmt::format(" {}", first) : fmt::format(" {}-{}", first, last);
  }
  return line + '\n';
}

void ReplyText(CommandContext& context, std::string_view key, std::string_view value) {
  context.reply.Bulk(key);
  context.reply.Bulk(value);
}

void ReplyShardNode(CommandContext& context, const Member& member, const Node& node) {
  constexpr size_t kFields = 7;
  context.reply.Map(kFields);
  ReplyText(context, "id", IdOf(member, node.id));
  context.reply.Bulk("port");
  context.reply.Integer(node.address.port);
  ReplyText(context, "ip", node.address.host);
  ReplyText(context, "endpoint", node.address.host);
  ReplyText(context, "role", "master");
  context.reply.Bulk("replication-offset");
  context.reply.Integer(0);
  ReplyText(context, "health", "online");
}

// Writes one element of CLUSTER SLOTS. The first of `nodes` is the primary.
void ReplySlotRange(CommandContext& context, const Member& member, Node::Range range,
                    std::span<const Node* const> nodes) {
  context.reply.Array(2 + nodes.size());
  context.reply.Integer(range.first);
  context.reply.Integer(range.last);
  for (const Node* const node : nodes) {
    context.reply.Array(4);
    context.reply.Bulk(node->address.host);
    context.reply.Integer(node->address.port);
    context.reply.Bulk(IdOf(member, node->id));
    context.reply.Array(0);
  }
}

// Whether CLUSTER SLOTS names just one primary. That is for the libraries on
// which tools add up what the primaries say. It cannot be for all: when a node dies, phpredis tries
// only the other primaries. At cluster-client-port the sums are right with a primary on every node.
bool SeesOnePrimary(const Session& session, const Config& config, const Member& member) {
  // ioredis gives a name to the connection on which it asks for the slots.
  const bool adds_up = session.settings.name.starts_with("ioredis") ||
                       session.settings.library_name.starts_with("node-redis");
  return adds_up && config.cluster_client_port == 0 && member.is_formed() &&
         (member.node().routing().IsOneTeam() ||
          (config.dyn_one_coordinator && !config.cluster_redirect));
}

// Keys of this node's replica, `count` at most. With MD5 or tag rules they can lie anywhere.
std::vector<std::string> KeysIn(CommandContext& context, cluster::Replica& replica,
                                const Member& member, Slot slot, size_t count) {
  constexpr size_t kPage = 256;
  const bool is_spread =
      cluster::RingHashInUse() == cluster::RingHash::kMd5 || !member.tagging().empty();
  const cluster::ScanPlace until =
      is_spread ? cluster::kEndPlace : cluster::PlaceOf(static_cast<Slot>(slot + 1), 0);
  std::vector<std::string> keys;
  for (cluster::ScanPlace from = is_spread ? 0 : cluster::PlaceOf(slot, 0);
       from < until && keys.size() < count;) {
    auto page = replica.List(context.session.database, from, until, kPage, context.now.unix_ms());
    for (const std::string& stored : page.keys) {
      const std::string_view key = cluster::ClientNameOf(stored);
      if (cluster::RedisSlotOf(key) == slot) keys.emplace_back(key);
    }
    from = page.next;
  }
  keys.resize(std::min(keys.size(), count));
  return keys;
}

}  // namespace

void ClusterHelp(CommandContext& context, const Member& member) {
  if (InCluster(context, member)) ContainerHelp(context);
}

void ClusterInfo(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  const ClusterMap map = member.MapFor(context.session);
  const size_t lost = static_cast<size_t>(
      std::ranges::count_if(map.nodes, [](const Node& node) { return !node.healthy; }));
  const MembershipDriver* const members = member.driver();
  const uint64_t epoch = members == nullptr ? 1 : members->membership().agreed().epoch();
  const bool formed = member.is_formed() && !member.keeps_out();
  const cluster::ServiceHealth health = member.HealthAt(context.now);
  const size_t assigned = formed ? cluster::kSlotCount : 0;
  const size_t failed =
      formed ? health.without_owner * (cluster::kSlotCount / cluster::kPartitions) : 0;
  std::string text = fmt::format(
      "cluster_state:{}\r\ncluster_slots_assigned:{}\r\ncluster_slots_ok:{}\r\n"
      "cluster_slots_pfail:0\r\ncluster_slots_fail:{}\r\n",
      health.can_serve() ? "ok" : "fail", assigned, assigned - failed, failed);
  text += fmt::format(
      "cluster_known_nodes:{0}\r\ncluster_size:{0}\r\ncluster_current_epoch:{1}\r\n"
      "cluster_my_epoch:{1}\r\ncluster_nodes_lost:{2}\r\n",
      map.nodes.size(), epoch, lost);
  text += fmt::format(
      "cluster_id:{:016x}\r\ncluster_min_copies:{}\r\ncluster_partitions_without_owner:{}\r\n",
      member.options().cluster_id, health.least_copies, health.without_owner);
  text +=
      fmt::format("cluster_partitions_undecidable:{}\r\ncluster_partitions_without_spare:{}\r\n",
                  health.undecidable, health.without_spare);
  const auto other =
      members == nullptr ? std::nullopt : members->membership().joiner().FindOtherCluster();
  if (other) {
    text += fmt::format("cluster_second_cluster:{}\r\n",
                        members->membership().joiner().HowToBecomeOne(*other));
  }
  context.reply.Verbatim(text, "txt");
}

void ClusterSlots(CommandContext& context, const Config& config, const Member& member) {
  if (!InCluster(context, member)) return;
  const ClusterMap map = member.MapFor(context.session);
  if (SeesOnePrimary(context.session, config, member)) {
    const cluster::Node& self = member.node();
    const auto nodes = self.routing().IsOneTeam()
                           ? PrimaryAndReplicas(self.ring(), map, self.routing().CoordinatorOf({}))
                           : PrimaryAndReplicas(map, HostOf(context.session.endpoint.address));
    if (!nodes.empty()) {
      context.reply.Array(1);
      return ReplySlotRange(context, member, {.first = 0, .last = cluster::kSlotCount - 1}, nodes);
    }
  }
  std::vector<std::pair<Node::Range, const Node*>> ranges;
  for (const Node& node : map.nodes) {
    for (const Node::Range& range : node.slots) ranges.emplace_back(range, &node);
  }
  std::ranges::sort(ranges, {}, [](const auto& each) { return each.first.first; });
  context.reply.Array(ranges.size());
  for (const auto& [range, node] : ranges) ReplySlotRange(context, member, range, {&node, 1});
}

void ClusterShards(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  const ClusterMap map = member.MapFor(context.session);
  const auto listed = static_cast<size_t>(std::ranges::count_if(map.nodes, &Node::listed));
  context.reply.Array(listed);
  for (const Node& node : map.nodes) {
    if (!node.listed()) continue;
    context.reply.Map(2);
    context.reply.Bulk("slots");
    context.reply.Array(2 * node.slots.size());
    for (const auto& [first, last] : node.slots) {
      context.reply.Integer(first);
      context.reply.Integer(last);
    }
    context.reply.Bulk("nodes");
    context.reply.Array(1);
    ReplyShardNode(context, member, node);
  }
}

void ClusterNodes(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  std::string text;
  for (const Node& node : member.MapFor(context.session).nodes) text += LineOf(member, node);
  context.reply.Verbatim(text, "txt");
}

void ClusterRing(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  if (!member.is_formed()) {
    return context.reply.Error(member.driver()->WhyUnformed());
  }
  const auto as_json = TakeJsonWord(context);
  if (!as_json) return;
  const cluster::Ring& ring = member.node().ring();
  const ClusterMap map = member.MapFor(context.session);
  context.reply.Verbatim(*as_json ? RingJson(ring, map) : RingReport(ring, map), "txt");
}

// Both directions stand or fall together here.
void ClusterLinks(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  const auto& links = member.links();
  context.reply.Array(2 * links.size());
  for (const auto& [node, since_ms] : links) {
    const size_t waiting = member.node().peers().outbox().Backlog(node);
    for (const std::string_view direction : {"to", "from"}) {
      constexpr size_t kFields = 6;
      const auto buffered = static_cast<int64_t>(direction == "to" ? waiting : 0);
      context.reply.Map(kFields);
      ReplyText(context, "direction", direction);
      ReplyText(context, "node", IdOf(member, node));
      context.reply.Bulk("create-time");
      context.reply.Integer(since_ms);
      ReplyText(context, "events", buffered > 0 ? "rw" : "r");
      context.reply.Bulk("send-buffer-allocated");
      context.reply.Integer(buffered);
      context.reply.Bulk("send-buffer-used");
      context.reply.Integer(buffered);
    }
  }
}

void ClusterMyId(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  context.reply.Bulk(IdOf(member, member.options().self));
}

void ClusterMyShardId(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  const ClusterOptions& options = member.options();
  context.reply.Bulk(RedisShardId(options.cluster_id, options.self));
}

void ClusterKeySlot(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  context.reply.Integer(cluster::RedisSlotOf(context.args[2]));
}

void ClusterCountKeysInSlot(CommandContext& context, cluster::Replica& replica,
                            const Member& member) {
  if (!InCluster(context, member)) return;
  if (const auto slot = TakeSlot(context, context.args[2])) {
    context.reply.Integer(
        static_cast<int64_t>(KeysIn(context, replica, member, *slot, SIZE_MAX).size()));
  }
}

void ClusterGetKeysInSlot(CommandContext& context, cluster::Replica& replica,
                          const Member& member) {
  if (!InCluster(context, member)) return;
  const auto slot = TakeSlot(context, context.args[2]);
  if (!slot) return;
  const auto count = ParseInteger(context.args[3]);
  if (!count || *count < 0) return context.reply.Error("ERR Invalid number of keys");
  const auto keys = KeysIn(context, replica, member, *slot, static_cast<size_t>(*count));
  context.reply.Array(keys.size());
  for (const std::string& key : keys) context.reply.Bulk(key);
}

// Nobody is anybody's replica.
void ClusterReplicas(CommandContext& context, const Member& member) {
  if (InCluster(context, member) && TakeNode(context, member, context.args[2]))
    context.reply.Array(0);
}

// As far as this node has heard: others are not asked.
void ClusterCountFailureReports(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  if (const auto node = TakeNode(context, member, context.args[2])) {
    const size_t others = member.node().gossip().swim().SuspectedBy(node->id);
    context.reply.Integer(node->healthy ? 0 : std::max<int64_t>(1, static_cast<int64_t>(others)));
  }
}

void ClusterReset(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  context.reply.Error("ERR a node does not leave its cluster by itself; nothing was changed");
}

// Any node reads and writes any key: these three matter under cluster-redirect alone.
void Asking(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  context.session.settings.asking = true;
  context.reply.Ok();
}

void ReadOnly(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  context.session.settings.reads_anywhere = true;
  context.reply.Ok();
}

void ReadWrite(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  context.session.settings.reads_anywhere = false;
  context.reply.Ok();
}

}  // namespace cartwheel::server
