// The records of this node's replicas, and everything that changes with one: its entries in the
// expiry indexes, the counts of its database, its leaf in the partition's Merkle tree, and the
// actors that it names.
//
// Invariant: all of that changes together, in one batch of the engine.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/container.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/record/packed_elements.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/change_feed.h"
#include "cluster/replica/counts.h"
#include "cluster/replica/expiry_index.h"
#include "cluster/replica/losses.h"
#include "cluster/replica/open_keys.h"
#include "cluster/replica/ownership.h"
#include "cluster/replica/tombstones.h"
#include "cluster/replica/trees.h"
#include "cluster/replica/vnodes.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

// Scratch above this is given back at the next commit, so that one huge value does not cost its
// size for ever; below it, allocating again would cost more than it saves.
inline void GiveBackLarge(std::string& scratch) {
  constexpr size_t kKept = 1 << 20;
  if (scratch.capacity() > kKept) std::string().swap(scratch);
}

// About what an engine takes for an entry, beside its key and value.
inline constexpr size_t kEntryOverhead = 48;

// A key or a page, and what is stored of it. To change a record, load it, change its container, and
// save it.
struct StoredRecord {
  enum class State : uint8_t { kAbsent, kSound, kDamaged };

  std::string store_key;
  // All that is known of the key; empty if there is no record, or a damaged one. The values are
  // views into the engine, valid until its next write.
  Container container;
  // The items of a collection, unless `container` has them.
  PackedElements packed;

  // The record as it was loaded:
  State state = State::kAbsent;
  ContainerFault fault{};  // of kDamaged
  bool counted = false;    // it is one of its database's keys: no page, nor a context alone
  bool is_tombstone = false;
  size_t bytes = 0;                 // of store key and record
  ExpireAt gone_at = kNoExpiry;     // the time in its entry of the expiry index
  ExpireAt fields_due = kNoExpiry;  // the same for the expiry index of fields
  RecordDigest digest = 0;          // if it was loaded to be changed, and its partition has a tree

  // DigestOfLive of `packed`, once a node with peers has loaded it to be changed.
  uint64_t live = 0;
  std::optional<ElementBase> base;  // of a page whose items were unpacked
  // After RecordStore::EditItems: the size of the packed items before the edit, and the parts that
  // the edit left alone. The size is 0 without such an edit.
  size_t items_bytes_before = 0;
  UnchangedItems unchanged;

  // The slot, partition, database and key are read from `store_key`, which must be valid.
  Slot slot() const { return SlotIn(store_key); }
  Partition partition() const { return PartitionOf(slot()); }
  bool is_edited() const { return items_bytes_before != 0 && !packed.empty(); }
  bool is_page() const { return IsPageKey(store_key); }
  Database database() const;
  std::string_view key() const;
  KeyRef ref() const { return {database(), key()}; }

  // Frees the buffers if a huge name or collection has made them large. Call it between turns.
  void Trim();
};

class RecordStore {
 public:
  // A vnode that is damaged begins anew, and `damage` gets a line about it.
  RecordStore(storage::Engine& engine, const DatabaseCounts& counts, uint64_t actor_seed,
              const Ownership& ownership, std::vector<std::string>& damage);

  // Loads what is stored under record.store_key.
  void Load(StoredRecord& record) { LoadAs(record, nullptr); }
  // Does the same, but leaves the items of a collection packed where that serves, ...
  void LoadPacked(StoredRecord& record) { LoadAs(record, &record.packed); }
  // ... until they are needed otherwise. May find that the record is damaged.
  void Unpack(StoredRecord& record) {
    if (!record.packed.empty()) UnpackItems(record);
  }
  // As Load, for a record that is going to change.
  void LoadToChange(StoredRecord& record);
  // Completes a Load or LoadPacked, so that the record, unchanged so far, may be changed. `live` is
  // DigestOfLive of its packed items, or 0 if the caller does not know that.
  void PrepareToChange(StoredRecord& record, uint64_t live = 0);
  // Loads the record of an entry of the expiry index, to be changed. Returns false if there is
  // none: the entry was stale, and is gone.
  bool LoadExpiring(std::string_view entry, StoredRecord& record);
  // Changes a few packed items as Edit does, once between a load and a save. Returns false, and
  // changes nothing, if the items have to be unpacked for it. The items live until the next call.
  bool EditItems(StoredRecord& record, std::span<const Dot> dropped, std::optional<size_t> near,
                 std::span<const Element> puts);
  // Stores what the container is now, but for values that have expired for every node. Returns the
  // bytes of store key and record.
  size_t Save(StoredRecord& record, int64_t now_ms);
  void Erase(const StoredRecord& record);
  // Erases a record that is a context alone, which is neither counted nor expires, and has `bytes`
  // with its store key.
  void EraseContext(std::string_view store_key, size_t bytes);
  // Drops the values of a record that has expired for every node. One with increments stays,
  // hidden: were they reset here, a later expiry that another owner has given the key in time would
  // find nothing left of its count. Also drops the expiry of a collection that has no items.
  void DropExpired(Container& container, int64_t now_ms) const;
  // The time before which whatever expired has expired on every node, whatever the clocks say. What
  // is removed too early here is gone everywhere, as the context that stays covers it.
  int64_t ExpiredForAll(int64_t now_ms) const;
  // How much later values are removed than they expire: ClusterClock::LagMs.
  void SetClockLag(int64_t lag_ms) { clock_lag_ms_ = lag_ms; }

