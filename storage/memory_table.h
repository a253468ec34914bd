// What the durable engine holds in memory: every change that the base store does not have yet, and
// as many clean records as there is room for.
//
// One hash index finds the newest entry of a key, dirty or clean. The dirty ones also stand in the
// layers of a generation: the active one takes the writes; Seal closes it for a flush or a snapshot
// and begins the next. Writing over an entry of a sealed generation leaves that entry where it is,
// so whoever reads the generation, in whatever thread, is not disturbed.
//
// The writes of a turn stand at once and are accepted or undone as a whole. Memory is given back
// between turns only, so a value that was found stays until then.
//
// A key that comes and goes within the active generation, such as a lock, needs no tombstone if it
// is known to have been absent before. Layer::RemoveNeedless drops these.
//
// A new entry of Keyspace::kExpiry is only an item of the generation's ExpiryLayer, if its record
// is in that generation and the index does not know its key. So whatever the index has of a key is
// newer than the key's items.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/engine.h"
#include "storage/entry_pool.h"
#include "storage/generation.h"
#include "storage/hash_index.h"
#include "storage/range_map.h"

namespace cartwheel::storage {

class MemoryTable {
 public:
  MemoryTable();
  ~MemoryTable();
  MemoryTable(const MemoryTable&) = delete;
  MemoryTable& operator=(const MemoryTable&) = delete;

  using Found = InMemory;
  using State = InMemory::State;  // kUnknown: ask the base store
  Found Find(Keyspace keyspace, std::string_view key);
  // As Find for each key. It changes nothing but the entries' marks of use (Engine::Peek).
  void Peek(Keyspace keyspace, std::span<const std::string_view> keys,
            std::span<Found> found) const;
  void NoteSound(Keyspace keyspace, std::string_view key);

  // Brings what Find and a write of these keys look at into the processor's cache.
  void Prefetch(Keyspace keyspace, std::span<const std::string_view> keys);

  // The base store has no record that is not here, or may have some. While the former holds, Find
  // knows of every key whether there is a record: a key that is new, or missing, costs no reading.
  // An eviction ends it; a deletion of all records makes it so.
  void SetHoldsAll(bool holds_all) { holds_all_ = holds_all; }

  // Remembers what the base store has under a key that Find did not know. Only records, and only
  // while there is room.
  void Cache(Keyspace keyspace, std::string_view key, std::string_view value);

  // The value as stored; for a log that refers to it. It stays until Accept or Undo.
  // `is_absent`: the caller knows that the key has no value now.
  std::string_view Put(Keyspace keyspace, std::string_view key, std::string_view value,
                       bool is_absent = false);
  // The same for a value that comes from the disk, and so is not known to be sound.
  void Restore(Keyspace keyspace, std::string_view key, std::string_view value);
  // Returns the value that the last Put replaced, if it was written since the last Seal.
  std::optional<std::string_view> ReplacedSinceSeal();
  // Returns the key's value, if it was written since the last Seal.
  std::optional<std::string_view> WrittenSinceSeal(Keyspace keyspace, std::string_view key);
  // Changes such a value. It stays in its entry unless it needs a block of another size.
  void Splice(Keyspace keyspace, std::string_view key, const Splicing& splicing);
  void Delete(Keyspace keyspace, std::string_view key);
  void DeleteRange(Keyspace keyspace, std::string_view begin, std::string_view end);
  bool turn_open() const {
    return !writes_.empty() || !deletions_.empty() || !spliced_.empty() || !item_changes_.empty();
  }
  // Ends the turn: its writes stand, or never happened.
  void Accept();
  void Undo();

  // Closes the active generation unless it is empty. What was accepted is in the log before `end`;
  // an open turn goes on in the new generation.
  void Seal(LogPosition end);
  // Sealed and not flushed, oldest first.
  std::vector<Generation*> Unflushed() const;
  void ForgetGaps();
  // The base store has everything of these, the oldest ones.
  void Flushed(const std::vector<Generation*>& generations);
  const Generation& active() const { return *active_; }

  // Entries whose generation a snapshot reads are kept.
  void Pin(Generation& generation) { ++generation.snapshots; }
  void Unpin(Generation& generation) { --generation.snapshots; }

  // Between turns: turns flushed entries into clean ones, drops deleted ones, and evicts clean ones
  // while there is more than the limit. About `effort` entries are looked at. False when there was
  // nothing to do.
  bool Reclaim(size_t effort);
  // Whether Reclaim has freed the layers of a generation since the last call.
  bool TakeHasRetired() { return std::exchange(has_retired_, false); }
  // Gives the system the memory that entries have not needed for a while.
  void Tick(int64_t monotonic_ms) { pool_.Tick(monotonic_ms); }
  // Of bytes(); 0: none. Dirty entries are kept all the same.
  void SetLimit(uint64_t bytes) { limit_ = bytes; }

  uint64_t bytes() const;                                                  // of memory taken
  uint64_t dirty_bytes() const { return active_->bytes + sealed_bytes_; }  // not flushed
  uint64_t dirty_keys() const { return active_->keys + sealed_keys_; }
  uint64_t changes() const { return active_->changes + sealed_changes_; }  // not flushed
  uint64_t data_changes() const { return active_->data_changes + sealed_data_changes_; }

