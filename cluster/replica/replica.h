// This node's own replica: it reads and writes the records of keys, and commits each turn.
//
// A call returns its results in buffers that the caller owns (loaded.h, effect.h). Every change
// that a client could see is also in the feed (change_feed.h). The Replica takes the time as an
// argument, and decides nothing that another node would have to agree to. It owns the other objects
// that work on records, such as the Reaper and the Evictor, and commits their changes too.
//
// On a node without peers a deletion erases the record, since no other owner has to learn of it. On
// a node with peers a deletion leaves a tombstone, which holds the record's context. Clients do not
// see the tombstone, and a TombstoneSweeper erases it later.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/scan_place.h"
#include "cluster/record/container.h"
#include "cluster/record/hlc.h"
#include "cluster/record/siblings.h"
#include "cluster/record/value.h"
#include "cluster/replica/actor_renewal.h"
#include "cluster/replica/copy_merger.h"
#include "cluster/replica/counts.h"
#include "cluster/replica/effect.h"
#include "cluster/replica/evictor.h"
#include "cluster/replica/field_reaper.h"
#include "cluster/replica/foreign_records.h"
#include "cluster/replica/hints.h"
#include "cluster/replica/item_writer.h"
#include "cluster/replica/loaded.h"
#include "cluster/replica/ownership.h"
#include "cluster/replica/page_work.h"
#include "cluster/replica/partition_reader.h"
#include "cluster/replica/prefetcher.h"
#include "cluster/replica/promises.h"
#include "cluster/replica/reaper.h"
#include "cluster/replica/record_store.h"
#include "cluster/replica/tombstone_sweeper.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

// One part of a listing of keys, in store order. The listing continues at the position `next`. A
// position (ScanPlace, scan_place.h) is a cursor that needs no state on the server. It is below
// 2^48, so that clients which keep numbers in doubles do not lose bits.
struct KeyPage {
  ScanPlace next = 0;
  std::vector<std::string> keys;
};

class DatabaseWalk;

class Replica {
 public:
  using Counts = cluster::Counts;

  struct Options {
    // The seed for new actors. It comes from a cryptographic source, and is new at every start.
    uint64_t actor_seed = 0;
    // Whether the replay skipped damaged parts of the log. Then any committed write may be missing,
    // even if later writes are here.
    bool may_have_lost_writes = false;
    // Facts about this start of the process. From them the replica finds out whether it may have
    // lost writes, or whether its data may be an older state (run_mark.h).
    RunStart start{};
    // Whether every commit is synced to the disk before it returns.
    bool always_durable = false;
    // The partitions that this node owned when it last stopped. A node with peers must pass them
    // here, and not set them only later: a node without peers is complete at once, but the empty
    // store of a member may have lost everything, and has to rebuild. If the store has recorded a
    // different ownership, this one is applied as by ActorRenewal::SetOwnership, because the
    // process may have ended after the topology changed and before that call.
    Ownership ownership{};
  };
  // Reads the counts and vnodes that the last commit stored. Fails on a store of a newer format.
  // If the counts are damaged, it counts the records.
  static std::expected<Replica, storage::Error> Open(storage::Engine& engine,
                                                     const Options& options);
  Replica(Replica&& other) noexcept;
  Replica& operator=(Replica&& other) noexcept;
  ~Replica();
  // Lines for the operator that describe the damage which Open has found and repaired: in vnodes,
  // counts or promised terms, for example.
  const std::vector<std::string>& damage() const { return damage_; }

  // ---- the parts

  RecordStore& records() const { return *records_; }
  Vnodes& vnodes() const { return records_->vnodes(); }
  OpenKeys& open_keys() const { return records_->open_keys(); }
  BlockRecords& block_records() const { return records_->block_records(); }
  PageStore& pages() const { return *pages_; }
  PageWork& page_work() const { return *page_work_; }
  Hints& hints() const { return *hints_; }
  Promises& promises() const { return *promises_; }
  ActorRenewal& incarnations() const { return *incarnations_; }
  ForeignRecords& foreign() const { return *foreign_; }
  CopyMerger& merger() const { return *merger_; }
  TombstoneSweeper sweeper() const { return {*pages_, *page_work_}; }
  Prefetcher& prefetcher() const { return *prefetcher_; }
  Evictor& evictor() { return evictor_; }
  Reaper& reaper() { return reaper_; }
  FieldReaper& field_reaper() { return field_reaper_; }
  PartitionReader& reader() { return reader_; }
  storage::Engine& engine() const { return records_->engine(); }

