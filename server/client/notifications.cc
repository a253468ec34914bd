#include "server/client/notifications.h"

#include <algorithm>
#include <iterator>

namespace cartwheel::server {

void Notifications::Add(Notices notices) {
  ReadFeed();
  std::ranges::move(notices, std::back_inserter(notices_));
}

void Notifications::ReadFeed() {
  const uint32_t classes = wanted();
  if ((classes & (kExpiredEvents | kEvictedEvents)) == 0) {
    position_ = feed_.end();
    return;
  }
  feed_.ReadFrom(position_, [&](const cluster::KeyEvent& change) {
    if (change.cause != cluster::Cause::kExpired && change.cause != cluster::Cause::kEvicted)
      return;
    const Event event = change.cause == cluster::Cause::kExpired ? Event{kExpiredEvents, "expired"}
                                                                 : Event{kEvictedEvents, "evicted"};
    if ((classes & event.of) != 0) notices_.push_back({event, change.database, change.key});
  });
}

}  // namespace cartwheel::server
