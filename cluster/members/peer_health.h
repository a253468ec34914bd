// Judges which peers answer.
//
// An open link does not prove that the peer is alive: with a stopped process, or a network that
// drops packets, the link stays open for minutes. So a peer is *silent* when it has sent nothing
// for too long. Gossip (gossip.h) never makes a peer silent; it only gives the peer less time to
// answer. Otherwise a node that was cut off, and has taken all others for dead, would make them
// take each other for dead when it comes back.
#pragma once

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
  // `latency` outlives this object.
  explicit PeerHealth(const PeerLatency& latency) : latency_(latency) {}

  void SetPeers(std::span<const NodeId> peers);
  // `peer` must be among the peers given to SetPeers.
  void LinkUp(NodeId peer, int64_t now_us);
  void LinkDown(NodeId peer);

  size_t size() const { return peers_.size(); }
  bool IsPeer(NodeId node) const { return peers_.Find(node) != nullptr; }
  bool IsLinked(NodeId node) const {
    const Link* const link = peers_.Find(node);
    return link != nullptr && link->is_up;
  }
  std::vector<NodeId> Linked() const;
  // Whether the peer is linked, and not silent. changes() grows whenever this result changes for
  // any peer.
  bool Answers(NodeId node) const {
    const Link* const link = peers_.Find(node);
    return link != nullptr && link->is_up && !link->is_silent;
  }
  uint64_t changes() const { return changes_; }
  // Returns the peers that have fallen silent since the last call.
  std::vector<NodeId> TakeSilenced() { return std::exchange(silenced_, {}); }

  // --- Signs of life

  // Call it for any message of the peer. The peer is then neither silent nor accused any more.
  void Heard(NodeId node, int64_t now_us);
  int64_t HeardAt(NodeId node) const;
  // Notes that the peer is alive, but that long work has kept it from answering for the last
  // `worked_us` (work_notice.h). Returns the part of that time which no earlier call has covered.
  int64_t NoteWork(NodeId node, int64_t worked_us, int64_t now_us);
  // Returns the time of the last NoteWork, or nullopt if there was none since the link came up.
  std::optional<int64_t> WorkedAt(NodeId node) const;
  // Whether the peer has said, at `since_us` or later, that work keeps it from answering. A peer
  // that answers, and only keeps a forwarded command, does not say that.
  bool WasKeptFromAnswering(NodeId node, int64_t since_us) const;
  // Returns the time from which the timeout of a question to the peer counts. That is `asked_us`,
  // or the peer's last report of long work if that is later (by at most kLongestWorkUs). For a peer
  // in another region, the round trip is added.
  int64_t OwesAnswerSince(NodeId node, int64_t asked_us) const;
  // Notes that this node itself was too busy to read messages for `by_us`. That time does not count
  // as silence of the peers.
  void Postpone(int64_t by_us);

  // --- Silence, which lasts until the peer is heard again

  // Makes the peer silent. Call it when the peer has not answered a request in time, and has sent
  // nothing else meanwhile.
  void Missed(NodeId node);
  // Makes the peer silent if it has said nothing since `asked_us`, and has had `timeout_us` for the
  // answer (see OwesAnswerSince).
  void MissedIfUnheard(NodeId node, int64_t asked_us, int64_t timeout_us, int64_t now_us);
  // Makes each linked peer silent that has sent nothing for `for_us`.
  void SilenceUnheard(int64_t for_us, int64_t now_us);
  // Gives the peer a deadline: JudgeAccused makes it silent unless it is heard by `due_us` plus a
  // round trip. Returns false, and does nothing, if the peer is accused already or Answers is
  // false.
  bool Accuse(NodeId node, int64_t due_us);
  void JudgeAccused(int64_t now_us);
  int64_t NextDeadline() const { return next_due_us_; }

  // --- Questions, which find a silent peer sooner than the regular pings

  // Notes that the peer owes the answer to a ping since `asked_us`, and accuses it with `due_us`.
  // Returns false, and does nothing, if it owes such an answer already or Answers is false.
  bool Ask(NodeId node, int64_t asked_us, int64_t due_us);
  // Returns since when the peer owes an answer, or 0 if it owes none.
  int64_t AskedAt(NodeId node) const;
  // A peer is *doubted* when that answer is late. Commands then wait until it is heard or silent.
  void Doubt(NodeId node);
  bool IsDoubted(NodeId node) const {
    const Link* const link = doubts_ == 0 ? nullptr : peers_.Find(node);
    return link != nullptr && link->is_doubted;
  }
  bool has_doubts() const { return doubts_ > 0; }

 private:
  struct Link {
    bool is_up = false;
    bool is_silent = false;
    bool is_doubted = false;
    int64_t asked_us = 0;
    int64_t due_us = 0;  // the deadline that Accuse has set, or 0 if the peer is not accused
    int64_t heard_us = 0;
    int64_t unheard_us = 0;  // for how long since `heard_us` this node was too busy to listen
    std::optional<int64_t> worked_at_us;
    int64_t kept_at_us = INT64_MIN;  // see WasKeptFromAnswering
  };

  void Silence(NodeId node, Link& link);
  void EndDoubt(Link& link) { doubts_ -= std::exchange(link.is_doubted, false) ? 1 : 0; }

  const PeerLatency& latency_;
  PeerTable<Link> peers_;
  std::vector<NodeId> silenced_;
  size_t doubts_ = 0;
  uint64_t changes_ = 0;
  int64_t next_due_us_ = INT64_MAX;
};

}  // namespace cartwheel::cluster
