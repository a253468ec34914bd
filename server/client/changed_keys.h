// The keys for which clients are blocked, and which of these the feed has named since. A change of
// any other key costs one lookup, or nothing while no client is blocked.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "cluster/replica/change_feed.h"
#include "server/client/key_map.h"

namespace cartwheel::server {

class ChangedKeys {
 public:
  // `feed` outlives it.
  explicit ChangedKeys(const cluster::ChangeFeed& feed) : feed_(feed), position_(feed.end()) {}

  // A key is followed until it was unfollowed as often. Only later changes count.
  void Follow(const cluster::KeyRef& ref);
  void Unfollow(const cluster::KeyRef& ref);
  // Has Take return a followed key, though it has not changed: its clients have.
  void LookAgain(const cluster::KeyRef& ref);

  // Returns the keys in the order of their changes, and nullopt behind the last.
  std::optional<StoredKey> Take();
  bool follows_any() const { return !followed_.empty(); }
  // The server calls it at least once a turn.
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