  // Deletes all records of one database. If no other database has keys, it may call EraseAll
  // instead, and then returns true.
  bool EraseDatabase(Database database, bool has_pages);
  void EraseAll();

  // The record is damaged, or gone though it should be here. An owner that has peers rebuilds.
  void NoteLoss(Partition partition, std::string_view store_key);
  Losses& losses() { return losses_; }
  const Losses& losses() const { return losses_; }
  // The disk went back in time as a whole. All partitions go on under new actors, and rebuild.
  void RotateAll();
  // The partition begins to rebuild. This notes whether it has records from before.
  void NoteEarlierRecords(Partition partition);
  bool HoldsEarlierRecords(Partition partition) const {
    return holds_earlier_[partition] || losses_.HasAny(partition);
  }
  // Takes the place of counts that damage has made wrong.
  void Recount(const DatabaseCounts& counts);

  // Whether this node's replica of the partition has all that it ever acknowledged, so that it
  // counts to R. A node that owns nothing of the partition has nothing to rebuild.
  bool IsComplete(Partition partition) const;
  // While records are compared, none of the partition is forgotten: one that the other owner still
  // sends would come back.
  void KeepDeletions(Partition partition, bool keep) { keeps_deletions_[partition] = keep; }
  // Whether a deletion that all owners have seen leaves nothing behind.
  bool MayForgetIn(Partition partition) const {
    return ownership_.Owns(partition) && IsComplete(partition) && !keeps_deletions_[partition];
  }

  const Ownership& ownership() const { return ownership_; }
  void SetOwnership(const Ownership& ownership) { ownership_ = ownership; }
  const DatabaseCounts& counts() const { return counts_; }
  // About how many bytes keys and records take more than at the start; may be below 0. EraseAll
  // resets it to 0, and other deletions of whole databases are left out.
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
  ChangeFeed& feed() { return feed_; }
  OpenKeys& open_keys() { return open_keys_; }
  // While this is set, Save works on a full disk too: an undo saves only what was stored before.
  void SetRestoring(bool is_restoring) { is_restoring_ = is_restoring; }
  ExpiryIndex& expiries() { return expiries_; }
  ExpiryIndex& field_expiries() { return field_expiries_; }
  storage::Engine& engine() const { return *engine_; }

  // Before the engine's commit: the counts go into the batch. (The vnodes have to follow.)
  void StageCounts();
  // After the engine's commit. If it failed, the counts return to those of the last commit.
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
  void LoadAs(StoredRecord& record, PackedElements* packed);
  void UnpackItems(StoredRecord& record);
  static RecordDigest DigestNow(const StoredRecord& record);
  void Put(const StoredRecord& record, bool is_live);
  void PutEdited(const StoredRecord& record);
  void NoteChange(const StoredRecord& record, RecordDigest after);
  void MoveExpiry(const StoredRecord& record, ExpireAt to);
  void MoveFieldsDue(const StoredRecord& record, ExpireAt to);

  storage::Engine* engine_;
  ExpiryIndex expiries_;
  ExpiryIndex field_expiries_;
  Vnodes vnodes_;
  Losses losses_{*engine_, vnodes_};
  Trees trees_;
  Tombstones tombstones_;
  Ownership ownership_;
  ChangeFeed feed_;
  OpenKeys open_keys_;
  bool is_restoring_ = false;
  PartitionSet keeps_deletions_;
  PartitionSet holds_earlier_;
  DatabaseCounts counts_;
  DatabaseCounts committed_counts_;
  // Records without counts are damage at the next start, also where all counts are 0.
  bool counts_touched_ = false;  // if false, `counts_` equals `committed_counts_`
  bool counts_due_ = false;
  int64_t clock_lag_ms_ = 0;

  Volume volume_;
  Volume committed_volume_;
  std::string bytes_;  // scratch, reused, like `edited_`
  std::string edited_;
};

}  // namespace cartwheel::cluster
