// Removes the records that have expired, which nobody asks for.
#pragma once

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/record/value.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

class Reaper {
 public:
  struct Reaped {
    Database database;
    std::string key;
    bool operator==(const Reaped&) const = default;
  };

  explicit Reaper(PageStore& pages) : records_(&pages.records()), pages_(&pages) {}

  // Removes records that expired by `now_ms`, oldest first, and returns them. Looks at `limit`
  // entries of the expiry index at most. Drops the stale ones among them, which only damaged
  // records leave behind.
  //
  // A node with peers waits until the expiry has passed on every clock, and keeps the record's
  // context. That is no write, as every owner does the same.
  std::vector<Reaped> Reap(int64_t now_ms, size_t limit);
  // A collection or counter that has expired, and that Reap has left because the node has peers.
  // Each has to be deleted by a write of its own, once the owners have been asked: a later expiry
  // may be on its way, and would find nothing left. One that is still there after kAgainAfterMs is
  // named again.
  struct ExpiredCollection {
    Database database;
    std::string key;
    ExpireAt expire_at;
    uint64_t bytes;
  };
  static constexpr int64_t kAgainAfterMs = 10'000;
  std::vector<ExpiredCollection> TakeExpiredCollections() {
    return std::exchange(expired_collections_, {});
  }
  // No write deletes the collection for now, since an owner is absent. The feed reports its expiry
  // all the same, and only once. Other owners have reported what expired before this node started.
  void Keep(const ExpiredCollection& expired);
  bool HasTold(const KeyRef& ref, ExpireAt expire_at) const;
  uint64_t kept_bytes() const { return std::max(kept_.bytes, kept_before_.bytes); }
  // Returns how many keys of the database have expired and are still stored. It looks at the first
  // kMostCounted of all databases.
  static constexpr size_t kMostCounted = 1000;
  uint64_t CountExpired(Database database, int64_t now_ms);
  // The first time at which Reap finds something to do, which may be past; nullopt if nothing
  // expires.
  std::optional<int64_t> NextExpiry();
  // While it is not active, Reap does nothing.
  void SetActive(bool is_active) { is_active_ = is_active; }
  bool is_active() const { return is_active_; }
  void OnCommit() { GiveBackLarge(record_.store_key); }

 private:
  struct Kept {
    boost::unordered_flat_set<uint64_t> ids;  // hashes of key and expiry
    uint64_t bytes = 0;
  };

  bool Take(int64_t now_ms);

  RecordStore* records_;
  PageStore* pages_;
  bool is_active_ = true;
  std::optional<int64_t> started_ms_;
  std::vector<ExpiredCollection> expired_collections_;
  std::optional<int64_t> again_at_ms_;  // while a collection is passed over
  Kept kept_;                           // since the collections were last named again
  Kept kept_before_;
  StoredRecord record_;  // scratch, reused: the record that Reap looks at
};

}  // namespace cartwheel::cluster
