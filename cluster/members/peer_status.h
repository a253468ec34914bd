// Keeps what each peer has said of itself.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <utility>

#include "cluster/base/node_id.h"
#include "cluster/base/slot.h"
#include "cluster/members/peer_table.h"
#include "cluster/record/dot.h"

namespace cartwheel::cluster {

// The phase says whether a node is ready to coordinate commands: it is in kServes, but not while it
// starts or stops. The node works as a replica in every phase.
enum class PeerPhase : uint8_t { kStarts, kServes, kStops };

class PeerStatus {
 public:
  explicit PeerStatus(NodeId self) : self_(self) {}

  void SetPeers(std::span<const NodeId> peers) { peers_.SetPeers(peers); }
  // Resets the peer's status for a new link: the peer counts as kServes, and its disk as not full,
  // until it says otherwise. `peer` must be among the peers given to SetPeers.
  void LinkUp(NodeId peer);

  // Returns the peer's phase. Returns kServes for a node that is not a peer, which includes this
  // node itself. Use own_phase for this node.
  PeerPhase PhaseOf(NodeId node) const {
    const Said* const said = peers_.Find(node);
    return said == nullptr ? PeerPhase::kServes : said->phase;
  }
  void SetPhase(NodeId node, PeerPhase phase);
  // The phase that this node has told its peers.
  PeerPhase own_phase() const { return own_phase_; }
  void SetOwnPhase(PeerPhase phase) { changes_ += std::exchange(own_phase_, phase) != phase; }

  // Whether the node's disk is full. Such a node stores no values, so writes go to other nodes
  // first. `node` may be this node.
  bool IsFull(NodeId node) const {
    const Said* const said = peers_.Find(node);
    return said == nullptr ? node == self_ && is_full_ : said->is_full;
  }
  void SetFull(NodeId node, bool is_full);

  // Grows whenever a phase changes, or whether a disk is full.
  uint64_t changes() const { return changes_; }

  // Returns the actor of the peer's replica, or an empty actor if the peer has not named one.
  ActorId ActorAt(NodeId node, Partition partition) const {
    const Said* const said = peers_.Find(node);
    return said == nullptr ? ActorId{} : said->actors[partition];
  }
  void LearnActor(NodeId node, Partition partition, ActorId actor) {
    Said* const said = peers_.Find(node);
    if (said != nullptr && actor != ActorId{}) said->actors[partition] = actor;
  }

 private:
  struct Said {
    bool is_full = false;
    PeerPhase phase = PeerPhase::kServes;
    // The actors are kept when the link breaks. A peer that comes back with a new actor names that
    // actor in its answers, which replaces the old one here.
    std::array<ActorId, kPartitions> actors{};
  };

  NodeId self_;
  PeerTable<Said> peers_;
  bool is_full_ = false;
  uint64_t changes_ = 0;
  PeerPhase own_phase_ = PeerPhase::kServes;
};

}  // namespace cartwheel::cluster
