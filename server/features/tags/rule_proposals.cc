#include "server/features/tags/rule_proposals.h"

#include <algorithm>
#include <utility>

#include "cluster/replica/key_walk.h"
#include "server/peers/membership_driver.h"

namespace cartwheel::server {

void RuleProposals::Inspect(int64_t now_us) {
  LookAtSamples(now_us);
  member_.driver()->SetLearnt(ForPlan(/*more_owners=*/1).Rules());
}

void RuleProposals::LookAtSamples(int64_t now_us) {
  constexpr int64_t kLookEveryUs = 2'000'000;
  constexpr int64_t kEstimateEveryUs = 30'000'000;
  const cluster::Topology* const topology = member_.driver()->membership().topology();
  if (now_us < look_at_us_ || samples_seen_ == samples_.added() || topology == nullptr) return;
  look_at_us_ = now_us + kLookEveryUs;
  samples_seen_ = samples_.added();
  std::vector<cluster::ProposedRule> found = samples_.FindRules(RulesToBe(*topology));
  std::vector<cluster::ProposedRule>& own = told_[member_.self()].rules;
  constexpr auto kRule = &cluster::ProposedRule::rule;
  if (std::ranges::is_permutation(found, own, {}, kRule, kRule) &&
      (found.empty() || now_us < estimate_at_us_))
    return;
  estimate_at_us_ = now_us + kEstimateEveryUs;
  EstimateData(found);
  own = std::move(found);
  for (const auto& [peer, since] : member_.links()) Tell(peer);
}

// Slots are a random sample of the keys, so the first few that this node owns stand for all.
void RuleProposals::EstimateData(std::vector<cluster::ProposedRule>& rules) {
  constexpr size_t kMostRecords = 4096;
  uint64_t all_bytes = 1;
  cluster::KeyWalk walk(replica_.records());
  walk.SeekFirst();
  for (size_t i = 0; walk.AtKey() && i < kMostRecords; ++i, walk.Next()) {
    all_bytes += walk.bytes();
    for (cluster::ProposedRule& each : rules) {
      if (each.rule.Match({walk.parts().database, walk.parts().key})) each.bytes += walk.bytes();
    }
  }
  uint64_t slots = 0;
  const cluster::Slot last = walk.AtKey() ? walk.parts().slot : cluster::kSlotCount - 1;
  for (cluster::Slot slot = 0; slot <= last; ++slot)
    slots += replica_.Owns(cluster::PartitionOf(slot)) ? 1 : 0;
  for (cluster::ProposedRule& each : rules) {
    each.percent_of_data = static_cast<uint8_t>(100 * each.bytes / all_bytes);
    each.bytes = each.bytes * cluster::kSlotCount / std::max<uint64_t>(slots, 1);
  }
}

void RuleProposals::PeerUp(cluster::NodeId peer) {
  if (!told_[member_.self()].rules.empty()) Tell(peer);
}

void RuleProposals::Tell(cluster::NodeId peer) {
  member_.node().peers().SendAnyway(peer, told_[member_.self()]);
}

LearntRules RuleProposals::ForPlan(size_t more_owners) const {
  constexpr uint64_t kBytesThatFitAnywhere = 256 << 20;
  const cluster::Topology* const topology = member_.driver()->membership().topology();
  if (topology == nullptr || topology->tagging.change ||
      std::ranges::any_of(topology->members, &cluster::TopologyMember::gone))
    return {};
  std::vector<cluster::ProposedRule> all;
  for (const cluster::TopologyMember& member : topology->members) {
    if (const auto told = told_.find(member.node); told != told_.end())
      all.insert(all.end(), told->second.rules.begin(), told->second.rules.end());
  }
  const size_t owners = CountOwnersToBe(*topology) + more_owners;
  if (owners <= topology->planned_n.value_or(topology->n)) return {};
  KeepWidest(all);
  LearntRules learnt;
  for (const cluster::ProposedRule& each : all) {
    const auto covers = [&](const cluster::TagRule& rule) {
      return rule.Match({each.rule.database, each.rule.pattern}).has_value();
    };
    if (std::ranges::any_of(RulesToBe(*topology), covers) ||
        std::ranges::any_of(topology->tagging.current.rules, covers))
      continue;
    const bool fits = each.bytes <= kBytesThatFitAnywhere || each.percent_of_data * owners <= 100;
    (fits ? learnt.to_commit : learnt.too_large).push_back(each);
  }
  return learnt;
}

}  // namespace cartwheel::server
