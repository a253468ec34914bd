// Knows for each partition whether this node *reaches a majority*, and by which node.
//
// It does if it hears an owner that hears a majority of the owners (CoordinatorChoice), itself or
// through one other member. A partition is *cut off* when that has not been so for two rpc
// timeouts. Only then may its commands be sloppy.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "cluster/members/coordinator_choice.h"

namespace cartwheel::cluster {

struct Way {
  bool exists = true;
  // The member that passes commands on, or kNoNode if they go straight to the key's coordinator.
  NodeId via = kNoNode;
  bool lacks_room = false;  // the disks of so many owners are full that the others are no majority
  bool is_cut_off = false;

  bool operator==(const Way&) const = default;
};

class WaysToMajority {
 public:
  struct Parts {
    const Ring& ring;
    const Peers& peers;
    const ReplicaCompleteness& copies;
    const CoordinatorChoice& choice;
    Standings& standings;
  };

  // The objects in `parts` must outlive this object.
  WaysToMajority(NodeId self, const Parts& parts, int64_t rpc_timeout_us)
      : self_(self), parts_(parts), cut_off_after_us_(2 * rpc_timeout_us) {}

  // Whether anything has changed on which the ways depend. Look then finds them anew, and returns
  // true.
  bool is_outdated() const { return changes_ != Changes(); }
  bool Look(int64_t now_us) {
    if (!is_outdated()) return false;
    FindAll(now_us);
    return true;
  }
  void RingChanged() { changes_ = UINT64_MAX; }
  // Call when this node was too busy to hear its peers for `by_us`. That time cuts nothing off.
  void Postpone(int64_t by_us);

  Way To(Partition partition, int64_t now_us) const {
    return are_all_direct_ ? Way() : Find(partition, now_us);
  }
  // Whether the member `node` itself hears an owner that hears a majority.
  bool IsDirectAt(NodeId node, Partition partition) const {
    return parts_.standings.has_nothing_to_say() || parts_.standings.HasWay(node, partition);
  }
  // Whether this node leaves the team's term to an owner that it reaches only through another one.
  bool Defers(const Team& team) const { return DetourOf(team) != kNoNode; }
  // Returns the teams of which some partition is cut off.
  std::vector<TeamId> CutOffTeams(int64_t now_us) const;

 private:
  struct Known {
    NodeId via = kNoNode;  // the member that passes commands on, or kNoNode for the direct way
    bool has_way = true;
    bool lacks_room = false;
    int64_t lost_us = 0;      // since when there is no way, or no room; 0 if there are both
    int64_t switched_us = 0;  // since when the partition is being handed over; 0 if it is not
  };

  uint64_t Changes() const {
    return parts_.peers.health().changes() + parts_.peers.status().changes() +
           parts_.standings.changes() + parts_.copies.changes();
  }
  void FindAll(int64_t now_us);
  void FindFor(const Team& team, PartitionSet& without_way, int64_t now_us);
  bool HearsCompleteOwner(const Team& team, Partition partition) const;
  NodeId RelayFor(Partition partition) const;
  NodeId DetourOf(const Team& team) const;
  Way Find(Partition partition, int64_t now_us) const;

  NodeId self_;
  Parts parts_;
  int64_t cut_off_after_us_;
  uint64_t changes_ = UINT64_MAX;
  bool are_all_direct_ = true;
  PartitionSet without_way_;  // as the peers are told
  std::array<Known, kPartitions> known_{};
};

}  // namespace cartwheel::cluster
