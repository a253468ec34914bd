// Makes a node of this release speak as one of release 0.3 does to the nodes that are upgraded.
//
// Its log stays inside. They get a question for the promise of each partition instead of a
// take-over, and copies with a term instead of entries (cluster/decision/release_03.h). Nodes that
// both play the part use their log between them.
//
// Release 0.3 has doubts for a decision that has reached only some owners. The part has none: it
// drops what was not chosen. So its world begins no fault while an entry is on its way.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/decision/team_talk.h"
#include "cluster/ring/ring.h"

namespace cartwheel::sim {

class PlayedRelease03 {
 public:
  using FramesByPeer = std::vector<std::pair<cluster::NodeId, std::string>>;

  // `ring` is the node's, and outlives it.
  explicit PlayedRelease03(const cluster::Ring& ring) : ring_(ring) {}

  void UpgradedPeerUp(cluster::NodeId peer) { upgraded_[peer] = {}; }
  void PeerDown(cluster::NodeId peer) { upgraded_.erase(peer); }
  bool IsUpgraded(cluster::NodeId peer) const { return upgraded_.contains(peer); }
  // Takes what the node sends to an upgraded peer.
  void Say(cluster::NodeId to, std::string_view frames);
  // Sees what the node receives. It is a CHECK that release 0.3 would understand it.
  void Hear(cluster::NodeId from, const cluster::Message& message);

  // What the node has said, in the words of release 0.3.
  FramesByPeer TakeOutput();
  // What the answers mean for its log, one frame each.
  FramesByPeer TakeAnswers();

 private:
  struct Append {
    cluster::Term term;
    cluster::LogIndex start;
    cluster::LogIndex after;
    std::vector<std::string> entries;
  };
  // An upgraded owner in one team. It gets one Append at a time, so it takes them in order.
  struct Follower {
    uint64_t round = 0;
    cluster::Term asked = cluster::kNoTerm;
    size_t promises = 0;  // of partitions, for that term
    cluster::LogAck ack{};
    std::deque<Append> appends;
    std::set<cluster::RequestId> awaited;  // for the first of them
    cluster::Refusal refusal = cluster::Refusal::kNone;
  };
  struct Peer {
    std::map<cluster::TeamId, Follower> teams;
    std::string output;
    std::vector<std::string> answers;
    std::vector<std::string> later_terms;  // answers too, which wait for those of other peers
  };

  void Translate(Peer& peer, const cluster::TeamMessage& message);
  void AskPromise(Peer& peer, cluster::Partition partition, cluster::Term term) const;
  void SendNext(Peer& peer, const cluster::TeamId& team, Follower& follower);
  std::string CopiesOf(const Append& append, Follower& follower);
  std::string KeyOf(const cluster::TeamId& team) const;
  cluster::RequestId Await(Follower& follower);
  void On(Peer& peer, const cluster::TellPromise& promise) const;
  void OnReply(Peer& peer, cluster::RequestId id, cluster::Refusal refusal);
  void Answer(Peer& peer, const cluster::TeamId& team, const cluster::TeamWord& word) const;

  const cluster::Ring& ring_;
  std::map<cluster::NodeId, Peer> upgraded_;
  uint64_t last_id_ = uint64_t{1} << 47;  // the node's own requests never get so far
};

}  // namespace cartwheel::sim
