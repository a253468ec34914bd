// Chooses the node that coordinates a command, from the ring and from what this node knows of its
// peers. It changes nothing.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/regions.h"
#include "cluster/members/copies_known.h"
#include "cluster/repair/tombstone_collector.h"

namespace cartwheel::cluster {

class Routing {
 public:
  struct Parts {
    const CopiesKnown& copies;
    const CoordinatorChoice& choice;
    const TombstoneCollector& collector;
    const Regions& regions;
    const bool& joins_slots;  // otherwise each slot counts as a team of its own
  };

  // All references outlive it.
  Routing(const NodeContext& context, const Parts& parts)
      : self_(context.self),
        store_(context.store),
        ring_(context.ring),
        peers_(context.peers),
        parts_(parts) {}

  // Returns a healthy owner of the key: a complete one if possible, and this node before others. If
  // no owner can be reached, this node stands in for one. For a write it prefers an owner whose
  // disk is not full. A peer that stops is never chosen, and one that starts only for want of a
  // better one.
  NodeId NearestOwnerOf(const KeyRef& ref, bool writes = false) const;
  // The coordinator of all writes of the key: that of its team. All nodes that know the same choose
  // the same, so a key has one order, whichever nodes its clients ask.
  NodeId CoordinatorOf(const KeyRef& ref) const;
  // Returns the key's coordinator in the home region, unless the levels ask for this node's region.
  // Returns this node if the home cannot be reached.
  NodeId CoordinatorOf(const KeyRef& ref, const Levels& levels) const;
  // Whether this node is the one in the whole cluster to tell what happens at all owners of a key.
  // While the home cannot be reached, each other region has such a node too.
  bool SpeaksForAllOwners(const KeyRef& ref) const {
    return CoordinatorOf(ref) == self_ && CoordinatorOf(ref, Levels()) == self_;
  }
  // Returns how many partitions are of the teams that have chosen this node.
  size_t CountCoordinated() const;
  // Returns the owners of the key, CoordinatorOf first if that is one of them.
  std::vector<NodeId> OwnersInOrder(const KeyRef& ref) const;

  // Whether one term covers the keys, here and in the home, so that a block on them is whole.
  bool AreOfOneTeam(std::string_view key, std::string_view other) const;
  bool AreOfOneTeam(std::span<const std::string_view> keys) const;
  // Whether AreOfOneTeam holds for all keys.
  bool IsOneTeam() const;

  bool IsHealthy(NodeId node) const { return node == self_ || peers_.IsHealthy(node); }
  bool IsFull(NodeId node) const { return peers_.status().IsFull(node); }
  // Whether the node is a good choice as a coordinator.
  bool Serves(NodeId node) const {
    return IsHealthy(node) && peers_.status().PhaseOf(node) == PeerPhase::kServes;
  }
  // The healthy members, this node too, ascending.
  std::vector<NodeId> Healthy() const;

 private:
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
