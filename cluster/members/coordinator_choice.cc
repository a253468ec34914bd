#include "cluster/members/coordinator_choice.h"

#include <algorithm>

namespace cartwheel::cluster {

NodeId CoordinatorChoice::Of(const Team& team, std::span<const NodeId> holders) const {
  if (const NodeId earlier = OfRelease03(team, holders); earlier != kNoNode) return earlier;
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

// Returns the owner of release 0.3 that should coordinate, or kNoNode. Such an owner cannot follow
// a log, so it has to be the coordinator as long as it serves (decision/release_03.h). `order` is
// the order in which the nodes of that release choose, so that all nodes choose the same owner.
NodeId CoordinatorChoice::OfRelease03(const Team& team, std::span<const NodeId> holders) const {
  if (!peers_.status().has_release_03()) return kNoNode;
  const auto order =
      team.partitions.all() ? std::span(team.owners.data(), team.owners.size()) : holders;
  const auto first = std::ranges::find_if(order, [&](NodeId node) {
    return peers_.status().IsOfRelease03(node) && std::ranges::binary_search(team.owners, node) &&
           peers_.IsWell(node) && peers_.status().PhaseOf(node) == PeerPhase::kServes &&
           copies_.IsCompleteIn(node, team.partitions);
  });
  return first == order.end() ? kNoNode : *first;
}

}  // namespace cartwheel::cluster
