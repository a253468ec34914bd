// CLUSTER MEET, JOIN, LEAVE, REPLACE, REWEIGHT, COPIES, HOME, TAG, PLAN, COMMIT, WAIT, CANCEL,
// FORGET and RECOVER: which nodes are to hold what.
#include <optional>
#include <string>
#include <string_view>

#include "server/calls/cluster_calls.h"
#include "server/client/session.h"
#include "server/commands/cluster_reply.h"
#include "server/commands/operator_log.h"
#include "server/config/cluster_config.h"
#include "server/config/config.h"
#include "server/features/oversight/oversight.h"
#include "server/features/tags/rule_proposals.h"
#include "server/peers/member.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/peers/plan_report.h"
#include "server/table/handlers.h"
#include "server/text/config_text.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// nullptr after the error reply.
MembershipDriver* TakeMembers(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return nullptr;
  MembershipDriver* const members = member.driver();
  if (members == nullptr) {
    context.reply.Error("ERR the members of this cluster are those of cluster-nodes");
  }
  return members;
}

// The host and port of a node for clients, and its cluster-port where that is not 10000 more.
// nullopt after the error reply.
std::optional<cluster::NodeAddress> TakeAddress(CommandContext& context) {
  constexpr int64_t kMaxPort = 65535;
  const std::string_view host = context.args[2];
  const auto port = ParseInteger(context.args[3]);
  const bool says_bus_port = context.args.size() > 4;
  const auto bus_port = says_bus_port ? ParseInteger(context.args[4]) : port;
  if (context.args.size() > 5) {
    context.reply.Error("ERR syntax error");
    return std::nullopt;
  }
  const bool good = port && bus_port && *port > 0 && *port <= kMaxPort && *bus_port > 0;
  const int64_t asked = good && !says_bus_port ? *bus_port + kBusPortOffset : bus_port.value_or(0);
  if (!good || asked > kMaxPort || !IsHost(host)) {
    context.reply.Error("ERR Invalid node address specified: " + std::string(host) + ":" +
                        std::string(context.args[3]));
    return std::nullopt;
  }
  return cluster::NodeAddress{.host = std::string(host), .port = static_cast<uint16_t>(asked)};
}

void ReplyUnless(CommandContext& context, const std::string& reason, std::string_view done = "OK") {
  if (reason.empty()) {
    LogOperatorsCommand(context);
    context.reply.SimpleString(done);
  } else {
    context.reply.Error("ERR " + reason);
  }
}

// Takes a pattern, with `has_tag` a tag, and perhaps DB and a number.
std::optional<cluster::TagRule> ParseTagRule(Args words, bool has_tag, int databases) {
  const size_t before_database = has_tag ? 2 : 1;
  if (words.size() < before_database) return std::nullopt;
  cluster::TagRule rule{std::string(words[0]), std::string(has_tag ? words[1] : "")};
  words = words.subspan(before_database);
  if (words.empty()) return rule;
  const auto database =
      words.size() == 2 && EqualsIgnoreCase(words[0], "db") ? ParseInteger(words[1]) : std::nullopt;
  if (!database || *database < 0 || *database >= databases) return std::nullopt;
  rule.database = static_cast<cluster::Database>(*database);
  return rule;
}

void ReplyTagRules(const cluster::TagRules& rules, resp::ReplyWriter& reply) {
  reply.Map(2);
  reply.Bulk("rules");
  reply.Array(rules.rules.size());
  for (const cluster::TagRule& rule : rules.rules) reply.Bulk(RuleText(rule));
  reply.Bulk("pinned");
  reply.Array(rules.pinned.size());
  for (const cluster::PinnedKey& key : rules.pinned)
    reply.Bulk(QuoteWord(key.client_name) + " DB " + std::to_string(key.database));
}

}  // namespace

void ClusterMeet(CommandContext& context, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const auto address = TakeAddress(context);
  if (address) ReplyUnless(context, members->Meet(*address));
}

// As CLUSTER MEET, for who wants to be told at once that it will come to nothing.
void ClusterJoin(CommandContext& context, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const auto address = TakeAddress(context);
  if (!address) return;
  if (const std::string reason = members->WhyNotJoin(); !reason.empty()) {
    return context.reply.Error("ERR this node cannot join another cluster: " + reason);
  }
  ReplyUnless(context, members->Meet(*address));
}

