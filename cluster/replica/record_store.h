// Loads and saves the records of this node's replicas. With each record it updates all that depends
// on the record: its entries in the expiry indexes, the counts of its database, its leaf in the
// partition's Merkle tree, and the partition's table of actors.
//
// Invariant: a record and all that depends on it change together, in one batch of the engine.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/container.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/record/packed_elements.h"
#include "cluster/record/plain_key.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/block_records.h"
#include "cluster/replica/change_feed.h"
#include "cluster/replica/counts.h"
#include "cluster/replica/expiry_index.h"
#include "cluster/replica/live_digest_cache.h"
#include "cluster/replica/losses.h"
#include "cluster/replica/open_keys.h"
#include "cluster/replica/ownership.h"
#include "cluster/replica/record_watcher.h"
#include "cluster/replica/store_keys.h"
#include "cluster/replica/tombstones.h"
#include "cluster/replica/trees.h"
#include "cluster/replica/vnodes.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

// Frees a reused buffer if it has grown above 1 MiB, so that one huge value does not occupy memory
// for ever. A smaller buffer is kept, because allocating it again would cost more than it saves.
inline void GiveBackLarge(std::string& scratch) {
  constexpr size_t kKept = 1 << 20;
  if (scratch.capacity() > kKept) std::string().swap(scratch);
}

// About how many bytes the engine needs for each entry, in addition to the entry's key and value.
inline constexpr size_t kEntryOverhead = 48;

// The limit for all values of one record: Redis's limit for a value, which the engine can store.
inline constexpr size_t kMostRecordBytes = size_t{512} << 20;

// The record of one key or of one page, loaded into memory. To change a record, load it, change its
// container, and save it.
struct StoredRecord {
  enum class State : uint8_t { kAbsent, kSound, kDamaged };

  std::string store_key;
  // All that this replica knows of the key. It is empty if the record is absent or damaged. The
  // bytes of its values are views into the engine, and are valid until the engine's next write.
  Container container;
  // The items of a collection, still in their stored encoding ("packed"). This is empty if the
  // items were decoded into `container`, which has their counters in either case.
  PackedElements packed;
  // Only RecordStore::LoadCheaply sets this. It then stands for `container`, which is empty.
  std::optional<PlainKey> plain;

  // The next fields describe the record as it was when it was loaded.
  State state = State::kAbsent;
  ContainerFault fault{};  // what is damaged, if `state` is kDamaged
  // Whether the record counts as a key of its database. Pages, tombstones and block records do not.
  bool counted = false;
  bool is_tombstone = false;
  size_t bytes = 0;                 // the size of the store key plus the record
  uint32_t checksum = 0;            // set only if `packed` is not empty
  ExpireAt gone_at = kNoExpiry;     // the time of the record's entry in the expiry index
  ExpireAt fields_due = kNoExpiry;  // the time of its entry in the expiry index of fields
  // The record's digest in the Merkle tree. It is set only if the record was loaded to be changed
  // and its partition has a tree.
  RecordDigest digest = 0;

  // DigestOfLive of `packed`, so without the counters. RecordStore::PrepareToChange sets it if the
  // node has peers or the partition has a Merkle tree.
  uint64_t live = 0;
  // For a page whose items were unpacked: the base against which these items were encoded.
  std::optional<ElementBase> base;
  // RecordStore::EditItems sets these two fields: the size of the packed items before the edit, and
  // the byte ranges that the edit has not changed. The size is 0 if there was no such edit.
  size_t items_bytes_before = 0;
  UnchangedItems unchanged;
  bool has_lost_all_items = false;  // since it was loaded, so no patch of them would be short

  // The slot, partition, database and key are read from `store_key`, which must be valid.
  Slot slot() const { return SlotIn(store_key); }
  Partition partition() const { return PartitionOf(slot()); }
  bool is_edited() const { return items_bytes_before != 0 && !packed.empty(); }
  bool is_page() const { return IsPageKey(store_key); }
  bool is_block_record() const {
    return IsBlockRecord(std::string_view(store_key).substr(kStoreKeyPrefix));
  }
  Database database() const;
  std::string_view key() const;
  KeyRef ref() const { return {database(), key()}; }

