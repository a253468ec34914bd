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
  return !places.is_one_team &&
         (places.has_several_teams || shape.finds_keys || shape.has_unnamed_keys);
}

CallWay WayOverTeams(const CallShape& shape, const KeyPlaces& places) {
  if (!shape.can_be_split || shape.wants_term()) return CallWay::kSpanning;
  if (shape.only_reads) return CallWay::kValidated;
  return places.is_cut_off ? CallWay::kByTeam : CallWay::kSpanning;
}

CallPlan PlanAtOneNode(const CallShape& shape, const KeyPlaces& places) {
  if (shape.history.is_later || IsDecision(shape, places))
    return {CallWay::kDecision, places.decider};
  // The nearest owners of a team's keys differ if one of them rebuilds some of these keys.
  const cluster::NodeId node = shape.keys == 0                                ? places.self
                               : shape.only_reads && places.has_several_nodes ? places.coordinator
                                                                              : places.of_first_key;
  const bool may_be_refused = shape.has_unnamed_keys || shape.tracks_reads || places.may_part ||
                              (shape.is_block && (places.has_tag_rules || !places.is_one_team));
  if (may_be_refused) return {CallWay::kKept, node};
  if (node == places.self && places.with_index != cluster::kNoNode)
    return {.way = CallWay::kAtNode, .node = places.with_index, .is_detour = true};
  return {CallWay::kAtNode, node};
}

}  // namespace

CallPlan PlanOf(const CallShape& shape, const KeyPlaces& places) {
  storage::Check(shape.keys > 1 || !(places.has_several_teams || places.has_several_nodes),
                 "one key has one team and one node");
  if (shape.flushes) return {CallWay::kSpanning};
  if (MayUseSeveralTeams(shape, places)) return {WayOverTeams(shape, places)};
  const CallPlan plan = PlanAtOneNode(shape, places);
  storage::Check(plan.node != cluster::kNoNode, "a call of one team has a node");
  return plan;
}

CallPlan PlanOfBatch(bool may_be_validated) {
  return {may_be_validated ? CallWay::kValidated : CallWay::kSpanning};
}

}  // namespace cartwheel::server
