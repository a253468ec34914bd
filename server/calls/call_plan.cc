#include "server/calls/call_plan.h"

#include "storage/check.h"

namespace cartwheel::server {
namespace {

// A script may use keys that it has not declared. If the cluster is one team, the coordinator of
// all keys is known, so even a script without keys runs there as a decision.
bool IsDecision(const CallShape& shape, const KeyPlaces& places) {
  return shape.wants_term() && (shape.keys > 0 || (shape.is_block && places.is_one_team));
}

bool MayUseSeveralTeams(const CallShape& shape, const KeyPlaces& places) {
  const bool has_one_key = shape.keys <= 1 && !shape.is_block && !shape.has_unnamed_keys;
  return !has_one_key && !places.is_one_team &&
         (places.has_several_teams || shape.finds_keys || shape.has_unnamed_keys);
}

// A write that merges has to go on without a majority, and outside of the home it must not wait for
// another region. So it is a spanning block only while all is well.
bool MustBeAtomic(const CallShape& shape, const KeyPlaces& places) {
  return shape.is_block || IsDecision(shape, places) ||
         (shape.may_become_block && (places.is_all_well || shape.ordering == Ordering::kInHome));
}

bool KeepsOrderAt(cluster::NodeId node, const CallShape& shape, const KeyPlaces& places) {
  return !shape.only_reads && shape.stands_in_line && node != places.self &&
         !places.has_writes_back;
}

CallPlan PlanWithoutBlock(const CallShape& shape, const KeyPlaces& places) {
  // A team refuses decisions when it hands a partition over. Only a decision that has overlapped
  // with no other write can then be tried again.
  if (IsDecision(shape, places)) {
    return {CallWay::kDecision, places.decider,
            KeepsOrderAt(places.decider, shape, places) && !places.is_moving};
  }
  if (shape.keys == 0) return {CallWay::kAtNode, places.self};
  if (!places.has_several_nodes)
    return {CallWay::kAtNode, places.of_first_key,
            KeepsOrderAt(places.of_first_key, shape, places)};
  // The nearest owners of a team's keys differ if one of them rebuilds some of these keys.
  if (shape.only_reads && !places.has_several_teams) return {CallWay::kAtNode, places.coordinator};
  if (shape.can_be_split) return {CallWay::kByKey};
  // A write goes to the coordinator of its first key, because it may need the term of that key's
  // team, and no other node should take that term away from the coordinator.
  return {CallWay::kAtNode, shape.only_reads ? places.self : places.of_first_key};
}

CallPlan FirstPlan(const CallShape& shape, const KeyPlaces& places) {
  const bool may_use_several_teams = MayUseSeveralTeams(shape, places);
  if (may_use_several_teams && MustBeAtomic(shape, places)) return {CallWay::kSpanning};
  const CallPlan plan = PlanWithoutBlock(shape, places);
  if (plan.way != CallWay::kAtNode) return plan;
  if (shape.has_unnamed_keys || (shape.is_block && places.has_tag_rules))
    return {CallWay::kKept, plan.node};
  if (shape.is_block ? !places.is_one_team : may_use_several_teams && !shape.can_be_split)
    return {CallWay::kKept, plan.node, plan.keeps_order};
  if (plan.node != places.self) return plan;
  if (places.with_index != cluster::kNoNode)
    return {.way = CallWay::kAtNode, .node = places.with_index, .is_detour = true};
  return plan;
}

CallPlan LaterPlan(const CallShape& shape, const KeyPlaces& places) {
  if (places.has_several_teams && shape.wants_term()) return {CallWay::kSpanning};
  return {CallWay::kDecision, places.decider};
}

}  // namespace

CallPlan PlanOf(const CallShape& shape, const KeyPlaces& places) {
  storage::Check(shape.keys > 1 || !(places.has_several_teams || places.has_several_nodes),
                 "one key has one team and one node");
  const CallAttempt attempt = shape.history.attempt;
  const CallPlan plan = attempt == CallAttempt::kFirst   ? FirstPlan(shape, places)
                        : attempt == CallAttempt::kLater ? LaterPlan(shape, places)
                                                         : PlanWithoutBlock(shape, places);
  storage::Check((plan.node == cluster::kNoNode) ==
                     (plan.way == CallWay::kByKey || plan.way == CallWay::kSpanning),
                 "a plan names a node, unless the call runs at several");
  return plan;
}

}  // namespace cartwheel::server
