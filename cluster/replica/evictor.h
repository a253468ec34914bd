// Chooses the keys to evict when a store is full, and removes them. The choice goes by how the keys
// were used, by their expiry, or by chance.
//
// One owner chooses the keys (Choose), and all owners let go of them (LetGo): shared_eviction.h has
// the messages between these steps. A node without peers does both steps itself (MakeRoom).
#pragma once

#include <cstddef>
#include <cstdint>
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
    size_t samples = 5;  // keys looked at for each one that goes
  };
  struct Evicted {
    Database database;
    std::string key;
    uint64_t bytes;  // of key and value, as stored
    bool was_shown;  // not yet expired
  };

  explicit Evictor(PageStore& pages) : records_(&pages.records()), pages_(&pages) {}

  void OnCommit() { GiveBackLarge(record_.store_key); }

  // ---- how keys are used

  UsageSketch& usage() { return usage_; }
  // A client has read the key here, or written it elsewhere. Returns as UsageSketch::Touch.
  bool NoteUse(const KeyRef& ref, int64_t now_ms);
  // Counts the copy of a client's write as a use of the key, whether the key is new here or not.
  void NoteCopy(const KeyRef& ref, int64_t now_ms);
  // A client writes the key here; `before` is its record.
  void NoteWrite(const StoredRecord& before, int64_t now_ms);
  // The next write brings this key from another server, and does not count as a use of the key.
  void ExpectRestored(const KeyRef& ref, const UsageSketch::Earlier& use) {
    if (usage_.tracks()) restored_.emplace(UseHashOf(ref), use);
  }

  // ---- making room

  // A key that the owners are to evict, with the dots of the live versions and increments that the
  // choosing owner saw.
  struct Doomed {
    Database database = 0;
    std::string key;
    DotList dots;
  };
  // Chooses about `bytes` of keys and values, and `limit` keys at most: in one partition or, with
  // nullopt, in all. Damaged records stay for an operator to look into.
  std::vector<Doomed> Choose(std::optional<Partition> within, const Terms& terms, uint64_t bytes,
                             size_t limit, uint64_t& random_state, int64_t now_ms);
  // LetGo removes the `chosen` versions and increments of the key, but no later ones. That is no
  // write, as every owner does the same. If nothing else is live, the record is erased once all
  // owners have seen the writes in its context; until then it stays as a tombstone. A chosen
  // version that is still on its way here is dropped when it arrives.
  struct Left {
    std::optional<Evicted> evicted;  // nullopt if nothing was removed here
    uint64_t context_bytes = 0;      // the size of the tombstone that is left, or 0 if none is
  };
  Left LetGo(const KeyRef& ref, std::span<const Dot> chosen, const Floor& floor, int64_t now_ms);
  // Chooses and lets go, until about `bytes` are gone, or `limit` keys.
  std::vector<Evicted> MakeRoom(const Terms& terms, uint64_t bytes, size_t limit,
                                uint64_t& random_state, int64_t now_ms);
  // Erases the tombstone that LetGo has left. Returns false if the tombstone has to stay for now.
  bool ForgetDeletion(const KeyRef& ref, const Floor& floor);
  // The partition of one of the keys that expire next; nullopt if none expires.
  std::optional<Partition> PartitionNextToExpire(uint64_t random);

 private:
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
  std::optional<std::pair<uint64_t, UsageSketch::Earlier>> restored_;  // by the key's hash
  static constexpr size_t kVictimPool = 16;                            // as large as Redis's
  VictimPool victims_{kVictimPool};  // candidates left by earlier choices among all partitions
  std::string hand_;                 // where sampling goes on: behind the last chosen store key
  StoredRecord record_;              // scratch, reused: the record that is being worked on
  std::string text_;                 // scratch, reused
};

}  // namespace cartwheel::cluster
