#include "cluster/members/peer_status.h"

#include "storage/check.h"

namespace cartwheel::cluster {

void PeerStatus::LinkUp(NodeId peer) {
  Said* const said = peers_.Find(peer);
  storage::Check(said != nullptr, "only a peer has a link");
  said->is_full = false;
  said->phase = PeerPhase::kServes;
}

void PeerStatus::SetPhase(NodeId node, PeerPhase phase) {
  if (Said* const said = peers_.Find(node)) changes_ += std::exchange(said->phase, phase) != phase;
}

void PeerStatus::SetFull(NodeId node, bool is_full) {
  changes_ += IsFull(node) != is_full;
  if (Said* const said = peers_.Find(node)) said->is_full = is_full;
  if (node == self_) is_full_ = is_full;
}

}  // namespace cartwheel::cluster
