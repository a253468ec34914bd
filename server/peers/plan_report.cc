#include "server/peers/plan_report.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cluster/base/slot.h"
#include "cluster/members/change_rules.h"
#include "cluster/ring/moves.h"
#include "cluster/ring/placement.h"
#include "cluster/ring/region_filter.h"
#include "server/peers/ring_report.h"
#include "server/text/config_text.h"
#include "server/text/json.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

using cluster::NodeId;
using cluster::OwnerTable;
using cluster::TopologyMember;

// Without a limit two nodes of one machine came to about so much.
constexpr uint64_t kUsualBandwidth = 30'000'000;

std::map<NodeId, size_t> PartitionsByNode(const OwnerTable& table) {
  std::map<NodeId, size_t> counts;
  for (size_t partition = 0; partition < cluster::kPartitions; ++partition) {
    for (const NodeId node : RowOf(table, static_cast<cluster::Partition>(partition))) {
      ++counts[node];
    }
  }
  return counts;
}

// Copies that come to be where there is none now, by the member that gets them.
std::map<NodeId, size_t> Arrivals(const OwnerTable& before, const OwnerTable& after) {
  std::map<NodeId, size_t> arrivals;
  for (size_t i = 0; i < cluster::kPartitions; ++i) {
    const auto partition = static_cast<cluster::Partition>(i);
    const auto were = RowOf(before, partition);
    for (const NodeId owner : RowOf(after, partition)) {
      if (std::ranges::find(were, owner) == were.end()) ++arrivals[owner];
    }
  }
  return arrivals;
}

std::string_view ChangeOf(const TopologyMember& member) {
  if (member.gone) return "is gone";
  if (!member.planned_weight) return member.weight == 0 ? "leaves" : "";
  if (member.weight == 0) return "joins";
  return *member.planned_weight == 0 ? "leaves" : "another weight";
}

// Partitions with more copies in one zone than the zones there are make necessary.
size_t ZoneViolations(const cluster::Topology& topology) {
  const size_t most = cluster::MostPerZone(cluster::OwningMembers(topology), topology.n);
  size_t violations = 0;
  for (size_t partition = 0; partition < cluster::kPartitions; ++partition) {
    std::map<std::pair<std::string_view, std::string_view>, size_t> copies;
    for (const NodeId owner : RowOf(topology.owners, static_cast<cluster::Partition>(partition))) {
      const TopologyMember& member = *FindMember(topology, owner);
      ++copies[{member.region, member.zone}];
    }
    if (std::ranges::any_of(copies, [most](const auto& zone) { return zone.second > most; })) {
      ++violations;
    }
  }
  return violations;
}

std::string FromTo(size_t before, size_t after) {
  return before == after ? fmt::format("{}", before) : fmt::format("{} -> {}", before, after);
}

// Of one copy of a partition, about.
uint64_t BytesOfCopy(const cluster::Topology& topology, const PlanFacts& facts) {
  uint64_t bytes = 0;
  size_t copies = 0;
  const auto held = PartitionsByNode(topology.owners);
  for (const auto& [node, told] : facts.told) {
    const auto partitions = held.find(node);
    if (partitions == held.end()) continue;
    bytes += told.bytes;
    copies += partitions->second;
  }
  return copies == 0 ? 0 : bytes / copies;
}

std::string Size(uint64_t bytes) {
  constexpr std::string_view kUnits[] = {"bytes", "KB", "MB", "GB", "TB"};
  constexpr double kStep = 1000;
  auto size = static_cast<double>(bytes);
  size_t unit = 0;
  for (; size >= kStep && unit + 1 < std::size(kUnits); ++unit) size /= kStep;
  return fmt::format("{:.{}f} {}", size, unit == 0 ? 0 : 1, kUnits[unit]);
}

// They come to all members at once, to each as fast as the limit allows.
std::string Amount(const cluster::Topology& topology, const std::map<NodeId, size_t>& arrivals,
                   const PlanFacts& facts) {
  const uint64_t of_copy = BytesOfCopy(topology, facts);
  size_t copies = 0;
  size_t most = 0;
  for (const auto& [node, count] : arrivals) {
    copies += count;
    most = std::max(most, count);
  }
  const uint64_t bandwidth = facts.bandwidth == 0 ? kUsualBandwidth : facts.bandwidth;
  return fmt::format("about {}, {} seconds or more", Size(of_copy * copies),
                     1 + of_copy * most / bandwidth);
}