  // Whether the key exists as the record is now, even if it has expired.
  bool IsLive() const {
    return plain ? !plain->IsDeleted() : !packed.empty() || !container.IsDeleted();
  }
  // Moves `plain`, if it is set, into `container`.
  void Expand() {
    if (plain) plain->ExpandTo(container);
    plain.reset();
  }

  // Returns the digest with which a delta that is made in place names the items (delta.h), or
  // nullopt if no such delta can be made on this record. Call PrepareToChange first.
  std::optional<uint64_t> DigestForDelta() const;
  // About how many bytes the items and their counters take when they are stored.
  size_t BytesOfItems() const;

  // Frees the buffers if a huge name or collection has made them large. Call it between turns.
  void Trim();
};

class RecordStore {
 public:
  // Loads the vnodes from `engine`. A damaged vnode starts again under a new actor, and a line that
  // describes the damage is appended to `damage`.
  RecordStore(storage::Engine& engine, const DatabaseCounts& counts, uint64_t actor_seed,
              const Ownership& ownership, std::vector<std::string>& damage);

  // Returns what is stored under the store key, without checking it. If there is nothing, it
  // returns kAbsent, or kDamaged if the record may stand under a damaged store key
  // (damaged_neighbours.h). In a cluster, the partition then rebuilds.
  std::expected<storage::Engine::Found, StoredRecord::State> Find(std::string_view store_key);
  // Gives the record the store key of `ref`.
  void Name(StoredRecord& record, const KeyRef& ref) {
    const std::string_view store_key = store_keys_.Of(ref);
    record.store_key.resize_and_overwrite(
        store_key.size(), [store_key](char* at, size_t size) { return store_key.copy(at, size); });
  }
  // Loads what is stored under record.store_key.
  void Load(StoredRecord& record) { LoadAs(record, nullptr); }
  // As Load, but leaves the items of a collection in `record.packed` if they need no decoding.
  void LoadPacked(StoredRecord& record) { LoadAs(record, &record.packed); }
  // As LoadPacked, but uses `record.plain` if that can stand for the record, or for its absence.
  void LoadCheaply(StoredRecord& record) { LoadAs(record, &record.packed, /*may_be_plain=*/true); }
  // Decodes the packed items, if there are any, into `record.container`. If their bytes are
  // damaged, the record's state becomes kDamaged.
  void Unpack(StoredRecord& record) {
    if (!record.packed.empty()) UnpackItems(record);
  }
  // As Load, for a record that is going to change.
  void LoadToChange(StoredRecord& record);
  // Call this after any other load, before the record is changed. It computes the digests that
  // Save needs. `live` is DigestOfLive of the packed items, or 0 if the caller does not know it.
  void PrepareToChange(StoredRecord& record, uint64_t live = 0);
  // Loads, for changing, the record that an entry of the expiry index names. Returns false if the
  // entry is stale: there is no sound record with that expiry. A stale entry is removed.
  bool LoadExpiring(std::string_view entry, StoredRecord& record);
  // Changes a few packed items without decoding the others (see Edit in packed_elements.h). Call it
  // at most once between a load and a save. Returns false, and changes nothing, if the change needs
  // unpacked items. The edited items are in a buffer that the next call overwrites.
  bool EditItems(StoredRecord& record, std::span<const Dot> dropped, std::optional<size_t> near,
                 std::span<const Element> puts);
  // Replaces the expiries of a packed collection with `expiry`, or with none if that is nullptr. It
  // may follow EditItems, but not come before it.
  void EditExpiry(StoredRecord& record, const Element* expiry);
  // Stores the record as it is now, without the values that DropExpired removes. Returns the size
  // of the store key plus the stored record, in bytes.
  size_t Save(StoredRecord& record, int64_t now_ms);
  // As Save, for a container that IsOneString, whose version has the bytes of the stored version.
  // These get the splices. The version is left without bytes.
  void SaveSpliced(StoredRecord& record, std::span<const storage::Splice> splices, int64_t now_ms);
  void Erase(const StoredRecord& record);
  // Erases a tombstone: a record that holds only a context, so it does not count as a key and has
  // no expiry. `bytes` is the size of the store key plus the record.
  void EraseContext(std::string_view store_key, size_t bytes);
  // Drops the string values of a key that has expired on every node, and an expiry that is left of
  // a collection without items. It does nothing on a node without peers. A key with a live counter
  // keeps its values, hidden: another owner may have extended the expiry in time, and the key would
  // have lost its count if the counter were reset here.
  void DropExpired(Container& container, int64_t now_ms) const;
  // Returns a time so far before `now_ms` that an earlier expiry has passed on the clock of every
  // node. Without peers it returns `now_ms`. The margin matters: a value that is removed too early
  // here is lost on all nodes, because the context that stays covers the value's dot.
  int64_t ExpiredForAll(int64_t now_ms) const;
  // Delays the removal of expired values by a further `lag_ms`. The caller passes how far the
  // slowest member's clock is behind (ClusterClock::LagMs).
  void SetClockLag(int64_t lag_ms) { clock_lag_ms_ = lag_ms; }