void ClusterPlan(CommandContext& context, const Config& config, const Member& member,
                 Oversight& oversight) {
  const MembershipDriver* const members = TakeMembers(context, member);
  const auto as_json = members == nullptr ? std::nullopt : TakeJsonWord(context);
  if (!as_json) return;
  const cluster::Topology* const topology = members->membership().topology();
  if (topology == nullptr) return context.reply.Error(members->WhyUnformed());
  PlanFacts facts{
      .why_not = members->membership().changes().WhyNot(cluster::CommitPlan{}),
      .bandwidth = config.cluster_move_bandwidth,
      .told = {},
      .levels = {.r = static_cast<uint8_t>(config.dyn_r), .w = static_cast<uint8_t>(config.dyn_w)}};
  facts.learnt = oversight.proposals->ForPlan();
  for (const cluster::TopologyMember& member : topology->members) {
    const auto* const news = members->membership().roster().NewsOf(member.node);
    if (news != nullptr) facts.told[member.node] = {.keys = news->keys, .bytes = news->bytes};
  }
  const auto write = *as_json ? PlanJson : PlanReport;
  context.reply.Verbatim(write(*topology, member.MapFor(context.session), facts), "txt");
}

void ClusterCopies(CommandContext& context, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const auto n = ParseInteger(context.args[2]);
  if (!n || *n < 1 || *n > cluster::kMaxCopies) {
    return context.reply.Error("ERR the number of copies is from 1 to " +
                               std::to_string(cluster::kMaxCopies));
  }
  ReplyUnless(context, members->Request(cluster::SetCopies{static_cast<uint8_t>(*n)}, context.now));
}

void ClusterTag(CommandContext& context, const Config& config, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const std::string verb = ToLower(context.args[2]);
  const Args words = context.args.subspan(3);
  if (verb == "list" && words.empty())
    return ReplyTagRules(member.tagging().current, context.reply);
  const bool has_tag = verb == "add" && !words.empty() && !words[0].contains("{*}");
  const auto rule = ParseTagRule(words, has_tag, config.databases);
  if (!rule || (verb != "add" && verb != "del")) {
    return context.reply.Error(
        "ERR CLUSTER TAG takes LIST, ADD pattern tag [DB number], or DEL pattern [DB number]; a "
        "pattern with {*} takes no tag");
  }
  ReplyUnless(context, verb == "add"
                           ? members->Request(cluster::AddTagRule{*rule}, context.now)
                           : members->Request(cluster::DeleteTagRule{*rule}, context.now));
}

void ClusterHome(CommandContext& context, const Member& member) {
  if (context.args.size() == 2) {
    if (InCluster(context, member)) context.reply.Bulk(member.node().ring().home_region().name);
    return;
  }
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const bool is_forced = context.args.size() > 3;
  if (context.args.size() > 4 || (is_forced && !EqualsIgnoreCase(context.args[3], "force")) ||
      !cluster::IsRegionName(context.args[2]))
    return context.reply.Error("ERR CLUSTER HOME takes the name of a region, and FORCE or nothing");
  const bool loses_home = is_forced && member.node().ring().home_region().name != context.args[2];
  ReplyUnless(
      context,
      members->Request(cluster::MoveHome{std::string(context.args[2]), is_forced}, context.now),
      loses_home ? "OK; the last scripts and transactions of the former home may be here in part"
                 : "OK");
}

void ClusterWait(CommandContext& context, const Member& member, Oversight& oversight) {
  if (!InCluster(context, member)) return;
  constexpr int64_t kMostSeconds = 1'000'000'000;
  const auto seconds = context.args.size() == 2 ? 0 : ParseInteger(context.args[2]);
  if (context.args.size() > 3 || !seconds || *seconds < 0 || *seconds > kMostSeconds)
    return context.reply.Error("ERR CLUSTER WAIT takes a number of seconds, or nothing");
  oversight.move_waits.Begin(
      context.session, *seconds == 0 ? INT64_MAX : context.now.monotonic_us + *seconds * 1'000'000,
      context.now);
}

void ClusterCommit(CommandContext& context, const Member& member, Oversight& oversight) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const bool is_confirmed = context.args.size() > 2;
  if (context.args.size() > 3 || (is_confirmed && !EqualsIgnoreCase(context.args[2], "yes"))) {
    return context.reply.Error("ERR CLUSTER COMMIT takes YES, or nothing");
  }
  const cluster::CommitPlan commit{oversight.proposals->ForPlan().Rules()};
  ReplyUnless(context, members->Request(commit, context.now));
}

