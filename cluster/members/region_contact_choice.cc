#include "cluster/members/region_contact_choice.h"

#include <algorithm>

namespace cartwheel::cluster {

NodeId RegionContactChoice::DeciderIn(const Ring::Region& region, Partition partition) const {
  const std::vector<NodeId>& holders = region.holders[partition];
  if (const NodeId chosen = choice_.Of(region.teams.Of(partition)); chosen != kNoNode)
    return chosen;
  const auto healthy =
      std::ranges::find_if(holders, [this](NodeId node) { return peers_.IsHealthy(node); });
  return healthy == holders.end() ? kNoNode : *healthy;
}

NodeId RegionContactChoice::ReceiverIn(const Ring::Region& region, Partition partition) const {
  const std::vector<NodeId>& holders = region.holders[partition];
  const auto is_in_quorum = [&](NodeId node) { return ring_.Owns(node, partition); };
  if (std::ranges::any_of(holders, is_in_quorum)) return kNoNode;
  if (const NodeId decider = DeciderIn(region, partition); decider != kNoNode) return decider;
  const auto alive =
      std::ranges::find_if(holders, [this](NodeId node) { return !ring_.IsGone(node); });
  return alive == holders.end() ? kNoNode : *alive;
}

RegionContactChoice::Count RegionContactChoice::CountOf(Partition partition) const {
  Count count;
  for (const Ring::Region& region : ring_.regions()) {
    const NodeId receiver = ReceiverIn(region, partition);
    if (receiver == kNoNode) continue;
    ++count.keeping;
    if (peers_.IsHealthy(receiver)) ++count.reached;
  }
  return count;
}

}  // namespace cartwheel::cluster
