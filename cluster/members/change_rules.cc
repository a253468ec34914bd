#include "cluster/members/change_rules.h"

#include <algorithm>
#include <set>
#include <span>
#include <vector>

#include "cluster/members/home_rules.h"
#include "cluster/ring/moves.h"

namespace cartwheel::cluster {

namespace {

constexpr const char* kNoMember = "it is no member";

// Whether moves are under way, or are still to come because the owners differ from those that the
// weights ask for. Returns false if the moves are halted already.
bool HasMovesToHalt(const Topology& topology) {
  return topology.halt.empty() &&
         (!topology.moves.empty() || TargetOf(topology) != topology.owners);
}

// Whether CancelPlan drops the member's planned weight. A member with weight 0 keeps its planned
// weight, since a member with neither is taken out of the cluster.
bool IsDroppable(const TopologyMember& member) {
  return member.weight > 0 && member.planned_weight.has_value();
}

void Plan(TopologyMember& member, uint32_t weight) {
  member.planned_weight = weight;
  if (member.weight == weight) member.planned_weight.reset();
}

bool HasRuleLike(const std::vector<TagRule>& rules, const TagRule& rule) {
  return std::ranges::any_of(rules, [&](const TagRule& each) { return each.HasSameKeys(rule); });
}

// While keys are pinned, even the present rules are a plan: these keys get another try.
Topology WithPlannedRules(Topology topology, const std::vector<TagRule>& rules) {
  topology.planned_rules = rules;
  if (topology.tagging.current == TagRules{rules}) topology.planned_rules.reset();
  return topology;
}

// Counts the partitions whose data would be lost with `node`: all their other owners are gone.
size_t PartitionsLostWith(const Topology& topology, NodeId node) {
  std::set<NodeId> gone = {node};
  for (const TopologyMember& member : topology.members) {
    if (member.gone) gone.insert(member.node);
  }
  std::vector<std::span<const NodeId>> rows;
  rows.reserve(kPartitions);
  for (size_t i = 0; i < kPartitions; ++i) {
    rows.push_back(RowOf(topology.owners, static_cast<Partition>(i)));
  }
  for (const Move& move : topology.moves) {
    if (move.step == MoveStep::kSwitch) rows[move.partition] = move.to;
  }
  return static_cast<size_t>(std::ranges::count_if(rows, [&gone](const auto& row) {
    return std::ranges::all_of(row, [&gone](NodeId owner) { return gone.contains(owner); });
  }));
}

// Each overload returns why its change cannot be made, or an empty string if it can.
struct Refusals {
  const Topology& topology;
  const MemberStateTable& roster;
  NodeId self;

  std::string WithoutMajority() const {
    return roster.ReachesMajority() ? std::string() : roster.WhyNoMajority();
  }

  std::string WhyNotPlanRules() const {
    if (topology.tagging.change)
      return "keys are getting other tags; CLUSTER WAIT waits for that, and CLUSTER CANCEL takes "
             "it back";
    return WithoutMajority();
  }

  std::string operator()(const AddTagRule& change) const {
    const std::vector<TagRule>& rules = RulesToBe(topology);
    if (!change.rule.WhyInvalid().empty()) return std::string(change.rule.WhyInvalid());
    if (rules.size() == kMaxTagRules && !HasRuleLike(rules, change.rule))
      return "a cluster has at most " + std::to_string(kMaxTagRules) + " tag rules";
    return WhyNotPlanRules();
  }

  std::string operator()(const DeleteTagRule& change) const {
    if (!HasRuleLike(RulesToBe(topology), change.rule) && topology.tagging.current.pinned.empty())
      return "no tag rule has this pattern and database; CLUSTER TAG LIST shows them";
    return WhyNotPlanRules();
  }

  std::string operator()(const CommitPlan& change) const {
    if (!HasPlan(WithLearnt(topology, change.learnt)) && topology.halt.empty())
      return "nothing is planned";
    if (std::ranges::none_of(topology.members, &TopologyMember::weight_to_be))
      return "nobody would be left";
    if (!roster.ReachesMajority()) return roster.WhyNoMajority();
    if (roster.IsKnownEmpty() && topology.moves.empty()) return {};
    for (const TopologyMember& member : topology.members) {
      const bool takes_part =
          member.weight > 0 || member.weight_to_be() > 0 || IsOwner(topology, member.node);
      if (takes_part && !member.gone && !roster.IsReached(member.node))
        return "the member at " + Text(member.address) + " cannot be reached";
      const MemberNews* const news = roster.NewsOf(member.node);
      if (member.weight_to_be() > 0 && news != nullptr && !news->trouble.empty())
        return "the member at " + Text(member.address) + ": " + news->trouble;
    }
    return {};
  }

