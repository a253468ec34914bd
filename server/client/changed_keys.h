// Tracks the keys on which clients are blocked, and reads the change feed to find which of them
// have changed. A change of any other key costs one lookup, or nothing while no client is blocked.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "cluster/replica/change_feed.h"
#include "server/client/key_map.h"

namespace cartwheel::server {

class ChangedKeys {
 public:
  // `feed` must outlive this object.
  explicit ChangedKeys(const cluster::ChangeFeed& feed) : feed_(feed), position_(feed.end()) {}

  // Tracks changes of the key from now on. Calls are counted: each Follow needs its own Unfollow.
  void Follow(const cluster::KeyRef& ref);
  void Unfollow(const cluster::KeyRef& ref);
  // Queues a followed key for Take, whether or not its value has changed.
  void LookAgain(const cluster::KeyRef& ref);

  // Returns the next changed key, oldest change first, or nullopt if there is none.
  std::optional<StoredKey> Take();
  bool follows_any() const { return !followed_.empty(); }
  // Reads the new events of the change feed. Must be called at least once a turn.
  void ReadFeed();

 private:
  struct Followed {
    size_t times = 0;
    bool is_queued = false;  // in changed_
  };

  void Queue(KeyMap<Followed>::value_type& followed);

  const cluster::ChangeFeed& feed_;
  cluster::ChangeFeed::Position position_;
  KeyMap<Followed> followed_;
  std::deque<StoredKey> changed_;
};

}  // namespace cartwheel::server
