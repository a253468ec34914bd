#include "server/watch/status.h"

#include <algorithm>
#include <functional>
#include <vector>

#include <fmt/format.h>

#include "cluster/base/node_name.h"
#include "server/client/telemetry.h"
#include "server/commands/info_sections.h"
#include "server/config/config.h"
#include "server/core/upkeep.h"
#include "server/features/oversight/oversight.h"
#include "server/features/search/search.h"
#include "server/features/tags/rule_proposals.h"
#include "server/peers/member.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/peers/region_facts.h"
#include "server/table/parts.h"
#include "server/text/info_text.h"
#include "server/text/json.h"
#include "server/watch/member_facts.h"

namespace cartwheel::server {
namespace {

boost::json::value JsonOfMember(const MemberFacts& member) {
  return JsonObject{{"id", JsonText(member.id)},
                    {"address", JsonText(member.address)},
                    {"zone", JsonText(member.zone)},
                    {"region", JsonText(member.region)},
                    {"self", member.is_self},
                    {"up", member.is_up},
                    {"partitions", member.partitions},
                    {"hints", member.hints},
                    {"keys", JsonNumber(member.keys)},
                    {"bytes", JsonNumber(member.bytes)},
                    {"name", JsonText(member.name)},
                    {"change", JsonText(member.change)},
                    {"coordinator", member.is_coordinator},
                    {"down_since", JsonNumber(member.down_since_ms)},
                    {"given_up", member.is_given_up}};
}

boost::json::value JsonOfRegion(const RegionFacts& region) {
  return JsonObject{{"name", JsonText(region.name)}, {"nodes", region.nodes},
                    {"up", region.nodes_up},         {"round_trip", region.round_trip_s},
                    {"lag", region.lag_s},           {"lag_bytes", region.lag_bytes}};
}

boost::json::value JsonOfCount(const Report::Count& count) {
  return JsonObject{{"name", JsonText(count.name)},
                    {"count", count.times},
                    {"seconds", static_cast<double>(count.microseconds) / 1e6}};
}

boost::json::value JsonOfTroubles(const Troubles& troubles) {
  return JsonObject{{"faults", JsonList(troubles.faults, JsonOfCount)},
                    {"hints", JsonList(troubles.hints, JsonOfCount)},
                    {"lags", JsonList(troubles.lags, JsonOfCount)}};
}

boost::json::value JsonOfOutlook(const std::pair<cluster::NodeId, Outlook>& of_node) {
  return JsonObject{{"node", JsonText(cluster::Text(of_node.first))},
                    {"writes_without_majority", of_node.second.writes_without_majority},
                    {"full_in_seconds", of_node.second.full_in_seconds}};
}

boost::json::value JsonOfWork(const Progress* work) {
  return JsonObject{{"line", JsonText(work->Line())}, {"share", work->share()}};
}

boost::json::value JsonOfIndex(const Search::Figures& index) {
  return JsonObject{{"name", JsonText(index.name)},
                    {"documents", index.documents},
                    {"bytes", index.memory_bytes},
                    {"built", index.share_built},
                    {"unlinked", index.unlinked_vectors}};
}

boost::json::value JsonOfConflicts(const std::deque<ConflictLog::Entry>& entries) {
  constexpr ptrdiff_t kShown = 10;
  const std::ranges::subrange newest(entries.begin(),
                                     entries.begin() + std::min(kShown, std::ssize(entries)));
  return JsonList(newest, [](const ConflictLog::Entry& entry) {
    return JsonObject{{"key", JsonText(entry.key)},
                      {"db", entry.database},
                      {"what", JsonText(NameOf(entry.kind))},
                      {"times", entry.times}};
  });
}

// How many commands took less than 1, 2, 4 ... microseconds; without those that wait on purpose.
std::vector<uint64_t> LatencyCounts(const Statistics& statistics) {
  constexpr size_t kPowers = 28;
  std::vector<uint64_t> counts(kPowers);
  for (const Command& command : CommandTable()) {
    const auto& latency = statistics.commands[IndexOf(command)].latency;
    if (latency == nullptr || (command.flags & kBlocking) != 0) continue;
    for (size_t i = 0; i < kPowers; ++i) counts[i] += latency->CountAtMost((int64_t{1} << i) - 1);
  }
  return counts;
}

std::string WhyNotServing(const Parts& parts, Now now) {
  if (!parts.member.is_formed()) return parts.member.driver()->WhyUnformed();
  if (parts.member.keeps_out()) return "Another process is this node already.";
  if (!parts.upkeep.commit_error().empty())
    return "The data directory has failed: " + parts.upkeep.commit_error();
  if (!parts.member.has_peers()) return "";
  const cluster::ServiceHealth health = parts.member.HealthAt(now);
  if (!health.can_serve()) return "Too few nodes answer to serve every key.";
  if (health.undecidable == 0) return "";
  const size_t percent = std::max<size_t>(
      (100 * health.undecidable + cluster::kPartitions / 2) / cluster::kPartitions, 1);
  return fmt::format("Locks, pops and scripts {} for {} % of the keys.",
                     parts.config.dyn_undecided ? "lack a majority" : "are refused", percent);
}

std::string WhyNotMoving(const Parts& parts, bool with_keys) {
  const MembershipDriver* const members = parts.member.driver();
  const auto* const topology = members == nullptr ? nullptr : members->membership().topology();
  if (topology == nullptr) return "";
  if (!topology->halt.empty()) return "Moves are halted: " + topology->halt;
  if (topology->tagging.change)
    return "Keys are getting other tags. CLUSTER PLAN shows how far they are.";
  const std::vector<cluster::TagRule> learnt = parts.oversight.proposals->ForPlan().Rules();
  if (learnt.empty()) return HasPlan(*topology) ? "A plan waits for CLUSTER COMMIT." : "";
  std::string text = "A plan waits for CLUSTER COMMIT, with tag rules that make blocks faster";
  for (size_t i = 0; with_keys && i < learnt.size(); ++i)
    text += (i == 0 ? ": " : ", ") + RuleText(learnt[i]);
  return text + '.';
}

}  // namespace

std::string StatusJson(const Parts& parts, const LongWork& work, bool with_keys, Now now) {
  const std::string info = BuildInfo(parts, {}, now);
  const auto json_of_field = [](const auto& field) {
    return boost::json::array{JsonText(field.first), JsonText(field.second)};
  };
  return serialize(JsonObject{
      {"info", JsonList(FieldsOfInfo(info), json_of_field)},
      {"members", JsonList(FactsOfMembers(parts), JsonOfMember)},
      {"copies", !parts.member.has_peers() ? 1 : parts.member.node().ring().copies()},
      {"trouble", JsonText(WhyNotServing(parts, now))},
      {"plan", JsonText(WhyNotMoving(parts, with_keys))},
      {"work", JsonList(work.UnderWay(), JsonOfWork)},
      {"indexes", JsonList(parts.search.FiguresOfIndexes(), JsonOfIndex)},
      {"conflicts", with_keys ? JsonOfConflicts(parts.telemetry.conflicts().entries()) : nullptr},
      {"latency", JsonList(LatencyCounts(parts.telemetry.statistics()), std::identity())},
      {"regions", JsonList(FactsOfOtherRegions(parts.member, now), JsonOfRegion)},
      {"of_all", JsonOfTroubles(parts.oversight.pulse.TroublesOfAll(now))},
      {"outlooks", JsonList(parts.oversight.pulse.OutlooksOfAll(now), JsonOfOutlook)}});
}

}  // namespace cartwheel::server
