// Which sessions watch which keys (WATCH). It reads the feed: a change costs one lookup, and
// nothing while no client watches.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/replica/change_feed.h"
#include "server/client/key_map.h"
#include "server/client/session.h"

namespace cartwheel::server {

class WatchTable {
 public:
  // `feed` outlives it.
  explicit WatchTable(const cluster::ChangeFeed& feed) : feed_(feed), position_(feed.end()) {}

  // Only later changes count. Returns false if the session watches the key already.
  bool Watch(Session& session, WatchedKey key);
  void UnwatchAll(Session& session);
  // Whether a key that the session watches has changed in this replica, or has expired.
  bool HasChanged(const Session& session, int64_t now_ms);

  bool empty() const { return watchers_.empty(); }
  // The server calls it at least once a turn.
  void ReadFeed();

 private:
  struct Watcher {
    Session* session;
    size_t key;  // among its watched ones
  };

  const cluster::ChangeFeed& feed_;
  cluster::ChangeFeed::Position position_;
  KeyMap<std::vector<Watcher>> watchers_;
};

}  // namespace cartwheel::server
