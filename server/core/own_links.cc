#include "server/core/own_links.h"

#include <string>
#include <utility>

namespace cartwheel::server {

void OwnLinks::TakeReplies(Now now) {
  for (Link& each : links_) {
    const auto link = each.link.lock();
    if (link == nullptr) continue;
    link->input += each.client.TakeReplies(now);
    if (std::string why = each.client.WhyClosed(); !why.empty()) link->end = std::move(why);
  }
}

void OwnLinks::SendRequests(Dialer& dialer, Now now) {
  for (const auto& dialled : dialer.TakeOwn()) {
    if (const auto link = dialled.lock()) links_.emplace_back(server_, link, now);
  }
  links_.remove_if([](const Link& each) { return each.link.expired(); });
  for (Link& each : links_) each.client.Send(std::exchange(each.link.lock()->output, {}), now);
}

}  // namespace cartwheel::server