  std::string operator()(const ForgetMember& change) const {
    const NodeId node = change.node;
    const TopologyMember* const member = FindMember(topology, node);
    if (member == nullptr) return kNoMember;
    if (node == self) return "a node does not take itself out";
    const bool owns = member->weight > 0 || IsOwner(topology, node);
    const MemberNews* const news = roster.NewsOf(node);
    if (roster.IsLinked(node) && owns) return "it is alive; stop it first";
    if (roster.IsLinked(node) && (news == nullptr || news->holds_keys))
      return "it is alive and holds keys";
    if (!roster.ReachesMajority() || !owns) return WithoutMajority();
    const bool is_last = std::ranges::none_of(topology.members, [&](const TopologyMember& other) {
      return other.node != node && other.weight > 0;
    });
    if (is_last) return "it alone owns what there is; CLUSTER COMMIT gives others a share";
    const size_t lost = roster.IsKnownEmpty(node) ? 0 : PartitionsLostWith(topology, node);
    if (lost == 0) return {};
    return std::to_string(lost) + " partitions have no other owner; what they hold would be lost";
  }

  std::string operator()(const LeaveCluster& change) const {
    const TopologyMember* const member = FindMember(topology, change.node);
    if (member == nullptr) return kNoMember;
    if (member->weight_to_be() == 0) return {};  // the member is already planned to leave
    if (!roster.IsReached(change.node))
      return "it cannot be reached; CLUSTER FORGET takes out who is dead";
    const bool is_last = std::ranges::none_of(topology.members, [&](const TopologyMember& other) {
      return other.node != change.node && other.weight_to_be() > 0;
    });
    if (is_last) return "nobody else would own anything";
    if (std::string reason = WhyNotLeaveHome(topology, *member); !reason.empty()) return reason;
    return WithoutMajority();
  }

  std::string operator()(const ReweightMember& change) const {
    if (change.weight < 1 || change.weight > kMaxWeight)
      return "a weight is between 1 and " + std::to_string(kMaxWeight);
    const TopologyMember* const member = FindMember(topology, change.node);
    if (member == nullptr) return kNoMember;
    if (member->gone) return "it is gone, and on its way out";
    return WithoutMajority();
  }

  std::string operator()(const ReplaceMember& change) const {
    const TopologyMember* const member = FindMember(topology, change.node);
    const TopologyMember* const other = FindMember(topology, change.by);
    if (member == nullptr) return kNoMember;
    if (other == nullptr) return "who comes in its place is no member; it joins first";
    if (member == other) return "a member does not come in its own place";
    if (member->region != other->region) return "who comes in its place is in another region";
    if (member->weight == 0) return "it has no share that another could take";
    if (other->weight > 0 || !other->planned_weight) {
      return "who comes in its place has a share already; one that has joined and is planned takes "
             "it";
    }
    return WithoutMajority();
  }

  std::string operator()(const SetCopies& /*change*/) const { return WithoutMajority(); }

  std::string operator()(const MoveHome& change) const {
    const std::string reason = WhyNotHome(change, topology, roster);
    return reason.empty() ? WithoutMajority() : reason;
  }

  std::string operator()(const CancelPlan& change) const {
    if (!change.halts && !change.turns && !topology.planned_n && !topology.planned_rules &&
        std::ranges::none_of(topology.members, IsDroppable))
      return "there is nothing to cancel";
    return WithoutMajority();
  }
};

// Each overload returns the topology after its change.
struct Effects {
  const Topology& topology;
  const MemberStateTable& roster;

  // Returns kAtOnce if the owners can change without moves: some member is left to own partitions
  // (`has_owner`), no move is under way, and no member other than `without` holds keys.
  Placing PlacingIf(bool has_owner, NodeId without) const {
    return has_owner && topology.moves.empty() && roster.IsKnownEmpty(without) ? Placing::kAtOnce
                                                                               : Placing::kByMoves;
  }
  Topology WithEachMember(auto change) const {
    Topology changed = topology;
    std::ranges::for_each(changed.members, change);
    return changed;
  }

  Topology operator()(const AddTagRule& change) const {
    std::vector<TagRule> rules = RulesToBe(topology);
    if (!HasRuleLike(rules, change.rule)) rules.push_back(change.rule);
    std::ranges::replace_if(
        rules, [&](const TagRule& each) { return each.HasSameKeys(change.rule); }, change.rule);
    return WithPlannedRules(topology, rules);
  }

  Topology operator()(const DeleteTagRule& change) const {
    std::vector<TagRule> rules = RulesToBe(topology);
    std::erase_if(rules, [&](const TagRule& each) { return each.HasSameKeys(change.rule); });
    return WithPlannedRules(topology, rules);
  }