  // ---- reading

  // The value's bytes are valid until the next change or Commit.
  using Shown = cluster::ReadResult;
  Shown Load(const KeyRef& ref, int64_t now_ms, Loaded& out, Items items = Items::kUnpacked);
  // As Load, for a caller that needs only the value and has no buffer of its own.
  Shown Read(const KeyRef& ref, int64_t now_ms) { return Load(ref, now_ms, loaded_); }
  // Loads the key into `out` and returns its container, or an error if the record is damaged.
  std::expected<const Container*, ContainerFault> LoadContainer(const KeyRef& ref, Loaded& out);
  // Returns the large collection whose root was loaded, or nullptr if the record is no root.
  LargeCollection* LargeOf(const Loaded& loaded) {
    return loaded.is_root() ? &pages_->Open(loaded.record) : nullptr;
  }

  // Appends the key's present record to `out`, encoded for a message to another node. For a large
  // collection it encodes the root and the pages in the ranges `pages`. Returns false if the record
  // is damaged.
  bool EncodeCopy(const KeyRef& ref, const PageRanges& pages, std::string& out);
  // Returns the size of the key's record in bytes, without any pages, or 0 if there is no record.
  size_t RecordBytes(const KeyRef& ref);
  // Returns a number that is another one after each write of the key to this replica. It may also
  // change without such a write.
  uint64_t VersionOf(const KeyRef& ref);
  // As PartitionOfKey, for a key that is about to be loaded.
  Partition PartitionOfUsed(const KeyRef& ref) { return PartitionOf(SlotIn(StoreKeyOf(ref))); }
  // Whether all members speak kExactProtocol, which StateOf has to know.
  bool are_members_exact() const { return pages_->are_members_exact(); }
  void SetMembersExact(bool are_exact) { records_->SetMembersExact(are_exact); }
  // Whether the key's record is damaged, or may stand under a damaged store key.
  bool IsDamaged(const KeyRef& ref);
  // Returns false if a quick look shows that no value of the key has an expiry.
  bool MayExpire(const KeyRef& ref);
  // Whether the key is stored and due (shown_value.h).
  bool IsDue(const KeyRef& ref, int64_t now_ms);

  // ---- writing

  // Applies the changes to one key, in order. Other nodes get all of them as one copy. Afterwards
  // `buffer` holds the key's container, but the bytes of its values are no longer valid.
  //
  // kExpire of an absent or damaged key does nothing. kPut and kAdd replace a damaged record, and
  // kDelete removes it. An expiry in the past is stored like any other: the key is then hidden
  // until the Reaper removes it. A change may point to bytes that Load has returned. On a node with
  // peers, deleting a key that is already deleted writes nothing, unless `options.seen` names
  // writes that this replica does not know.
  void Write(const KeyRef& ref, std::span<const Change> changes, const WriteOptions& options,
             Loaded& buffer, Effect& out);
  // Returns a timestamp for a new write. Unless a clock is far off (hlc.h), it is later than the
  // time of every version that this replica has written or received.
  Hlc NextTime(int64_t now_ms) { return clock_->Next(now_ms); }

  // Returns a fencing token: a number above all tokens that were returned for the key before. A
  // node with peers returns the number of `decision`, which is 0 if the command is no decision.
  DecisionNumber TokenFor(const KeyRef& ref, Decision decision, int64_t now_ms);
  // Returns the key's container if a decision has written the key (Container::IsDecided), or else
  // nullptr, and then `out` may hold anything. Outside of the home region it is always nullptr.
  const Container* LoadIfDecided(const KeyRef& ref, Partition partition, Loaded& out);
  bool IsDecided(const KeyRef& ref, Partition partition) {
    return LoadIfDecided(ref, partition, loaded_) != nullptr;
  }
  // Sets the region of this node. Outside of the home IsDecided is false for every
  // key, so plain writes need no term there.
  void SetRegion(std::string_view name, bool is_home) {
    is_in_home_ = is_home;
    block_records().SetRegion(name, is_home);
  }