std::string Members(const cluster::Topology& topology, const OwnerTable& after,
                    const ClusterMap& map) {
  auto partitions_before = PartitionsByNode(topology.owners);
  auto partitions_after = PartitionsByNode(after);
  constexpr std::string_view kRow = "{:16}  {:28}  {:>14}  {:>14}  {}";
  std::string text = fmt::format(kRow, "node", "address", "weight", "partitions", "change") + '\n';
  for (size_t i = 0; i < topology.members.size(); ++i) {
    const TopologyMember& member = topology.members[i];
    std::string line = fmt::format(
        kRow, fmt::format("{:016x}", static_cast<uint64_t>(member.node)), AddressText(map.nodes[i]),
        FromTo(member.weight, member.weight_to_be()),
        FromTo(partitions_before[member.node], partitions_after[member.node]), ChangeOf(member));
    line.erase(line.find_last_not_of(' ') + 1);
    if (member.region != cluster::kDefaultRegion) line += "  (region " + member.region + ')';
    text += line + '\n';
  }
  return text;
}

// Returns the owners in the home region, which is where scripts run.
OwnerTable OwnersInHome(const cluster::Topology& topology) {
  const cluster::RegionFilter regions(RingMembers(topology), topology.home);
  if (regions.size() == 1) return topology.owners;
  OwnerTable table;
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition)
    SetRow(table, partition, regions.UsedBy(regions.home(), RowOf(topology.owners, partition)));
  return table;
}

cluster::Topology AfterPlan(const cluster::Topology& topology) {
  if (std::ranges::none_of(topology.members, &TopologyMember::weight_to_be)) return topology;
  cluster::Topology after = Planned(topology, cluster::Placing::kByMoves);
  after.owners = TargetOf(after);
  return after;
}

bool SplitsOneTeam(const OwnerTable& before, const OwnerTable& after) {
  return before.copies > 1 && cluster::IsOneTeam(before) && !cluster::IsOneTeam(after);
}

std::string TagLines(const cluster::Topology& topology, const LearntRules& learnt) {
  const std::vector<cluster::TagRule>& before = topology.tagging.current.rules;
  const std::vector<cluster::TagRule>& after = RulesToBe(topology);
  std::string text;
  for (const cluster::TagRule& rule : before) {
    if (std::ranges::count(after, rule) == 0) text += "tag rule goes: " + RuleText(rule) + '\n';
  }
  for (const cluster::TagRule& rule : after) {
    if (std::ranges::count(before, rule) == 0) text += "tag rule comes: " + RuleText(rule) + '\n';
  }
  const auto add = [&](const cluster::ProposedRule& each, std::string_view fate) {
    text +=
        fmt::format("tag rule is learnt: {} ({} % of the blocks on several slots, about {}); {}\n",
                    RuleText(each.rule), each.percent_of_blocks, Size(each.bytes), fate);
  };
  for (const auto& each : learnt.to_commit) add(each, "CLUSTER COMMIT adds it");
  for (const auto& each : learnt.too_large)
    add(each, "that is more than a node's share, so it needs CLUSTER TAG ADD");
  return topology.tagging.change ? text + RetaggingText(*topology.tagging.change) + '\n' : text;
}

std::string WhatNext(const cluster::Topology& topology, const PlanFacts& facts) {
  if (!HasPlan(topology) && topology.tagging.change) return "CLUSTER WAIT waits for the end\n";
  if (!HasPlan(topology) && topology.halt.empty()) return "CLUSTER CANCEL stops it\n";
  if (!facts.why_not.empty()) return "CLUSTER COMMIT cannot be done now: " + facts.why_not + '\n';
  return "CLUSTER COMMIT carries it out\n";
}

}  // namespace

std::vector<cluster::TagRule> LearntRules::Rules() const {
  std::vector<cluster::TagRule> rules;
  std::ranges::transform(to_commit, std::back_inserter(rules), &cluster::ProposedRule::rule);
  return rules;
}

std::string RuleText(const cluster::TagRule& rule) {
  std::string text = QuoteWord(rule.pattern);
  if (!rule.pattern.contains("{*}")) text += ' ' + QuoteWord(rule.tag);
  return rule.database == cluster::kAnyDatabase ? text
                                                : fmt::format("{} DB {}", text, rule.database);
}

