#include "cluster/members/peer_status.h"

#include <algorithm>

#include "storage/check.h"

namespace cartwheel::cluster {

// Only the nodes that cease to be peers are erased from `of_release_03_`. Other nodes that are no
// peers stay there, since a Hello may come before the topology that makes its sender a member.
void PeerStatus::SetPeers(std::span<const NodeId> peers) {
  for (const auto& [node, said] : peers_) {
    if (std::ranges::find(peers, node) != peers.end()) continue;
    of_release_03_.erase(node);
    of_later_release_.erase(node);
  }
  peers_.SetPeers(peers);
  NoteReleases();
}

void PeerStatus::LinkUp(NodeId peer) {
  Said* const said = peers_.Find(peer);
  storage::Check(said != nullptr, "only a peer has a link");
  said->is_full = false;
  said->phase = PeerPhase::kServes;
}

void PeerStatus::SetPhase(NodeId node, PeerPhase phase) {
  if (Said* const said = peers_.Find(node)) said->phase = phase;
}

void PeerStatus::SetFull(NodeId node, bool is_full) {
  if (Said* const said = peers_.Find(node)) said->is_full = is_full;
  if (node == self_) is_full_ = is_full;
}

void PeerStatus::SetOfRelease03(NodeId node, bool is_of_it) {
  is_of_it ? void(of_release_03_.insert(node)) : void(of_release_03_.erase(node));
  is_of_it ? void(of_later_release_.erase(node)) : void(of_later_release_.insert(node));
  NoteReleases();
  ++changes_;
}

void PeerStatus::NoteReleases() {
  are_all_later_ = std::ranges::all_of(
      peers_, [this](const auto& peer) { return of_later_release_.contains(peer.first); });
}

}  // namespace cartwheel::cluster