  // Deletes all records of one database. If no other database has keys, it may call EraseAll
  // instead, and then returns true.
  bool EraseDatabase(Database database, bool has_pages);
  void EraseAll();

  // Reports that a record is damaged, or is missing although it should be here. If this node has
  // peers and owns the partition, the partition then rebuilds. Otherwise nothing happens.
  void NoteLoss(Partition partition, std::string_view store_key);
  Losses& losses() { return losses_; }
  const Losses& losses() const { return losses_; }
  // Call this when the whole store turns out to be an older state of itself. All partitions take
  // new actors and, if the node has peers, rebuild.
  void RotateAll();
  // Call this when the partition begins to rebuild. It notes whether the partition already has
  // records, for HoldsEarlierRecords.
  void NoteEarlierRecords(Partition partition);
  bool HoldsEarlierRecords(Partition partition) const {
    return holds_earlier_[partition] || losses_.HasAny(partition);
  }
  // Replaces the counts of all databases, after damage has made the stored counts wrong.
  void Recount(const DatabaseCounts& counts);

  // Call this when the store gets something of new_formats.h that is no element.
  void NoteNewFormat() { counts_due_ |= !std::exchange(has_new_formats_, true); }
  // Call this for a store that was empty. Release 0.4 need not be able to open it again.
  void NoteIsNew();
  // Whether all members speak kExactProtocol. Until then no record gets a new format.
  bool are_members_exact() const { return are_members_exact_; }
  void SetMembersExact(bool are_exact) { are_members_exact_ = are_exact; }

  // Whether this node's replica of the partition has all writes that it ever acknowledged, so that
  // its answer counts toward R. It is always true for a partition that this node does not own.
  bool IsComplete(Partition partition) const;
  // While `keep` is true, no tombstone of the partition is forgotten. A comparison sets this:
  // without the tombstone, an old record that the other owner still sends would bring the key back.
  void KeepDeletions(Partition partition, bool keep) { keeps_deletions_[partition] = keep; }
  // Whether this node may now erase those tombstones of the partition that all owners have seen.
  bool MayForgetIn(Partition partition) const {
    return ownership_.Owns(partition) && IsComplete(partition) && !keeps_deletions_[partition];
  }

