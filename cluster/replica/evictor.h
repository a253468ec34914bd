// Chooses the keys to evict when a store is full, and removes them. The policy decides whether keys
// are chosen by their use (the *coldest*, least used, first), by their expiry, or at random.
//
// One owner chooses the keys (Choose), and all owners remove them (LetGo). shared_eviction.h has
// the messages between these steps. A node without peers does both steps itself (MakeRoom).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/eviction_policy.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/floor.h"
#include "cluster/record/value.h"
#include "cluster/replica/key_walk.h"
#include "cluster/replica/page_store.h"
#include "cluster/replica/usage_sketch.h"
#include "cluster/replica/victim_pool.h"

namespace cartwheel::cluster {

class Evictor {
 public:
  struct Terms {
    EvictionPolicy policy = EvictionPolicy::kNoEviction;
    size_t samples = 5;  // under LRU and LFU, the keys that are sampled for each evicted key
  };
  struct Evicted {
    Database database;
    std::string key;
    uint64_t bytes;  // the stored size of the key and its value
    bool was_shown;  // clients could still read the key: it had not expired
  };

  explicit Evictor(PageStore& pages) : records_(&pages.records()), pages_(&pages) {}

  void OnCommit() { GiveBackLarge(record_.store_key); }

  // ---- how keys are used

  UsageSketch& usage() { return usage_; }
  // Notes that a client has used the key, as by a read. Returns whether the use is worth reporting
  // to other owners (UsageSketch::Touch).
  bool NoteUse(const KeyRef& ref, int64_t now_ms);
  // Counts the copy of a client's write as a use of the key, whether the key is new here or not.
  void NoteCopy(const KeyRef& ref, int64_t now_ms);
  // Counts a client's write at this node as a use of the key. `before` is the key's record before
  // the write.
  void NoteWrite(const StoredRecord& before, int64_t now_ms);
  // Announces that the next write or copy restores the key with this hash from another server. The
  // key then gets the idle time or frequency in `use`, in place of counting that write as a use.
  void ExpectRestored(uint64_t hash, const UsageSketch::Earlier& use, int64_t now_ms);

  // ---- making room

  // A key that the owners are to evict, with the dots of the live versions and increments that the
  // choosing owner saw.
  struct Doomed {
    Database database = 0;
    std::string key;
    DotList dots;
  };
  // Chooses keys to evict: about `bytes` of keys and values, and at most `limit` keys. They come
  // from the partition `within`, or from all partitions if that is nullopt. Damaged records are
  // never chosen, so that an operator can examine them.
  std::vector<Doomed> Choose(std::optional<Partition> within, const Terms& terms, uint64_t bytes,
                             size_t limit, uint64_t& random_state, int64_t now_ms);
  // LetGo removes the `chosen` versions and increments of the key, but no later ones. The removal
  // gets no dot, as every owner does the same. If nothing else is live, the record is erased if all
  // owners have the writes in its context (`floor`), and otherwise stays as a tombstone. A chosen
  // version that is still on its way here is dropped when it arrives.
  struct Left {
    std::optional<Evicted> evicted;  // nullopt if nothing was removed here
    uint64_t context_bytes = 0;      // the size of the tombstone that is left, or 0 if none is
  };
  Left LetGo(const KeyRef& ref, std::span<const Dot> chosen, const Floor& floor, int64_t now_ms);
  // Calls Choose and LetGo until about `bytes` are freed, `limit` keys are evicted, or no more keys
  // are found. Returns the evicted keys.
  std::vector<Evicted> MakeRoom(const Terms& terms, uint64_t bytes, size_t limit,
                                uint64_t& random_state, int64_t now_ms);
  // Erases the tombstone that LetGo has left. Returns false if the tombstone has to stay for now.
  // Returns true if it is erased, or if the key has no such tombstone any more.
  bool ForgetDeletion(const KeyRef& ref, const Floor& floor);
  // Returns the partition of one of the keys that expire next, or nullopt if no key has an expiry.
  // `random` selects the key.
  std::optional<Partition> PartitionNextToExpire(uint64_t random);

 private:
  struct Restored {
    UsageSketch::Earlier use;
    int64_t until_ms = 0;  // the write may never come
  };

  void NoteIfRestored(uint64_t hash, int64_t now_ms);
  Evicted Describe(int64_t now_ms);
  Left LetGoOfPages(std::span<const Dot> dots, int64_t now_ms);
  bool MayGo(Partition partition, const Terms& terms) const;
  std::optional<uint64_t> ColdnessOf(const KeyWalk& walk, const Terms& terms, int64_t now_ms);
  bool IsCold(const Victim& victim, const Terms& terms, int64_t now_ms);
  size_t OfferSamples(std::optional<Partition> within, const std::string& from, size_t count,
                      const Terms& terms, VictimPool& pool, int64_t now_ms);
  size_t OfferNextToExpire(size_t count, VictimPool& pool);
  bool NoteEarly(std::span<const Dot> dots);

  RecordStore* records_;
  PageStore* pages_;
  UsageSketch usage_;
  std::map<uint64_t, Restored> restored_;    // by the hash of the key
  static constexpr size_t kVictimPool = 16;  // the size of Redis's pool of candidates
  VictimPool victims_{kVictimPool};  // candidates left by earlier choices among all partitions
  std::string hand_;                 // where sampling goes on: just after the last chosen key
  StoredRecord record_;              // scratch, reused: the record that is being worked on
  std::string text_;                 // scratch, reused
};

}  // namespace cartwheel::cluster
