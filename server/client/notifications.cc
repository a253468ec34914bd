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
    using enum cluster::Cause;
    if (change.cause != kExpired && change.cause != kExpiredAtWrite && change.cause != kEvicted)
      return;
    const Event event = change.cause == kEvicted ? Event{kEvictedEvents, "evicted"}
                                                 : Event{kExpiredEvents, "expired"};
    if ((classes & event.of) != 0)
      notices_.push_back({event, change.database, change.key, change.cause != kExpiredAtWrite});
  });
}

}  // namespace cartwheel::server