  const Ownership& ownership() const { return ownership_; }
  void SetOwnership(const Ownership& ownership) { ownership_ = ownership; }
  const DatabaseCounts& counts() const { return counts_; }
  // About how many bytes the store keys and records have grown by since the node started. The
  // result may be negative. EraseAll resets it to 0. The deletion of a single database is not
  // subtracted.
  int64_t volume() const { return volume_.all; }
  // As volume(), but only for tombstones and for records that this node does not own, with
  // kEntryOverhead for each.
  int64_t bytes_for_others() const { return volume_.for_others; }
  Vnodes& vnodes() { return vnodes_; }
  const Vnodes& vnodes() const { return vnodes_; }
  const ActorTable& ActorsOf(Partition partition) { return vnodes_.ActorsOf(partition); }
  Trees& trees() { return trees_; }
  const Trees& trees() const { return trees_; }
  Tombstones& tombstones() { return tombstones_; }
  BlockRecords& block_records() { return block_records_; }
  StoreKeys& store_keys() { return store_keys_; }
  ChangeFeed& feed() { return feed_; }
  OpenKeys& open_keys() { return open_keys_; }
  // `watcher` may be nullptr. Otherwise it must live until the next call.
  void SetWatcher(RecordWatcher* watcher) { watcher_ = watcher; }
  void TellWatcher(std::string_view store_key) {
    if (watcher_ != nullptr) watcher_->BeforeChange(store_key);
  }
  // While `is_restoring` is true, Save works on a full disk too. An undo sets it, because an undo
  // saves only records that were stored before.
  void SetRestoring(bool is_restoring) { is_restoring_ = is_restoring; }
  ExpiryIndex& expiries() { return expiries_; }
  ExpiryIndex& field_expiries() { return field_expiries_; }
  storage::Engine& engine() const { return *engine_; }

  // Puts the counts into the engine's batch if they have changed. Call it before the engine's
  // commit, and call Vnodes::Stage after it.
  void StageCounts();
  // Call this after the engine's commit. If the commit failed, the counts go back to their values
  // at the last successful commit.
  void Settle(bool committed);

 private:
  struct Volume {
    int64_t all = 0;
    int64_t for_others = 0;
  };

  void CountBytes(Partition partition, size_t bytes, bool is_tombstone, int64_t sign);
  Counts& CountsToChange(Database database) {
    counts_touched_ = true;
    return counts_[database];
  }
  bool MayBeLost(std::string_view store_key, const storage::Neighbours& neighbours);
  void EraseMisnamed(const StoredRecord& record);
  void LoadAs(StoredRecord& record, PackedElements* packed, bool may_be_plain = false);
  std::expected<void, ContainerFault> Decode(const storage::Engine::Found& stored,
                                             StoredRecord& record, PackedElements* packed,
                                             bool may_be_plain);
  void UnpackItems(StoredRecord& record);
  static RecordDigest DigestNow(const StoredRecord& record);
  void Encode(const StoredRecord& record);
  void Put(const StoredRecord& record, bool is_live);
  size_t NoteSaved(StoredRecord& record, bool is_live, size_t record_bytes);
  void PutEdited(const StoredRecord& record);
  void NoteFormats(std::span<const Element> elements);
  void NoteChange(const StoredRecord& record, RecordDigest after);
  void MoveExpiry(const StoredRecord& record, ExpireAt to);
  void MoveFieldsDue(const StoredRecord& record, ExpireAt to);

  storage::Engine* engine_;
  ExpiryIndex expiries_;
  ExpiryIndex field_expiries_;
  Vnodes vnodes_;
  Losses losses_{*engine_, vnodes_};
  BlockRecords block_records_{*engine_};
  Trees trees_;
  Tombstones tombstones_;
  Ownership ownership_;
  ChangeFeed feed_;
  OpenKeys open_keys_;
  RecordWatcher* watcher_ = nullptr;
  bool is_restoring_ = false;
  PartitionSet keeps_deletions_;
  PartitionSet holds_earlier_;
  DatabaseCounts counts_;
  DatabaseCounts committed_counts_;
  bool counts_touched_ = false;  // if false, `counts_` equals `committed_counts_`
  // Whether the counts must be stored even if they have not changed. A store that has records but
  // no stored counts looks damaged at the next start, even if all its records are tombstones.
  bool counts_due_ = false;
  bool has_new_formats_;  // see new_formats.h
  bool was_begun_empty_;  // see NoteIsNew
  bool are_members_exact_ = true;
  int64_t clock_lag_ms_ = 0;

  Volume volume_;
  Volume committed_volume_;
  LiveDigestCache live_digest_cache_;
  StoreKeys store_keys_;
  std::string bytes_;  // a reused buffer, as are the next two
  std::string edited_;
  std::string edited_expiry_;
};

}  // namespace cartwheel::cluster
