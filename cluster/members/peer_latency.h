// Measures how long each peer takes to answer.
#pragma once

#include <cstdint>
#include <span>

#include "cluster/base/node_id.h"
#include "cluster/members/peer_table.h"

namespace cartwheel::cluster {

class PeerLatency {
 public:
  void SetPeers(std::span<const NodeId> peers) { peers_.SetPeers(peers); }
  // A peer is far if it is in another region. `peer` must be among the peers given to SetPeers.
  void SetFar(NodeId peer, bool is_far);
  void LinkUp(NodeId peer);

  // NoteAnswer takes the time in which the peer has answered a request, and NoteRoundTrip the time
  // in which it has answered a ping.
  void NoteAnswer(NodeId node, int64_t took_us);
  void NoteRoundTrip(NodeId node, int64_t took_us);

  bool IsFar(NodeId node) const { return Of(node).is_far; }
  // Returns the smoothed time of the peer's answers, or 0 before the first one.
  int64_t TypicalAnswer(NodeId node) const { return Of(node).answer_us; }
  // Returns the smoothed round trip time to a peer in another region, which timeouts add to their
  // wait. It is 0 for a peer of this region, where the configured timeouts alone apply.
  int64_t RoundTripTo(NodeId node) const { return Of(node).round_trip_us; }
  int64_t LongestRoundTrip() const;
  // Returns the shortest round trip since the link came up, which estimates the round trip without
  // any wait in queues. It is 0 for a peer of this region, and before the first ping is answered.
  int64_t ShortestRoundTripTo(NodeId node) const { return Of(node).shortest_trip_us; }

 private:
  struct Times {
    bool is_far = false;
    int64_t answer_us = 0;
    int64_t round_trip_us = 0;
    int64_t shortest_trip_us = 0;
  };

  Times Of(NodeId node) const {
    const Times* const times = peers_.Find(node);
    return times == nullptr ? Times() : *times;
  }

  PeerTable<Times> peers_;
};

}  // namespace cartwheel::cluster
