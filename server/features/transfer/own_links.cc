#include "server/features/transfer/own_links.h"

#include <string>
#include <utility>

namespace cartwheel::server {

void OwnLinks::TakeReplies(Now now) {
  for (Link& each : links_) {
    if (each.link.is_dropped) continue;
    each.link.input += each.client.TakeReplies(now);
    if (std::string why = each.client.WhyClosed(); !why.empty()) each.link.end = std::move(why);
  }
}

void OwnLinks::SendRequests(Dialer& dialer, Now now) {
  for (SourceLink* const link : dialer.TakeOwn()) links_.emplace_back(server_, *link, now);
  links_.remove_if([&dialer](const Link& each) {
    const bool is_dropped = each.link.is_dropped;
    if (is_dropped) dialer.Forget(each.link);
    return is_dropped;
  });
  for (Link& each : links_) each.client.Send(std::exchange(each.link.output, {}), now);
}

}  // namespace cartwheel::server