// Of this node, or of the one that is named.
void ClusterLeave(CommandContext& context, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  if (context.args.size() > 3) return context.reply.Error("ERR syntax error");
  cluster::NodeId node = member.node().self();
  if (context.args.size() > 2) {
    const auto named = TakeNode(context, member, context.args[2]);
    if (!named) return;
    node = named->id;
  }
  ReplyUnless(context, members->Request(cluster::LeaveCluster{node}, context.now));
}

void ClusterReweight(CommandContext& context, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const auto node = TakeNode(context, member, context.args[2]);
  if (!node) return;
  const auto weight = ParseInteger(context.args[3]);
  if (!weight || *weight < 1 || *weight > cluster::kMaxWeight) {
    return context.reply.Error("ERR the weight is a number from 1 to " +
                               std::to_string(cluster::kMaxWeight) +
                               "; CLUSTER LEAVE is for who is to hold nothing");
  }
  ReplyUnless(context,
              members->Request(cluster::ReweightMember{node->id, static_cast<uint32_t>(*weight)},
                               context.now));
}

void ClusterReplace(CommandContext& context, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const auto old = TakeNode(context, member, context.args[2]);
  const auto by = old ? TakeNode(context, member, context.args[3]) : std::nullopt;
  if (by)
    ReplyUnless(context, members->Request(cluster::ReplaceMember{old->id, by->id}, context.now));
}

// ---- what its members hold

void ClusterVerify(CommandContext& context, const Member& member, ClusterCalls* cluster_calls) {
  if (!InCluster(context, member)) return;
  if (context.session.exec.is_running) {
    return context.reply.Error("ERR CLUSTER VERIFY isn't allowed in a transaction");
  }
  const bool with_keys = context.args.size() > 2;
  if (context.args.size() > 3 || (with_keys && !EqualsIgnoreCase(context.args[2], "keys"))) {
    return context.reply.Error("ERR CLUSTER VERIFY takes KEYS, or nothing");
  }
  cluster_calls->Verify(context.session, with_keys, context.now);
}

void ClusterRepair(CommandContext& context, const Member& member) {
  if (!InCluster(context, member)) return;
  std::optional<cluster::Partition> partition;
  if (context.args.size() > 2) {
    const auto number = ParseInteger(context.args[2]);
    if (context.args.size() > 3 || !number || *number < 0 || *number >= cluster::kPartitions) {
      return context.reply.Error("ERR CLUSTER REPAIR takes a partition from 0 to " +
                                 std::to_string(cluster::kPartitions - 1) + ", or nothing");
    }
    partition = static_cast<cluster::Partition>(*number);
  }
  member.node().repair().anti_entropy().schedule().CompareNow(partition, context.now.monotonic_us);
  context.reply.Ok();
}

void ClusterCancel(CommandContext& context, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members != nullptr)
    ReplyUnless(context, members->Request(
                             cluster::CancelPlan{.turns = member.node().peers().version().AllSpeak(
                                                     cluster::kExactProtocol)},
                             context.now));
}

// Here for the whole cluster, in a Redis Cluster for the node that is asked.
void ClusterForget(CommandContext& context, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const auto node = TakeNode(context, member, context.args[2]);
  if (!node) return;
  if (node->is_self) {
    return context.reply.Error("ERR I tried hard but I can't forget myself...");
  }
  ReplyUnless(context, members->Request(cluster::ForgetMember{node->id}, context.now));
}

void ClusterRecover(CommandContext& context, const Member& member) {
  MembershipDriver* const members = TakeMembers(context, member);
  if (members == nullptr) return;
  const bool is_confirmed = context.args.size() > 2;
  if (context.args.size() > 3 || (is_confirmed && !EqualsIgnoreCase(context.args[2], "yes"))) {
    return context.reply.Error("ERR CLUSTER RECOVER takes YES, or nothing");
  }
  if (is_confirmed) return ReplyUnless(context, members->Recover(context.now));
  const auto losses = members->LossesOfRecovery(context.now);
  if (!losses) return context.reply.Error("ERR " + losses.error());
  std::string text = "CLUSTER RECOVER YES gives up for good:\n";
  for (const std::string& loss : *losses) text += "- " + loss + '\n';
  text +=
      "If one of these members can start with its data, start it instead. If one still runs, stop "
      "it first: the cluster never gets the writes that it takes.\n";
  context.reply.Verbatim(text, "txt");
}

}  // namespace cartwheel::server
