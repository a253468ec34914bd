#include "server/watch/status.h"

#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/client/telemetry.h"
#include "server/commands/info_sections.h"
#include "server/core/oversight.h"
#include "server/core/upkeep.h"
#include "server/peers/member.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/peers/region_facts.h"
#include "server/table/parts.h"
#include "server/tags/rule_proposals.h"
#include "server/text/info_text.h"
#include "server/text/json.h"
#include "server/watch/member_facts.h"

namespace cartwheel::server {
namespace {

std::string JsonOfMember(const MemberFacts& member) {
  return fmt::format(R"({{"id":"{}","address":{},"zone":{},"region":"{}","self":{},"up":{},)"
                     R"("partitions":{},"hints":{},"keys":{},"bytes":{},)"
                     R"("name":{},"change":"{}","coordinator":{},"down_since":{},"given_up":{}}})",
                     member.id, JsonText(member.address), JsonText(member.zone), member.region,
                     member.is_self, member.is_up, member.partitions, member.hints,
                     JsonNumber(member.keys), JsonNumber(member.bytes), JsonText(member.name),
                     member.change, member.is_coordinator, JsonNumber(member.down_since_ms),
                     member.is_given_up);
}

std::string JsonOfRegion(const RegionFacts& region) {
  return fmt::format(
      R"({{"name":"{}","nodes":{},"up":{},"round_trip":{},"lag":{},"lag_bytes":{}}})", region.name,
      region.nodes, region.nodes_up, region.round_trip_s, region.lag_s, region.lag_bytes);
}

std::string JsonOfCount(const Report::Count& count) {
  return fmt::format(R"({{"name":{},"count":{},"seconds":{}}})", JsonText(count.name), count.times,
                     static_cast<double>(count.microseconds) / 1e6);
}

std::string JsonOfTroubles(const Troubles& troubles) {
  return fmt::format(R"({{"faults":{},"hints":{},"lags":{}}})",
                     JsonList(troubles.faults, JsonOfCount), JsonList(troubles.hints, JsonOfCount),
                     JsonList(troubles.lags, JsonOfCount));
}

std::string JsonOfWork(const Progress* work) {
  return fmt::format(R"({{"line":{},"share":{}}})", JsonText(work->Line()), work->share());
}

std::string JsonOfConflicts(const std::deque<ConflictLog::Entry>& entries) {
  constexpr ptrdiff_t kShown = 10;
  const std::ranges::subrange newest(entries.begin(),
                                     entries.begin() + std::min(kShown, std::ssize(entries)));
  return JsonList(newest, [](const ConflictLog::Entry& entry) {
    return fmt::format(R"({{"key":{},"db":{},"what":"{}","times":{}}})", JsonText(entry.key),
                       entry.database, NameOf(entry.kind), entry.times);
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

std::string WhyNotServing(const Parts& parts) {
  if (!parts.member.is_formed()) return parts.member.driver()->WhyUnformed();
  if (parts.member.keeps_out()) return "Another process is this node already.";
  if (!parts.upkeep.commit_error().empty())
    return "The data directory has failed: " + parts.upkeep.commit_error();
  const bool can_serve = !parts.member.has_peers() ||
                         parts.member.node().CountCopies(parts.member.default_levels()).can_serve;
  return can_serve ? "" : "Too few nodes answer to serve every key.";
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
    return '[' + JsonText(field.first) + ',' + JsonText(field.second) + ']';
  };
  return fmt::format(R"({{"info":{},"members":{},"copies":{},"trouble":{},"plan":{},)"
                     R"("work":{},"conflicts":{},"latency":[{}],"regions":{},"of_all":{}}})",
                     JsonList(FieldsOfInfo(info), json_of_field),
                     JsonList(FactsOfMembers(parts), JsonOfMember),
                     !parts.member.has_peers() ? 1 : parts.member.node().ring().copies(),
                     JsonText(WhyNotServing(parts)), JsonText(WhyNotMoving(parts, with_keys)),
                     JsonList(work.UnderWay(), JsonOfWork),
                     with_keys ? JsonOfConflicts(parts.telemetry.conflicts().entries()) : "null",
                     fmt::join(LatencyCounts(parts.telemetry.statistics()), ","),
                     JsonList(FactsOfOtherRegions(parts.member, now), JsonOfRegion),
                     JsonOfTroubles(parts.oversight.pulse.TroublesOfAll(now)));
}

}  // namespace cartwheel::server
