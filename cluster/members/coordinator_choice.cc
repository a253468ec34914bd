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

bool CoordinatorChoice::HearsMajority(NodeId node, const Team& team, bool needs_room) const {
  size_t alive = 0;
  size_t heard = 0;
  size_t voting = 0;
  size_t complete = 0;
  for (const NodeId owner : team.owners) {
    if (owner != node && ring_.IsGone(owner)) continue;
    ++alive;
    if (standings_.IsBroken(node, owner) || (needs_room && peers_.status().IsFull(owner))) continue;
    ++heard;
    voting += standings_.HasVote(owner, team.partitions) ? 1 : 0;
    complete += copies_.IsCompleteIn(owner, team.partitions) ? 1 : 0;
  }
  const size_t majority = std::min(MajorityOf(team.owners.size()), alive);
  return voting >= majority || (heard == alive && complete >= majority);
}

bool CoordinatorChoice::TakesCommands(NodeId node) const {
  return node == self_ ||
         (peers_.health().Answers(node) && peers_.status().PhaseOf(node) != PeerPhase::kStops);
}

CoordinatorChoice::Drawbacks CoordinatorChoice::DrawbacksOf(NodeId node, const Team& team) const {
  const PeerPhase phase =
      node == self_ ? peers_.status().own_phase() : peers_.status().PhaseOf(node);
  Drawbacks drawbacks{.starts_or_stops = phase != PeerPhase::kServes,
                      .is_full = peers_.status().IsFull(node),
                      .rebuilds = !copies_.IsCompleteIn(node, team.partitions)};
  if (standings_.has_nothing_to_say()) return drawbacks;
  drawbacks.lacks_majority = !HearsMajority(node, team, /*needs_room=*/false);
  drawbacks.has_no_vote = !standings_.HasVote(node, team.partitions);
  drawbacks.is_behind = standings_.IsBehind(node);
  for (const NodeId other : team.owners) drawbacks.broken_links += standings_.IsBroken(node, other);
  return drawbacks;
}

}  // namespace cartwheel::cluster
