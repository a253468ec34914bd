// The other members as this node sees them. This class tells its parts of each change of the
// members and the links. It also pings the peers regularly, so that a peer which sends nothing can
// be taken for failed, and not just for idle.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/time.h"
#include "cluster/members/cluster_version.h"
#include "cluster/members/outbox.h"
#include "cluster/members/peer_health.h"
#include "cluster/members/peer_latency.h"
#include "cluster/members/peer_status.h"
#include "cluster/members/peer_table.h"
#include "cluster/members/peers_not_yet_reached.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/owner_talk.h"

namespace cartwheel::cluster {

class Peers {
 public:
  struct Options {
    int64_t ping_every_us = 500'000;
    // This limit is for the pings to all peers together. So in a large cluster each peer is pinged
    // less often than ping_every_us says.
    int64_t max_pings_a_second = 32;
    // A peer counts as silent (peer_health.h) when it has sent nothing for this many ping
    // intervals.
    int64_t silent_intervals = 3;
    int64_t accused_answers_within_us = 500'000;
    int64_t probed_answers_within_us = 250'000;
    // While more than this many bytes wait to be sent to a peer, new requests go to other nodes.
    size_t max_backlog_bytes = 64UL << 20;
  };

  Peers(NodeId self, std::span<const Member> members, const Options& options);
  Peers(const Peers&) = delete;
  Peers& operator=(const Peers&) = delete;

  PeerHealth& health() { return health_; }
  const PeerHealth& health() const { return health_; }
  PeerLatency& latency() { return latency_; }
  const PeerLatency& latency() const { return latency_; }
  PeerStatus& status() { return status_; }
  const PeerStatus& status() const { return status_; }
  ClusterVersion& version() { return version_; }
  const ClusterVersion& version() const { return version_; }
  Outbox& outbox() { return outbox_; }
  const Outbox& outbox() const { return outbox_; }

  // All parts forget the nodes that are no members any more.
  void SetMembers(std::span<const Member> members);
  bool IsMember(NodeId node) const { return health_.IsPeer(node); }
  // LinkUp and LinkDown return false, and do nothing, if the node is not a peer.
  bool LinkUp(NodeId node, int64_t now_us);
  bool LinkDown(NodeId node);
  void Heard(NodeId node, int64_t now_us) {
    health_.Heard(node, now_us);
    outbox_.NoteHeard(node);
  }

  // A peer is *healthy* if it answers and not too much output waits for it. It is *well* if it is
  // healthy and its disk is not full.
  bool IsHealthy(NodeId node) const { return health_.Answers(node) && outbox_.HasRoom(node); }
  bool IsWell(NodeId node) const { return IsHealthy(node) && !status_.IsFull(node); }
  std::vector<NodeId> Healthy() const;

  // Shortcuts to the Outbox, since nearly every part of the node sends messages.
  bool Send(NodeId node, const auto& message) { return outbox_.Send(node, message); }
  bool SendAnyway(NodeId node, const auto& message) { return outbox_.SendAnyway(node, message); }

  // Pings the peer now. Further calls with the same `now_us`, as in the same turn, send nothing.
  void Nudge(NodeId node, int64_t now_us);
  // Call it when other nodes say that the peer does not answer. This node pings the peer, which
  // becomes silent unless it is heard within Options::accused_answers_within_us.
  void Accuse(NodeId node, int64_t now_us);
  // Call it every probe_step_us() while this node waits for the peer, since `since_us`. After one
  // such step without a sign of life the peer is pinged. After the next it is doubted, and all
  // members get a RollCall. After Options::probed_answers_within_us it is silent.
  void Probe(NodeId node, int64_t since_us, int64_t now_us);
  int64_t probe_step_us() const { return options_.probed_answers_within_us * 2 / 25; }
  void On(NodeId from, const RollCall& message, Time now);

  void OnTime(int64_t now_us);
  int64_t NextDeadline() const {
    return std::min({next_ping_us_, next_doubt_us_, health_.NextDeadline()});
  }
  void PingAnswered(NodeId node, int64_t pinged_us) { own_absence_.NoteReached(node, pinged_us); }
  // Whether this node was absent itself, and has not reached the peer since
  // (peers_not_yet_reached.h).
  bool IsUnreached(NodeId node, int64_t now_us) const {
    return own_absence_.IsUnreached(node, IsOverdue(now_us));
  }

 private:
  bool IsOverdue(int64_t now_us) const;
  bool IsAlone() const;
  void Ask(NodeId node, int64_t asked_us, bool calls_roll, int64_t now_us);
  void AskAllNear(int64_t now_us);
  void DoubtLate(int64_t now_us);

  NodeId self_;
  Options options_;
  PeerLatency latency_;
  PeerHealth health_{latency_};
  PeersNotYetReached own_absence_{health_};
  PeerStatus status_{self_};
  ClusterVersion version_;
  Outbox outbox_{options_.max_backlog_bytes};
  PeerTable<int64_t> nudged_us_;
  int64_t next_ping_us_ = 0;
  // The peers that owe an answer and are not doubted yet, each with whether its doubt calls the
  // roll.
  std::vector<std::pair<NodeId, bool>> asked_;
  int64_t next_doubt_us_ = INT64_MAX;
};

}  // namespace cartwheel::cluster
