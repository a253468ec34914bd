#include "server/client/subscriber_counts.h"

#include <utility>

#include "server/client/pub_sub.h"
#include "server/text/text.h"

namespace cartwheel::server {

bool SubscriberCounts::Set(Kind kind, std::string_view name, uint32_t subscribers) {
  constexpr size_t kBytesOfEntry = 64;  // about what the map needs besides the name
  const size_t bytes = name.size() + kBytesOfEntry;
  Names& names = names_[static_cast<size_t>(kind)];
  const auto found = names.find(name);
  if (found == names.end()) {
    if (subscribers == 0 || name.size() > kMostNameBytes || bytes_ + bytes > kMostBytes)
      return false;
    names.emplace(name, subscribers);
    bytes_ += bytes;
    key_listeners_ += MayHearOfKeys(kind, name) ? 1 : 0;
    return true;
  }
  if (subscribers > 0) return std::exchange(found->second, subscribers) != subscribers;
  key_listeners_ -= MayHearOfKeys(kind, name) ? 1 : 0;
  names.erase(found);
  bytes_ -= bytes;
  return true;
}

size_t SubscriberCounts::SubscriberCount(Kind kind, std::string_view name) const {
  const auto found = names(kind).find(name);
  return found == names(kind).end() ? 0 : found->second;
}

size_t SubscriberCounts::ReceiverCount(Kind kind, std::string_view channel) const {
  size_t receivers = SubscriberCount(kind, channel);
  if (kind == Kind::kShard) return receivers;
  for (const auto& [pattern, subscribers] : names(Kind::kPattern)) {
    if (GlobMatch(pattern, channel)) receivers += subscribers;
  }
  return receivers;
}

}  // namespace cartwheel::server
