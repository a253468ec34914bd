// Keeps what the members say about each other. With that, all members choose the same coordinators
// even while a single link is broken, or while an owner that was away still catches up.
//
// Each node sends its Standing (wire/owner_talk.h) to all peers when the Standing changes, and when
// a link comes up. A node's Standing counts only while that node answers. The two ends of a broken
// link cannot talk, so the other nodes tell each end that the other end does not reach it.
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
  // `ring` and `peers` outlive this object.
  Standings(NodeId self, const Ring& ring, Peers& peers)
      : self_(self), ring_(ring), peers_(peers) {}

  // Works out this node's own standing, and sends it to the peers if it has changed.
  void Look(const Hints& hints, int64_t now_us);
  // Sets the partitions in whose teams this node's vote does not count, because the node has lost
  // its part of the team's log. The next Look tells the peers.
  void SetWithoutVote(const PartitionSet& partitions);
  // The same for Standing::without_way.
  void SetWithoutWay(const PartitionSet& partitions);
  void PeerUp(NodeId peer, const Hints& hints, int64_t now_us);
  void On(NodeId from, Standing message, int64_t now_us);

  // Grows whenever a standing changes.
  uint64_t changes() const { return changes_; }
  // Returns when the latest loss of a link began that this node knows of: when the link closed, or
  // when the question was asked that has got no answer.
  int64_t latest_loss_us() const { return latest_loss_us_; }

  bool has_nothing_to_say() const { return said_.empty(); }
  // Whether `node` says that it does not reach `other`.
  bool Misses(NodeId node, NodeId other) const;

  bool IsBroken(NodeId a, NodeId b) const { return Misses(a, b) || Misses(b, a); }
  // Whether another member still has hints for `node` from the time when `node` was away.
  bool IsBehind(NodeId node) const;
  bool HasVote(NodeId node, const PartitionSet& partitions) const;
  bool HasWay(NodeId node, Partition partition) const;

 private:
  struct Said {
    Standing standing;
    PartitionSet without_vote;
    PartitionSet without_way;
  };

  // Returns the node's standing, or nullptr if the standing is empty or the node does not answer.
  const Said* SaidBy(NodeId node) const;
  void Note(NodeId from, const Standing& message);
  void TellAll(int64_t now_us);

  NodeId self_;
  const Ring& ring_;
  Peers& peers_;
  boost::container::flat_map<NodeId, Said> said_;  // has no entry for an empty standing
  Standing own_;
  // For each peer, since its link came up: the last standing sent to it, and the highest sequence
  // number received from it. That number keeps a delayed message from replacing a newer one.
  std::map<NodeId, Standing> told_;
  std::map<NodeId, uint64_t> heard_sequence_;
  uint64_t sequence_ = 0;
  std::vector<Partition> without_vote_;
  std::vector<Partition> without_way_;
  bool is_exact_ = false;  // as the peers were last told
  uint64_t changes_ = 0;
  int64_t latest_loss_us_ = 0;
  // The peers to which this node has delivered all its hints since they were last away.
  std::set<NodeId> caught_up_;
  uint64_t peer_changes_ = UINT64_MAX;  // PeerHealth::changes() at the last call of Look
};

}  // namespace cartwheel::cluster
