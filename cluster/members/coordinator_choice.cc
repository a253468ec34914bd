#include "cluster/members/coordinator_choice.h"

namespace cartwheel::cluster {

NodeId CoordinatorChoice::Of(const Team& team) const {
  NodeId best = kNoNode;
  Drawbacks fewest;
  for (const NodeId node : team.ranked) {
    if (!TakesCommands(node)) continue;
    const Drawbacks its = DrawbacksOf(node, team);
    if (its == Drawbacks()) return node;
    if (best != kNoNode && fewest <= its) continue;
    best = node;
    fewest = its;
  }
  return best;
}

bool CoordinatorChoice::TakesCommands(NodeId node) const {
  return node == self_ ||
         (peers_.IsHealthy(node) && peers_.status().PhaseOf(node) != PeerPhase::kStops);
}

CoordinatorChoice::Drawbacks CoordinatorChoice::DrawbacksOf(NodeId node, const Team& team) const {
  const PeerPhase phase =
      node == self_ ? peers_.status().own_phase() : peers_.status().PhaseOf(node);
  Drawbacks drawbacks{.starts_or_stops = phase != PeerPhase::kServes,
                      .is_full = peers_.status().IsFull(node),
                      .rebuilds = !copies_.IsCompleteIn(node, team.partitions)};
  if (standings_.has_nothing_to_say()) return drawbacks;
  drawbacks.has_no_vote = !standings_.HasVote(node, team.partitions);
  drawbacks.is_behind = standings_.IsBehind(node);
  for (const NodeId other : team.owners) drawbacks.broken_links += standings_.IsBroken(node, other);
  return drawbacks;
}

}  // namespace cartwheel::cluster
