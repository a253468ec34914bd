#include "cluster/members/partition_health.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace cartwheel::cluster {
namespace {

class Answering {
 public:
  explicit Answering(const Sight& sight) {
    for (const Member& member : sight.ring.members()) {
      if (sight.answers(member.node)) nodes_.push_back(member.node);
    }
  }

  bool Has(NodeId node) const { return std::ranges::binary_search(nodes_, node); }
  size_t Among(std::span<const NodeId> nodes) const {
    return static_cast<size_t>(std::ranges::count_if(nodes, [this](NodeId it) { return Has(it); }));
  }

 private:
  std::vector<NodeId> nodes_;  // ascending
};

std::vector<NodeId> OwnersInHome(const Ring& ring, Partition partition) {
  std::vector<NodeId> owners;
  for (const NodeId owner : ring.OwnersEverywhereOf(partition)) {
    if (std::ranges::binary_search(ring.home_region().members, owner)) owners.push_back(owner);
  }
  return owners;
}

}  // namespace

ServiceHealth HealthOf(const Sight& sight, const Levels& levels) {
  const Ring& ring = sight.ring;
  const Answering answering(sight);
  const size_t near = answering.Among(ring.near());
  const bool decides_here = levels.decides_locally || &ring.own_region() == &ring.home_region();
  ServiceHealth health{.least_copies = SIZE_MAX};
  for (const Team& team : ring.teams().all()) {
    const bool is_well = std::ranges::all_of(team.owners, [&](NodeId owner) {
      return answering.Has(owner) && sight.copies.IsCompleteIn(owner, team.partitions);
    });
    const Levels needed = levels.Over(team.owners.size());
    const size_t alive = answering.Among(team.owners);
    for (const Partition partition : ListOf(team.partitions)) {
      const auto has_copy = [&](NodeId owner) {
        return answering.Has(owner) && sight.copies.IsComplete(owner, partition);
      };
      const size_t copies =
          is_well ? alive : static_cast<size_t>(std::ranges::count_if(team.owners, has_copy));
      health.least_copies = std::min(health.least_copies, copies);
      health.without_owner += copies == 0 ? 1 : 0;
      // Stand-ins count for R and W, but lack the owners' data. So a read needs an owner.
      health.unreadable += alive == 0 || std::cmp_less(near, needed.r) ? 1 : 0;
      health.unwritable += std::cmp_less(near, needed.w) ? 1 : 0;

      size_t deciders = team.owners.size();
      size_t deciders_alive = alive;
      if (!decides_here) {
        const std::vector<NodeId> in_home = OwnersInHome(ring, partition);
        deciders = in_home.size();
        deciders_alive = answering.Among(in_home);
      }
      const size_t majority = MajorityOf(deciders);
      if (decides_here ? !sight.reaches_majority(partition) : deciders_alive < majority) {
        ++health.undecidable;
      } else if (deciders_alive < deciders && deciders_alive <= majority) {
        ++health.without_spare;
      }
    }
  }
  return health;
}

}  // namespace cartwheel::cluster
