// The teams of a ring. A team is a set of owners: all partitions with the same owners share one
// coordinator, one term, one lease and one log.
//
// Every node computes the same table from the same owners. The health of nodes does not change it.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <span>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/slot.h"

namespace cartwheel::cluster {

// The owners of a team, sorted by id.
using TeamId = boost::container::small_vector<NodeId, 5>;

TeamId TeamIdOf(std::span<const NodeId> owners);

struct Team {
  TeamId owners;
  TeamId ranked;  // the owners again, in the order in which they are preferred as coordinator
  PartitionSet partitions;
};

class TeamTable {
 public:
  TeamTable() = default;
  // `owners` has the team of each partition. The constructor ranks the owners of each team so that
  // all nodes are first for about equally many partitions. If a node fails, its partitions spread
  // evenly over the nodes that are ranked next. If there is only one team, its owners rank by id.
  explicit TeamTable(std::span<const TeamId> owners);

  // Returns all teams, sorted by Team::owners.
  std::span<const Team> all() const { return teams_; }
  const Team& Of(Partition partition) const { return teams_[index_of_[partition]]; }
  size_t IndexOf(Partition partition) const { return index_of_[partition]; }
  bool AreOfOne(Partition a, Partition b) const { return index_of_[a] == index_of_[b]; }
  // Returns nullptr if no partition has these owners.
  const Team* Find(const TeamId& owners) const;

 private:
  void Rank();

  std::vector<Team> teams_;
  std::vector<uint16_t> index_of_;  // for each partition, the index of its team in `teams_`
};

}  // namespace cartwheel::cluster
