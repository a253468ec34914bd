// The other members as this node sees them. This class keeps its four parts in step with the
// members and the links, and pings the peers so that their silence means something.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/members/outbox.h"
#include "cluster/members/peer_health.h"
#include "cluster/members/peer_latency.h"
#include "cluster/members/peer_status.h"
#include "cluster/members/peer_table.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

class Peers {
 public:
  struct Options {
    int64_t ping_every_us = 500'000;
    // For all peers together. In a large cluster each peer is pinged less often.
    int64_t max_pings_a_second = 32;
    // A peer that says nothing for so many intervals between pings is silent.
    int64_t silent_intervals = 3;
    int64_t accused_answers_within_us = 500'000;
    // Past so much output that the link has not taken, new requests go to other nodes.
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
  Outbox& outbox() { return outbox_; }
  const Outbox& outbox() const { return outbox_; }

  // All parts forget the nodes that are no members any more.
  void SetMembers(std::span<const Member> members);
  bool IsMember(NodeId node) const { return health_.IsPeer(node); }
  // Both return false if the node is no other member.
  bool LinkUp(NodeId node, int64_t now_us);
  bool LinkDown(NodeId node);
  void Heard(NodeId node, int64_t now_us) {
    health_.Heard(node, now_us);
    outbox_.NoteHeard(node);
  }

  // A healthy peer answers, and its link has room. A well one also has room on its disk.
  bool IsHealthy(NodeId node) const { return health_.Answers(node) && outbox_.HasRoom(node); }
  bool IsWell(NodeId node) const { return IsHealthy(node) && !status_.IsFull(node); }
  std::vector<NodeId> Healthy() const;
  // It grows whenever a peer begins or ceases to answer, or says which release it runs.
  uint64_t changes() const { return health_.changes() + status_.changes(); }

  // Shortcuts to the Outbox, since nearly every part of the node sends messages.
  bool Send(NodeId node, const auto& message) { return outbox_.Send(node, message); }
  bool SendAnyway(NodeId node, const auto& message) { return outbox_.SendAnyway(node, message); }

  // Pings the peer now, once a turn.
  void Nudge(NodeId node, int64_t now_us);
  // Other nodes say that the peer does not answer. It is pinged, and has to answer soon.
  void Accuse(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const { return std::min(next_ping_us_, health_.NextDeadline()); }

 private:
  NodeId self_;
  Options options_;
  PeerLatency latency_;
  PeerHealth health_{latency_};
  PeerStatus status_{self_};
  Outbox outbox_{options_.max_backlog_bytes};
  PeerTable<int64_t> nudged_us_;
  int64_t next_ping_us_ = 0;
};

}  // namespace cartwheel::cluster