 private:
  // One write of the open turn.
  struct Write {
    Entry* entry;
    Entry* before;  // nullptr: the index did not know the key
    Keyspace keyspace;
    bool in_place;   // `before` was in the active layer and `entry` has its ordinal
    bool is_absent;  // as for Put
  };
  // The place of a key in the index.
  struct Located {
    Entry* entry = nullptr;  // nullptr: the index does not know the key
    uint64_t hash = 0;
  };
  // A splice of the open turn in an entry of an earlier turn.
  struct Spliced {
    Entry* entry;
    Keyspace keyspace;
    std::string inverse;  // an encoded Splicing
  };
  // A change of the open turn in the active ExpiryLayer.
  struct ItemChange {
    ExpiryLayer::Item item;
    bool is_added;
  };
  struct RangeDeletion {
    Keyspace keyspace;
    uint64_t sequence;
    std::string begin;
    std::string end;
  };
  // The ranges as they were before the turn.
  struct RangesBefore {
    RangeMap layer;
    RangeMap hidden;
  };
  HashIndex& index(Keyspace keyspace) { return indexes_[static_cast<size_t>(keyspace)]; }
  RangeMap& hidden(Keyspace keyspace) { return hidden_[static_cast<size_t>(keyspace)]; }
  bool IsActive(const Entry& entry) const;
  void BeginTurn();
  void NotePlaces();
  void EndTurn();
  Located Locate(Keyspace keyspace, std::string_view key);
  State StateOf(Keyspace keyspace, std::string_view key, const Entry* entry) const;
  Entry* Add(Keyspace keyspace, std::string_view key, std::optional<std::string_view> value,
             bool is_absent = false);
  void Place(std::string_view key, Write& write);
  void TakeBack(const Write& write);
  void TakeBackTurn();
  void RemoveNeedless(Keyspace keyspace);
  void TakeBackSplices();
  void CopySplicedEntries();
  bool HasItem(std::string_view key) const;
  std::optional<ExpiryLayer::Item> ItemOf(std::string_view key);
  bool AddItem(std::string_view key);
  bool RemoveItem(Keyspace keyspace, std::string_view key);
  void NoteItemChange(ItemChange change);
  void CountItem(bool is_added);
  void TakeBackItems();
  void WriteItemsAsEntries();
  bool IsHidden(Keyspace keyspace, const Entry& entry);
  void CountChange(Keyspace keyspace, int64_t changes);
  void Free(Entry* entry);

  void StartSweep();
  bool Sweep(size_t effort);
  bool Shrink(size_t effort);
  bool Retire(size_t effort);
  void RetireEntry(Keyspace keyspace, Entry* entry);
  bool Evict(size_t effort);

  std::array<HashIndex, kKeyspaceCount> indexes_;
  // Deleted ranges that may still cover entries in the index, whose sequences tell that they are
  // older: finding those at once would mean going through all.
  std::array<RangeMap, kKeyspaceCount> hidden_;
  uint64_t hidden_until_ = 0;  // the newest of them
  EntryPool pool_;
  std::unique_ptr<Generation> active_;
  std::deque<std::unique_ptr<Generation>> sealed_;  // oldest first, until they are retired

  std::vector<Write> writes_;                                 // of the open turn
  std::vector<uint64_t> hashes_;                              // scratch, reused
  std::array<std::vector<Entry*>, kKeyspaceCount> needless_;  // scratch of Accept
  // A write mostly follows a read of its key. This holds until an entry leaves the index.
  std::array<Located, kKeyspaceCount> last_located_{};
  std::vector<RangeDeletion> deletions_;
  std::vector<Spliced> spliced_;
  std::vector<ItemChange> item_changes_;
  std::array<std::optional<RangesBefore>, kKeyspaceCount> ranges_before_;
  std::array<size_t, kKeyspaceCount> places_before_{};  // entries of the active layers

  uint64_t sequence_ = 1;  // of the next write; it rises with each seal and each deleted range
  uint64_t turn_began_at_ = 0;
  uint64_t sealed_until_ = 0;   // sequences up to here are in sealed generations
  uint64_t flushed_until_ = 0;  // and up to here in the base store
  bool holds_all_ = false;
  bool has_retired_ = false;
  uint8_t long_prefetches_ = 0;  // so many more expect long values: one was found lately
  uint64_t limit_ = 0;
  uint64_t entry_bytes_ = 0;
  uint64_t sealed_bytes_ = 0;  // not flushed
  uint64_t sealed_keys_ = 0;
  uint64_t flushed_keys_ = 0;  // in generations that are not retired yet
  uint64_t sealed_changes_ = 0;
  uint64_t sealed_data_changes_ = 0;

  size_t sweep_keyspace_ = kKeyspaceCount;  // kKeyspaceCount: no sweep is under way
  uint64_t sweep_bucket_ = 0;
  bool sweep_is_final_ = false;  // began after everything hidden was flushed
  uint64_t clock_bucket_ = 0;
};

}  // namespace cartwheel::storage
