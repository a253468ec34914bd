// What the members say about each other, so that all of them choose the same coordinators also
// while a single link is broken, or while an owner that is back catches up.
//
// Each node tells its Standing to all peers when it changes, and when a link comes up. What a node
// has said counts only while it answers. The two ends of a broken link cannot tell each other, so
// the other nodes pass on to each end that it is missed.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <map>
#include <set>

#include "cluster/members/peers.h"
#include "cluster/replica/hints.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/owner_talk.h"

namespace cartwheel::cluster {

class Standings {
 public:
  // Both outlive it.
  Standings(NodeId self, const Ring& ring, Peers& peers)
      : self_(self), ring_(ring), peers_(peers) {}

  // Works out this node's own standing, and sends it to the peers if it has changed.
  void Look(const Hints& hints);
  // The partitions in whose teams this node's vote does not count.
  void SetWithoutVote(const PartitionSet& partitions);
  void PeerUp(NodeId peer, const Hints& hints);
  void On(NodeId from, Standing message);

  bool has_nothing_to_say() const { return said_.empty(); }
  // Whether the node says that it does not reach the other one.
  bool Misses(NodeId node, NodeId other) const;

  bool IsBroken(NodeId a, NodeId b) const { return Misses(a, b) || Misses(b, a); }
  // Whether another member still has hints for `node` from the time when `node` was away.
  bool IsBehind(NodeId node) const;
  bool HasVote(NodeId node, const PartitionSet& partitions) const;

 private:
  struct Said {
    Standing standing;
    PartitionSet without_vote;
  };

  // Returns nullptr if the node says nothing that counts.
  const Said* SaidBy(NodeId node) const;
  void Note(NodeId from, const Standing& message);
  void TellAll();

  NodeId self_;
  const Ring& ring_;
  Peers& peers_;
  boost::container::flat_map<NodeId, Said> said_;  // without those that are empty
  Standing own_;
  // For each peer's present link: the standing that was sent last, and the highest sequence that
  // was received. A message that comes late must not replace a later one.
  std::map<NodeId, Standing> told_;
  std::map<NodeId, uint64_t> heard_sequence_;
  uint64_t sequence_ = 0;
  std::vector<Partition> without_vote_;
  std::set<NodeId> caught_up_;          // they have had all their hints since they were last away
  uint64_t peer_changes_ = UINT64_MAX;  // at the last look
};

}  // namespace cartwheel::cluster
