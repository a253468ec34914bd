#include "server/features/oversight/oversight.h"

#include <optional>
#include <utility>
#include <variant>

#include "server/features/sentinel/sentinel.h"
#include "server/features/transfer/region_drain.h"

namespace cartwheel::server {

void Oversight::On(cluster::NodeId peer, const cluster::ReportTalk& message, Now now) {
  std::optional<Talk> decoded = DecodeTalk(message.bytes);
  if (!decoded) return;
  Talk& talk = *decoded;
  if (const auto* const sample = std::get_if<Sample>(&talk)) {
    pulse.On(peer, *sample, now);
  } else if (auto* const troubles = std::get_if<Troubles>(&talk)) {
    pulse.On(peer, std::move(*troubles));
  } else if (const auto* const outlook = std::get_if<Outlook>(&talk)) {
    pulse.On(peer, *outlook);
  } else if (const auto* const asked = std::get_if<AskDrained>(&talk)) {
    drain.On(peer, *asked, now);
  } else if (const auto* const drained = std::get_if<TellDrained>(&talk)) {
    drain.On(peer, *drained);
  } else if (const auto* const options = std::get_if<ToldOptions>(&talk)) {
    agreement.On(peer, *options);
  } else if (const auto* const request = std::get_if<ReportRequest>(&talk)) {
    reports.On(peer, *request, now);
  } else if (auto* const report = std::get_if<Report>(&talk)) {
    reports.On(peer, std::move(*report), now);
  } else if (std::holds_alternative<NothingOwed>(talk)) {
    readiness.OwesNothing(peer);
  } else if (const auto* const port = std::get_if<SentinelPort>(&talk)) {
    sentinel.LearnPort(peer, static_cast<uint16_t>(port->port));
  }
}

}  // namespace cartwheel::server
