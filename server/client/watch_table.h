// Tracks which sessions WATCH which keys, and learns of changes from the change feed. A change
// costs one lookup, or nothing while no client watches.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/replica/change_feed.h"
#include "server/client/key_map.h"
#include "server/client/session.h"

namespace cartwheel::server {

class WatchTable {
 public:
  // `feed` must outlive this object.
  explicit WatchTable(const cluster::ChangeFeed& feed) : feed_(feed), position_(feed.end()) {}

  // Watches the key for changes from now on. Returns false if the session watches it already.
  bool Watch(Session& session, WatchedKey key);
  void UnwatchAll(Session& session);
  // Whether a key that the session watches has changed in this replica, or has expired.
  bool HasChanged(const Session& session, int64_t now_ms);

  bool empty() const { return watchers_.empty(); }
  // Marks the transactions whose watched keys have changed. Must be called at least once a turn.
  void ReadFeed();

 private:
  struct Watcher {
    Session* session;
    size_t key;  // index into the session's Transaction::watched
  };

  const cluster::ChangeFeed& feed_;
  cluster::ChangeFeed::Position position_;
  KeyMap<std::vector<Watcher>> watchers_;
};

}  // namespace cartwheel::server
