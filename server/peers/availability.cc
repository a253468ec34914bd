#include "server/peers/availability.h"

#include <utility>
#include <variant>

namespace cartwheel::server {

using cluster::PeerPhase;

void Availability::PeerUp(cluster::NodeId peer) {
  peers_.status().SetPhase(peer, PeerPhase::kStarts);
  Tell(peer);
}

// Started is said again with each Pong, since a peer that missed it would never choose this node.
void Availability::OnMessage(cluster::NodeId from, const cluster::Message& message) {
  if (std::holds_alternative<cluster::Started>(message)) {
    peers_.status().SetPhase(from, PeerPhase::kServes);
  } else if (std::holds_alternative<cluster::Stopping>(message)) {
    peers_.status().SetPhase(from, PeerPhase::kStops);
    to_release_.insert(from);
  } else if (std::holds_alternative<cluster::Released>(message)) {
    awaited_.erase(from);
  } else if (std::holds_alternative<cluster::Ping>(message) && !drains()) {
    Tell(from);
  }
}

void Availability::Tell(cluster::NodeId peer) {
  if (!peers_.health().IsLinked(peer)) return;
  if (drains()) {
    peers_.SendAnyway(peer, cluster::Stopping{});
    awaited_.insert(peer);
  } else if (!is_starting_) {
    peers_.SendAnyway(peer, cluster::Started{});
  }
}

void Availability::SetStarting(bool is_starting) {
  is_starting_ = is_starting;
  if (drains_until_us_) return;
  peers_.status().SetOwnPhase(is_starting ? PeerPhase::kStarts : PeerPhase::kServes);
  for (const cluster::NodeId peer : peers_.health().Linked()) Tell(peer);
}

void Availability::SetLeaving(bool is_leaving) {
  if (std::exchange(is_leaving_, is_leaving) == is_leaving) return;
  for (const cluster::NodeId peer : peers_.health().Linked()) Tell(peer);
}

void Availability::BeginDrain(int64_t now_us) {
  if (drains_until_us_) return;
  drains_until_us_ = now_us + kLongestDrainUs;
  peers_.status().SetOwnPhase(PeerPhase::kStops);
  for (const cluster::NodeId peer : peers_.health().Linked()) Tell(peer);
}

std::vector<cluster::NodeId> Availability::Awaited() const {
  std::vector<cluster::NodeId> awaited = peers_.Healthy();
  std::erase_if(awaited, [this](cluster::NodeId peer) { return !awaited_.contains(peer); });
  return awaited;
}

}  // namespace cartwheel::server
