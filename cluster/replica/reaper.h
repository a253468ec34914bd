// Removes expired records in the background, so that they go even if no client asks for them.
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

  // Removes records that have expired by `now_ms`, oldest first, and returns their keys. It
  // examines at most `limit` entries of the expiry index. An entry that matches no record is
  // dropped; only a damaged record leaves such an entry behind.
  //
  // A node with peers waits until the expiry has passed on every node's clock, and leaves a
  // tombstone. The removal gets no dot and is not sent to other nodes, since every owner does the
  // same by itself.
  std::vector<Reaped> Reap(int64_t now_ms, size_t limit);
  // An expired collection or counter that Reap has not removed, because the node has peers. The
  // caller has to ask the other owners first, and then delete it with a write: another owner may
  // have extended the expiry, and the data must still exist when that change arrives. If the key is
  // still stored after kAgainAfterMs, TakeExpiredCollections returns it again.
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
  // Call this if the expired collection cannot be deleted yet, because an owner is absent. It
  // reports the expiry in the feed all the same, but only once. An expiry from before this node
  // started is not reported, since other owners have reported it.
  void Keep(const ExpiredCollection& expired);
  bool HasTold(const KeyRef& ref, ExpireAt expire_at) const;
  uint64_t kept_bytes() const { return std::max(kept_.bytes, kept_before_.bytes); }
  // CountExpired returns how many keys of the database have expired but are still stored. It
  // examines only the first kMostCounted entries of the expiry index, which all databases share.
  static constexpr size_t kMostCounted = 1000;
  uint64_t CountExpired(Database database, int64_t now_ms);
  // Returns the earliest time at which Reap has something to do, or nullopt if there is no such
  // time. The time may be in the past.
  std::optional<int64_t> NextExpiry();
  // While `is_active` is false, Reap does nothing.
  void SetActive(bool is_active) { is_active_ = is_active; }
  bool is_active() const { return is_active_; }
  void OnCommit() { GiveBackLarge(record_.store_key); }

 private:
  struct Kept {
    boost::unordered_flat_set<uint64_t> ids;  // a hash of each collection's key and expiry
    uint64_t bytes = 0;
  };

  bool Take(int64_t now_ms);

  RecordStore* records_;
  PageStore* pages_;
  bool is_active_ = true;
  std::optional<int64_t> started_ms_;
  std::vector<ExpiredCollection> expired_collections_;
  // When Reap returns to the expired collections that it has skipped, or nullopt if there are none.
  std::optional<int64_t> again_at_ms_;
  // The collections passed to Keep since Reap last returned to the skipped ones. `kept_before_` has
  // those of the period before.
  Kept kept_;
  Kept kept_before_;
  StoredRecord record_;  // a reused buffer for the record that Reap examines
};

}  // namespace cartwheel::cluster
