#include "server/features/search/owner_choice.h"

#include <algorithm>
#include <tuple>

namespace cartwheel::server {

// Without leases, only the holder of a term knows that it is up to date.
PartitionsByNode ChooseOwners(cluster::Node& node, cluster::PartitionSet wanted,
                              const PartitionsByNode& refused, bool is_exact) {
  const bool needs_holder = is_exact && !node.teams().are_leases_enabled();
  PartitionsByNode able;
  for (const cluster::Team& team : node.ring().teams().all()) {
    if ((team.partitions & wanted).none()) continue;
    for (const cluster::NodeId owner : team.owners) {
      if (node.routing().IsHealthy(owner) &&
          (!needs_holder || owner == node.routing().HolderFor(team)))
        able[owner] |= team.partitions;
    }
  }
  for (const auto& [owner, partitions] : refused) able[owner] &= ~partitions;
  PartitionsByNode chosen;
  while (wanted.any() && !able.empty()) {
    const auto best = std::ranges::max_element(able, {}, [&](const auto& each) {
      const cluster::NodeId owner = each.first;
      return std::tuple(owner == node.self(), !node.peers().health().IsDoubted(owner),
                        node.routing().Serves(owner), node.ring().IsInOwnZone(owner),
                        (each.second & wanted).count());
    });
    if ((best->second & wanted).any()) chosen[best->first] = best->second & wanted;
    wanted &= ~best->second;
    able.erase(best);
  }
  return chosen;
}

}  // namespace cartwheel::server