  Topology operator()(const CommitPlan& change) const {
    const Topology planned = WithLearnt(topology, change.learnt);
    if (!HasPlan(planned) && topology.halt.empty()) return topology;
    return Planned(
        planned,
        PlacingIf(std::ranges::any_of(topology.members, &TopologyMember::weight_to_be), kNoNode));
  }

  Topology operator()(const ForgetMember& change) const {
    const TopologyMember* const member = FindMember(topology, change.node);
    if (member == nullptr || (member->gone && member->weight == 0)) return topology;
    const bool has_owner = std::ranges::any_of(topology.members, [&](const TopologyMember& other) {
      return other.node != change.node && other.weight > 0;
    });
    return Without(topology, change.node, PlacingIf(has_owner, change.node));
  }

  Topology operator()(const LeaveCluster& change) const {
    return (*this)(ReweightMember{change.node, 0});
  }

  Topology operator()(const ReweightMember& change) const {
    return WithEachMember([&](TopologyMember& member) {
      if (member.node == change.node) Plan(member, change.weight);
    });
  }

  Topology operator()(const ReplaceMember& change) const {
    return WithEachMember([&](TopologyMember& member) {
      if (member.node == change.node) {
        Plan(member, 0);
        member.gone = !roster.IsReached(member.node);
      }
      if (member.node == change.by) Plan(member, change.weight);
    });
  }

  Topology operator()(const SetCopies& change) const {
    Topology changed = topology;
    changed.planned_n.reset();
    if (change.n != topology.n) changed.planned_n = change.n;
    return changed;
  }

  Topology operator()(const MoveHome& change) const {
    return WithHome(topology, change.region, change.is_forced);
  }

  Topology operator()(const CancelPlan& change) const {
    if (change.halts || change.turns) {
      Topology stopped = change.halts && HasMovesToHalt(topology)
                             ? Halted(topology, std::string(kCancelled))
                             : topology;
      if (change.turns) stopped.tagging = topology.tagging.Cancelled();
      return stopped;
    }
    Topology changed = WithEachMember([](TopologyMember& member) {
      if (!IsDroppable(member)) return;
      member.planned_weight.reset();
      member.gone = false;
    });
    changed.planned_n.reset();
    changed.planned_rules.reset();
    return changed;
  }
};

}  // namespace

size_t CountOwnersToBe(const Topology& topology) {
  return static_cast<size_t>(std::ranges::count_if(topology.members, [&](const auto& member) {
    return member.region == topology.home && member.weight_to_be() > 0;
  }));
}

const std::vector<TagRule>& RulesToBe(const Topology& topology) {
  if (topology.planned_rules) return *topology.planned_rules;
  return (topology.tagging.change ? topology.tagging.change->next : topology.tagging.current).rules;
}

Topology WithLearnt(const Topology& topology, const std::vector<TagRule>& learnt) {
  std::vector<TagRule> rules = RulesToBe(topology);
  for (const TagRule& rule : learnt) {
    if (rules.size() < kMaxTagRules && !HasRuleLike(rules, rule)) rules.push_back(rule);
  }
  const bool adds = rules != RulesToBe(topology) && !topology.tagging.change;
  return adds ? WithPlannedRules(topology, rules) : topology;
}

MemberChange Pinned(MemberChange change, const Topology& topology) {
  if (auto* const cancel = std::get_if<CancelPlan>(&change)) {
    cancel->turns &= topology.tagging.Cancelled() != topology.tagging;
    cancel->halts = HasMovesToHalt(topology);
  }
  if (auto* const replace = std::get_if<ReplaceMember>(&change)) {
    // The new member gets the weight that the replaced member is planned to have. If the replaced
    // member is planned to leave, its present weight is used.
    if (const TopologyMember* const member = FindMember(topology, replace->node))
      replace->weight = member->weight_to_be() > 0 ? member->weight_to_be() : member->weight;
  }
  return change;
}

std::string WhyNotChange(const MemberChange& change, const Topology& topology,
                         const MemberStateTable& roster, NodeId self) {
  return std::visit(Refusals{topology, roster, self}, change);
}

std::string WhyNotHome(const MoveHome& change, const Topology& topology,
                       const MemberStateTable& roster) {
  return WhyNotMoveHome(topology, change.region, change.is_forced, [&](NodeId node) {
    return roster.IsReached(node) && roster.Answering().contains(node);
  });
}

Topology Changed(const MemberChange& change, const Topology& topology,
                 const MemberStateTable& roster) {
  return std::visit(Effects{topology, roster}, change);
}

}  // namespace cartwheel::cluster
