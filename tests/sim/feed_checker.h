// Checks one replica after each turn: a key that shows something else than before is in the feed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "cluster/replica/replica.h"

namespace cartwheel::sim {

class FeedChecker {
 public:
  // `replica` outlives it, and has only keys of database 0.
  FeedChecker(cluster::Replica& replica, int64_t now_ms);

  // Returns a key that has changed without an event, or nullopt.
  std::optional<std::string> AfterTurn(int64_t now_ms);

 private:
  struct Key {
    uint64_t stored = 0;  // a hash of its record and pages
    std::string shown;    // its value, items and expiry; empty if it is absent
    // Until then, passing time changes nothing of `shown`.
    cluster::ExpireAt good_until = cluster::kNoExpiry;
  };

  std::map<std::string, uint64_t> HashRecords();
  Key Look(const std::string& key, uint64_t stored, int64_t now_ms);

  cluster::Replica& replica_;
  cluster::ChangeFeed::Position position_;
  std::map<std::string, Key> keys_;
};

}  // namespace cartwheel::sim
