#include "server/features/oversight/oversight.h"

#include <utility>
#include <variant>

#include "server/features/tags/rule_proposals.h"
#include "server/invoke/space_limits.h"

namespace cartwheel::server {

void Oversight::PeerUp(cluster::NodeId peer) {
  agreement.PeerUp(peer);
  readiness.PeerUp(peer);
  if (proposals != nullptr) proposals->PeerUp(peer);
}

void Oversight::PeerDown(cluster::NodeId peer) {
  agreement.PeerDown(peer);
  space.SetPeerHasLfu(agreement.HasPeerWithLfu());
  readiness.PeerDown(peer);
}

void Oversight::OnTalk(cluster::NodeId peer, Talk talk, Now now) {
  if (const auto* const sample = std::get_if<Sample>(&talk)) {
    pulse.On(peer, *sample, now);
  } else if (auto* const troubles = std::get_if<Troubles>(&talk)) {
    pulse.On(peer, std::move(*troubles));
  } else if (const auto* const options = std::get_if<ToldOptions>(&talk)) {
    agreement.On(peer, *options);
    space.SetPeerHasLfu(agreement.HasPeerWithLfu());
  } else if (const auto* const request = std::get_if<ReportRequest>(&talk)) {
    reports.On(peer, *request, now);
  } else if (auto* const report = std::get_if<Report>(&talk)) {
    reports.On(peer, std::move(*report), now);
  } else if (std::holds_alternative<NothingOwed>(talk)) {
    readiness.OwesNothing(peer);
  }
}

void Oversight::Inspect(Now now) {
  pulse.Inspect(now);
  reports.Inspect(now);
  readiness.Inspect(now);
  move_waits.Inspect(now);
  members.Inspect(now);
  log.Inspect(now);
  if (proposals != nullptr) proposals->Inspect(now.monotonic_us);
}

}  // namespace cartwheel::server
