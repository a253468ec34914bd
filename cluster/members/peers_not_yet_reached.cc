#include "cluster/members/peers_not_yet_reached.h"

#include <algorithm>

namespace cartwheel::cluster {

void PeersNotYetReached::OnPings(int64_t interval_us) {
  for (auto& [node, peer] : peers_) {
    peer.has_answered = health_.Answers(node);
    peer.left_us = std::max<int64_t>(peer.left_us - interval_us, 0);
  }
}

void PeersNotYetReached::NoteAlone(int64_t now_us) {
  for (auto& [node, peer] : peers_) {
    peer.absent_at_us = now_us;
    peer.left_us = kLinksReturnWithinUs;
  }
}

void PeersNotYetReached::NoteStandstill(int64_t now_us) {
  for (auto& [node, peer] : peers_) {
    peer.absent_at_us = now_us;
    if (peer.has_answered) peer.left_us = kLinksReturnWithinUs;
  }
}

void PeersNotYetReached::NoteReached(NodeId peer, int64_t at_us) {
  Peer* const found = peers_.Find(peer);
  if (found == nullptr || at_us < found->absent_at_us) return;
  found->has_answered = true;
  found->left_us = 0;
}

bool PeersNotYetReached::IsUnreached(NodeId peer, bool stands_still) const {
  const Peer* const found = peers_.Find(peer);
  return found != nullptr && (found->left_us > 0 || (stands_still && found->has_answered));
}

}  // namespace cartwheel::cluster
