// Judges which peers answer.
//
// A link that stands says little: a stopped process, or a network that drops packets, keeps it for
// minutes. So a peer is *silent* when it has said nothing for too long. Gossip (gossip.h) never
// makes a peer silent; it only gives the peer less time. Otherwise a node that was cut off, and has
// taken all others for dead, would make them take each other for dead when it comes back.
#pragma once

#include <boost/container/flat_set.hpp>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/members/peer_latency.h"
#include "cluster/members/peer_table.h"

namespace cartwheel::cluster {

class PeerHealth {
 public:
  // `latency` outlives it.
  explicit PeerHealth(const PeerLatency& latency) : latency_(latency) {}

  void SetPeers(std::span<const NodeId> peers);
  // `peer` must be one of SetPeers.
  void LinkUp(NodeId peer, int64_t now_us);
  void LinkDown(NodeId peer);

  size_t size() const { return peers_.size(); }
  bool IsPeer(NodeId node) const { return peers_.Find(node) != nullptr; }
  bool IsLinked(NodeId node) const {
    const Link* const link = peers_.Find(node);
    return link != nullptr && link->is_up;
  }
  std::vector<NodeId> Linked() const;
  // Whether the peer is linked, and not silent. `changes` grows whenever that changes for a peer.
  bool Answers(NodeId node) const {
    const Link* const link = peers_.Find(node);
    return link != nullptr && link->is_up && !link->is_silent;
  }
  uint64_t changes() const { return changes_; }
  // Returns the peers that have fallen silent since the last call.
  std::vector<NodeId> TakeSilenced() { return std::exchange(silenced_, {}); }

  // --- Signs of life

  // Any message of the peer shows that it is alive.
  void Heard(NodeId node, int64_t now_us);
  int64_t HeardAt(NodeId node) const;
  // The peer is alive, and has been unable to answer for `worked_us`. Returns the part of that time
  // which no earlier call has covered.
  int64_t NoteWork(NodeId node, int64_t worked_us, int64_t now_us);
  // Returns the time of the last NoteWork, or nullopt if there was none since the link came up.
  std::optional<int64_t> WorkedAt(NodeId node) const;
  // Returns the time from which a timeout counts for a question to the peer: `asked_us`, or the end
  // of the peer's long work since then, and then the round trip.
  int64_t OwesAnswerSince(NodeId node, int64_t asked_us) const;
  // This node could not listen for so long, so that time is no silence of its peers.
  void Postpone(int64_t by_us);

  // --- Silence, which lasts until the peer is heard again

  // The peer has let a request go unanswered, and has said nothing else meanwhile.
  void Missed(NodeId node);
  // Makes the peer silent if it has said nothing since `asked_us`, and has had `timeout_us` for the
  // answer (see OwesAnswerSince).
  void MissedIfUnheard(NodeId node, int64_t asked_us, int64_t timeout_us, int64_t now_us);
  // Makes the linked peers silent that have said nothing for so long.
  void SilenceUnheard(int64_t for_us, int64_t now_us);
  // The peer becomes silent unless it is heard by `due_us` plus a round trip. Returns false if the
  // peer is accused already, or does not answer anyway.
  bool Accuse(NodeId node, int64_t due_us);
  void JudgeAccused(int64_t now_us);
  int64_t NextDeadline() const { return next_due_us_; }

  // Writes do not wait for a peer that is passed over (its lease is revoked). That ends when the
  // peer answers a copy or a ping in time. PassOver returns false if the peer was passed over
  // already.
  bool PassOver(NodeId node) { return passed_over_.insert(node).second; }
  bool IsPassedOver(NodeId node) const { return passed_over_.contains(node); }
  void WaitForAgain(NodeId node) { passed_over_.erase(node); }

 private:
  struct Link {
    bool is_up = false;
    bool is_silent = false;
    int64_t due_us = 0;  // of an accused peer; otherwise 0
    int64_t heard_us = 0;
    int64_t unheard_us = 0;  // the time since then in which this node could not listen
    std::optional<int64_t> worked_at_us;
  };

  void Silence(NodeId node, Link& link);

  const PeerLatency& latency_;
  PeerTable<Link> peers_;
  std::vector<NodeId> silenced_;
  boost::container::flat_set<NodeId> passed_over_;
  uint64_t changes_ = 0;
  int64_t next_due_us_ = INT64_MAX;
};

}  // namespace cartwheel::cluster
