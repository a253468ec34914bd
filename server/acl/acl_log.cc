#include "server/acl/acl_log.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {

void AclLog::Add(Entry entry, size_t most_entries) {
  constexpr int64_t kSameWithinUs = 60'000'000;
  constexpr ptrdiff_t kLookedAt = 10;  // as in Redis
  const auto end = entries_.begin() + std::min(kLookedAt, std::ssize(entries_));
  const auto same = std::find_if(entries_.begin(), end, [&entry](const Entry& each) {
    return each.reason == entry.reason && each.context == entry.context &&
           each.object == entry.object && each.user == entry.user &&
           entry.at_us - each.at_us <= kSameWithinUs;
  });
  if (same != end) {
    entry.count += same->count;
    entries_.erase(same);
  }
  entries_.push_front(std::move(entry));
  while (entries_.size() > most_entries) entries_.pop_back();
}

}  // namespace cartwheel::server
