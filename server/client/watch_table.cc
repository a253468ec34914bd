#include "server/client/watch_table.h"

#include <algorithm>
#include <utility>

#include "cluster/base/stored_name.h"

namespace cartwheel::server {
namespace {

// Whether an event about the key makes EXEC fail.
bool Changes(cluster::Cause cause, const WatchedKey& key) {
  switch (cause) {
    using enum cluster::Cause;
    case kWrite:
    case kCopy:
    case kEvicted:
    case kCommitFailed: return true;
    // A repair or a move may bring a write from before WATCH, so neither counts. EXEC still detects
    // a real change when it compares the key at its owners.
    case kRepair:
    case kMove: return false;
    // Removing a key that had already expired when it was watched is no change.
    case kExpiredAtWrite:
    case kExpired: return key.expire_at != cluster::kNoExpiry;
    case kDatabaseFlushed:
    case kAllFlushed: break;
  }
  return !key.was_absent;
}

}  // namespace

bool WatchTable::Watch(Session& session, WatchedKey key) {
  ReadFeed();
  std::vector<Watcher>& watchers = watchers_[{key.database, key.key}];
  if (std::ranges::find(watchers, &session, &Watcher::session) != watchers.end()) return false;
  watchers.push_back({&session, session.transaction.watched.size()});
  session.transaction.watched.push_back(std::move(key));
  return true;
}

void WatchTable::UnwatchAll(Session& session) {
  for (const WatchedKey& watched : session.transaction.watched) {
    const auto found = watchers_.find(cluster::KeyRef{watched.database, watched.key});
    std::erase_if(found->second, [&](const Watcher& each) { return each.session == &session; });
    if (found->second.empty()) watchers_.erase(found);
  }
  session.transaction.watched.clear();
  session.transaction.watched_key_changed = false;
}

bool WatchTable::HasChanged(const Session& session, int64_t now_ms) {
  ReadFeed();
  return session.transaction.watched_key_changed ||
         std::ranges::any_of(session.transaction.watched, [now_ms](const WatchedKey& key) {
           return cluster::IsExpired(key.expire_at, now_ms);
         });
}

void WatchTable::ReadFeed() {
  if (watchers_.empty()) {
    position_ = feed_.end();
    return;
  }
  feed_.ReadFrom(position_, [this](const cluster::KeyEvent& event) {
    const auto tell = [&event](const std::vector<Watcher>& watchers) {
      for (const auto& [session, key] : watchers) {
        Transaction& transaction = session->transaction;
        transaction.watched_key_changed |= Changes(event.cause, transaction.watched[key]);
      }
    };
    if (event.names_key()) {
      const cluster::KeyRef ref{event.database, cluster::ClientNameOf(event.key)};
      if (const auto found = watchers_.find(ref); found != watchers_.end()) tell(found->second);
      return;
    }
    for (const auto& [key, watchers] : watchers_) {
      if (event.Concerns({key.first, key.second})) tell(watchers);
    }
  });
}

}  // namespace cartwheel::server
