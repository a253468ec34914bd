// Chooses the node that coordinates a command, from the ring and from what this node knows of its
// peers. It changes nothing.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/regions.h"
#include "cluster/members/replica_completeness.h"
#include "cluster/members/ways_to_majority.h"
#include "cluster/repair/tombstone_collector.h"

namespace cartwheel::cluster {

class Routing {
 public:
  struct Parts {
    const ReplicaCompleteness& copies;
    const CoordinatorChoice& choice;
    const WaysToMajority& ways;
    const TombstoneCollector& collector;
    const Regions& regions;
    const bool& joins_slots;  // if false, keys of different slots never count as keys of one team
  };

  // Everything that the arguments refer to must outlive this object.
  Routing(const NodeContext& context, const Parts& parts)
      : self_(context.self),
        store_(context.store),
        ring_(context.ring),
        peers_(context.peers),
        parts_(parts) {}

  // Returns the owner that should coordinate a command on the key: a healthy one, complete if
  // possible, and this node before others. If no owner can be reached, it returns this node, which
  // then stands in. With `writes` it prefers an owner whose disk is not full. A peer that is
  // shutting down is never chosen. A peer that is still starting is chosen only if there is no
  // better one.
  NodeId NearestOwnerOf(const KeyRef& ref, bool writes = false) const;
  // Returns the coordinator of the key's team in this region, which runs all writes of the key.
  // Nodes that know the same about the cluster choose the same coordinator. So the key's writes
  // have one order, whichever gateways the clients use.
  NodeId CoordinatorOf(const KeyRef& ref) const;
  // Returns the owner that is to hold the team's term, or kNoNode if none hears a majority.
  NodeId HolderFor(const Team& team) const { return parts_.choice.Of(team); }
  // Returns the key's coordinator in the home region, or the one in this node's region if `levels`
  // have decides_locally without writes_in_home. Returns this node if the home is needed and cannot
  // be reached.
  NodeId CoordinatorOf(const KeyRef& ref, const Levels& levels) const;
  // Returns the node to which this node sends an exact command that needs the term of the key's
  // team: its coordinator, or a member that reaches it. Returns this node if the command has to
  // wait here.
  NodeId TowardsHolderOf(const KeyRef& ref) const;
  // The same, but for the team in the home region where CoordinatorOf names that.
  NodeId TowardsHolderOf(const KeyRef& ref, const Levels& levels) const;
  // Returns NearestOwnerOf if that node may serve an exact read, and otherwise TowardsHolderOf.
  NodeId ReaderOf(const KeyRef& ref) const;
  // Returns one peer that may serve an exact read of all these partitions, or kNoNode.
  NodeId ReaderOfAll(std::span<const Partition> partitions) const;
  // Whether this node is the one node of the cluster that acts on an event which happens at every
  // owner of the key, such as its expiry. So the event is announced only once. While the home
  // cannot be reached, each other region has such a node too.
  bool SpeaksForAllOwners(const KeyRef& ref) const {
    return CoordinatorOf(ref) == self_ && CoordinatorOf(ref, Levels()) == self_;
  }
  // Returns the number of partitions whose teams have this node as their coordinator.
  size_t CountCoordinated() const;
  // Returns the owners of the key. If the key's coordinator is an owner, it comes first.
  std::vector<NodeId> OwnersInOrder(const KeyRef& ref) const;

  // Whether the keys belong to one team, both in this region and in the home. One term then covers
  // all of them, so that an atomic block can use them together.
  bool AreOfOneTeam(std::string_view key, std::string_view other) const;
  bool AreOfOneTeam(std::span<const std::string_view> keys) const;
  // Whether any two keys belong to one team, in the sense of AreOfOneTeam.
  bool IsOneTeam() const;
  // As AreOfOneTeam, but whatever `joins_slots` says.
  bool HaveOneTeam(Partition one, Partition another) const;

  bool IsHealthy(NodeId node) const { return node == self_ || peers_.IsHealthy(node); }
  bool ReachesMajorityOf(Partition partition) const { return parts_.ways.To(partition, 0).exists; }
  bool IsFull(NodeId node) const { return peers_.status().IsFull(node); }
  // Whether the node is healthy, and is neither starting nor shutting down.
  bool Serves(NodeId node) const {
    return IsHealthy(node) && peers_.status().PhaseOf(node) == PeerPhase::kServes;
  }
  // Returns the healthy members, including this node, in ascending order of their ids.
  std::vector<NodeId> Healthy() const;

 private:
  NodeId CoordinatorOf(const KeyRef& ref, Partition partition) const;
  bool MayServeExactRead(NodeId owner, Partition partition) const;
  void SortForReads(TeamId& owners) const;
  bool TakesCommands(NodeId node) const {
    return IsHealthy(node) && peers_.status().PhaseOf(node) != PeerPhase::kStops;
  }

  NodeId self_;
  Replica& store_;
  const Ring& ring_;
  const Peers& peers_;
  Parts parts_;
};

}  // namespace cartwheel::cluster