std::string RetaggingText(const cluster::Retagging& change) {
  return fmt::format("keys are getting {}, {} % of the slots are done{}{}",
                     change.turned_at ? "their former tags back" : "other tags",
                     100 * change.from / cluster::kEndPlace,
                     change.trouble.empty() ? "" : "; that waits: ", change.trouble);
}

std::string PlanReport(const cluster::Topology& topology, const ClusterMap& map,
                       const PlanFacts& facts) {
  storage::Check(map.nodes.size() == topology.members.size(), "a map is of the members");
  if (!HasPlan(topology) && IsSettled(topology))
    return "nothing is planned\n" + TagLines(topology, facts.learnt);
  const cluster::Topology after = AfterPlan(topology);
  const auto arrivals = Arrivals(topology.owners, after.owners);
  size_t moves = 0;
  for (const auto& [node, count] : arrivals) moves += count;
  size_t copies = 0;
  for (const auto& [node, count] : PartitionsByNode(after.owners)) copies += count;
  std::string text = Members(topology, after.owners, map);
  text += fmt::format("\nmoves {} of {} copies of partitions, {:.1f} %: {}\n", moves, copies,
                      100 * static_cast<double>(moves) / static_cast<double>(copies),
                      Amount(topology, arrivals, facts));
  if (!topology.moves.empty()) {
    text += fmt::format("on their way now: {} partitions\n", topology.moves.size());
  }
  if (!topology.halt.empty()) {
    const bool waits = topology.halt == cluster::kCancelled;
    text += "nothing is moved: " + topology.halt + (waits ? "\n" : "; it is tried again soon\n");
  }
  text += fmt::format("copies of a partition: {}\n",
                      FromTo(topology.owners.copies, after.owners.copies));
  text += fmt::format("partitions with more copies in one zone than need be: {}\n",
                      FromTo(ZoneViolations(topology), ZoneViolations(after)));
  if (const size_t copies_after = OwnersInHome(after).copies;
      topology.planned_n && std::cmp_less_equal(facts.levels.r + facts.levels.w, copies_after)) {
    text += fmt::format("with dyn-r {} and dyn-w {}, a read can miss an acknowledged write\n",
                        facts.levels.r, facts.levels.w);
  }
  if (SplitsOneTeam(OwnersInHome(topology), OwnersInHome(after))) {
    text +=
        "no node will own all keys any more: scripts and transactions on keys of several slots "
        "will be slower\n";
  }
  return text + TagLines(topology, facts.learnt) + WhatNext(topology, facts);
}

std::string PlanJson(const cluster::Topology& topology, const ClusterMap& map,
                     const PlanFacts& facts) {
  const cluster::Topology after = AfterPlan(topology);
  auto partitions_before = PartitionsByNode(topology.owners);
  auto partitions_after = PartitionsByNode(after.owners);
  size_t moves = 0;
  for (const auto& [node, count] : Arrivals(topology.owners, after.owners)) moves += count;
  const auto json_of = [&](const ClusterMap::Node& node) {
    const TopologyMember& member = *FindMember(topology, node.id);
    return JsonOfMember(node, {{"change", JsonText(ChangeOf(member))},
                               {"weight", member.weight},
                               {"weight_after", member.weight_to_be()},
                               {"partitions", partitions_before[node.id]},
                               {"partitions_after", partitions_after[node.id]}});
  };
  const std::string_view state = HasPlan(topology)        ? "planned"
                                 : !topology.halt.empty() ? "halted"
                                 : IsSettled(topology)    ? "settled"
                                                          : "moving";
  return serialize(JsonObject{{"state", JsonText(state)},
                              {"nodes", JsonList(map.nodes, json_of)},
                              {"copies", topology.owners.copies},
                              {"copies_after", after.owners.copies},
                              {"moves", moves},
                              {"bytes", moves * BytesOfCopy(topology, facts)},
                              {"moving", topology.moves.size()},
                              {"halt", JsonText(topology.halt)},
                              {"why_no_commit", JsonText(facts.why_not)},
                              {"learnt", JsonList(facts.learnt.Rules(), [](const auto& rule) {
                                 return JsonText(RuleText(rule));
                               })}});
}

}  // namespace cartwheel::server
