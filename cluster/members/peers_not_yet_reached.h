// The peers that this node has not reached again since an absence of its own: it has stood still,
// or no peer has answered it, as at its start. Its links then come back one by one, which can take
// seconds. So such a peer may be well, and have writes that this node has missed.
#pragma once

#include <cstdint>
#include <span>

#include "cluster/base/node_id.h"
#include "cluster/members/peer_health.h"
#include "cluster/members/peer_table.h"

namespace cartwheel::cluster {

class PeersNotYetReached {
 public:
  // A peer that is not reached for so long is taken to be away itself. This is twice what a new
  // link can take: an attempt to dial that is in vain, and the longest wait for the next one.
  static constexpr int64_t kLinksReturnWithinUs = 10'000'000;

  explicit PeersNotYetReached(const PeerHealth& health) : health_(health) {}

  void SetPeers(std::span<const NodeId> peers) { peers_.SetPeers(peers); }

  // Call it with each round of pings. Only these intervals count towards kLinksReturnWithinUs, so
  // a further standstill uses up none of that time.
  void OnPings(int64_t interval_us);
  // No peer answers. All of them become unreached.
  void NoteAlone(int64_t now_us);
  // The peers that answered before the standstill become unreached. The others were away already.
  void NoteStandstill(int64_t now_us);
  // The peer has a new link since `at_us`, or has answered a ping of that time. Other messages
  // prove nothing: they may have waited in the socket of a link that the peer has closed since.
  void NoteReached(NodeId peer, int64_t at_us);

  // `stands_still`: there was a standstill, for which NoteStandstill has not been called yet.
  bool IsUnreached(NodeId peer, bool stands_still) const;

 private:
  struct Peer {
    bool has_answered = false;  // at the last round of pings, or since
    int64_t absent_at_us = 0;   // the last time of this node's absence
    int64_t left_us = 0;        // for how long the peer still counts as unreached
  };

  const PeerHealth& health_;
  PeerTable<Peer> peers_;
};

}  // namespace cartwheel::cluster