  // Deletes every key of one database. This is fast if no other database has keys. Otherwise it
  // costs two seeks and one range deletion for each slot in which the database has keys (16384 at
  // most). If the database has keys that expire, the whole expiry index is read too.
  void Flush(Database database);
  // Deletes every key, with one range deletion for each keyspace. It acts on this node only: keys
  // that other nodes have may come back from there.
  void FlushAll();

  // Returns about `count` keys of `database`, from the positions `from` up to but not including
  // `until`. Expired keys are left out, and damaged ones are included. It exceeds `count` only by
  // keys that share one position. It may return no keys although more follow, because `count` also
  // limits the work of a call. The result's `next` is `until` when no keys are left. A key that
  // exists during the whole listing is returned at least once.
  KeyPage List(Database database, ScanPlace from, ScanPlace until, size_t count, int64_t now_ms);

  const Counts& counts(Database database) const { return records_->counts()[database]; }
  bool is_alone() const { return records_->ownership().alone; }  // there is no other node
  bool Owns(Partition partition) const { return ownership().Owns(partition); }
  bool Owns(const KeyRef& ref) const { return ownership().Owns(PartitionOfKey(ref.key)); }
  // Whether the partition need not rebuild. While it rebuilds, the replica takes no hints and
  // forgets no tombstones.
  bool IsComplete(Partition partition) const { return records_->IsComplete(partition); }
  bool IsEmpty() const;  // whether there is no record at all, not even a tombstone

  // ---- the commit

  const ChangeFeed& feed() const { return records_->feed(); }
  struct Committed {
    // The changes that this commit has stored. The span is valid until the next Commit.
    std::span<const KeyEvent> feed;
    bool was_synced = false;  // whether SyncNextCommit made this commit wait for the disk
  };
  // Commits all changes since the last call. If the engine's commit fails, none of the changes is
  // stored, and the counts go back to those of the last commit. The first Commit after Open also
  // waits for a sync, because it stores the mark of this run (run_mark.h).
  storage::Result<Committed> Commit();
  // Makes the next Commit wait until the log is synced to the disk, whatever the engine's setting
  // for syncs is.
  void SyncNextCommit() {
    syncs_next_commit_ = true;
    engine().SyncNextCommit();
  }
  // Call this last when the process shuts down. It commits, stores the mark that this run has ended
  // cleanly (run_mark.h), and waits for the sync.
  storage::Result<void> MarkEnd();

  // The memory that records, directories and order indexes take.
  uint64_t memory_bytes() const {
    return engine().usage().bytes_in_memory + pages_->open().memory_bytes();
  }

 private:
  Replica(storage::Engine& engine, const std::optional<DatabaseCounts>& counts,
          const Options& options, bool is_new);

  const Ownership& ownership() const { return records_->ownership(); }
  // The view is valid until the next call.
  std::string_view StoreKeyOf(const KeyRef& ref) { return records_->store_keys().Of(ref); }
  void LoadCheaply(const KeyRef& ref, StoredRecord& record);
  bool NeedsItems(const Change& change, const WriteOptions& options) const;
  Shown Look(Loaded& loaded, int64_t now_ms);
  void UniteWithChunks(const StoredRecord& root, int64_t now_ms, Value& filter);
  bool IsListed(const DatabaseWalk& walk, int64_t now_ms);

  std::vector<std::string> damage_;
  // These parts point to each other. They are on the heap so that their addresses stay the same
  // when the Replica is moved.
  std::unique_ptr<RecordStore> records_;
  std::unique_ptr<Hints> hints_;
  std::unique_ptr<Promises> promises_;
  std::unique_ptr<PageStore> pages_;
  std::unique_ptr<PageWork> page_work_;
  std::unique_ptr<HybridClock> clock_;
  std::unique_ptr<ActorRenewal> incarnations_;
  std::unique_ptr<ForeignRecords> foreign_;
  std::unique_ptr<CopyMerger> merger_;
  std::unique_ptr<Prefetcher> prefetcher_;
  Evictor evictor_;
  Reaper reaper_;
  FieldReaper field_reaper_;
  PartitionReader reader_;
  ItemWriter items_;
  bool syncs_next_commit_ = false;
  bool is_in_home_ = true;
  Loaded loaded_;     // the buffer for calls whose caller passes none
  std::string text_;  // a reused buffer for the value of a counter as text
  // The values, as text, of the counters that were read since the last Commit. The results of Load
  // point into these strings.
  std::deque<std::string> texts_;
};

}  // namespace cartwheel::cluster
