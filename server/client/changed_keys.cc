#include "server/client/changed_keys.h"

#include <string>
#include <utility>

namespace cartwheel::server {

void ChangedKeys::Follow(const cluster::KeyRef& ref) {
  ReadFeed();
  ++followed_[{ref.database, std::string(ref.key)}].times;
}

void ChangedKeys::Unfollow(const cluster::KeyRef& ref) {
  const auto found = followed_.find(ref);
  if (found != followed_.end() && --found->second.times == 0) followed_.erase(found);
}

void ChangedKeys::LookAgain(const cluster::KeyRef& ref) {
  const auto found = followed_.find(ref);
  if (found != followed_.end()) Queue(*found);
}

void ChangedKeys::Queue(KeyMap<Followed>::value_type& followed) {
  if (!std::exchange(followed.second.is_queued, true)) changed_.push_back(followed.first);
}

// Queues the followed keys that have changed. A failed commit may restore popped items, and a flush
// ends the wait of a group's reader, so these queue every followed key that they concern.
void ChangedKeys::ReadFeed() {
  if (followed_.empty()) {
    position_ = feed_.end();
    return;
  }
  feed_.ReadFrom(position_, [this](const cluster::KeyEvent& event) {
    if (event.names_key()) return LookAgain(event.ref());
    for (auto& followed : followed_) {
      if (event.Concerns({followed.first.first, followed.first.second})) Queue(followed);
    }
  });
}

std::optional<StoredKey> ChangedKeys::Take() {
  ReadFeed();
  while (!changed_.empty()) {
    StoredKey key = std::move(changed_.front());
    changed_.pop_front();
    const auto found = followed_.find(key);
    if (found != followed_.end() && std::exchange(found->second.is_queued, false)) return key;
  }
  return std::nullopt;
}

}  // namespace cartwheel::server
