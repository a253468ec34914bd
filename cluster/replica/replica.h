// This node's own replica: it reads and writes the records of keys, and commits each turn.
//
// A call returns all that it found or did, in buffers that the caller owns (loaded.h, effect.h).
// Every change that a client could see is also in the feed (change_feed.h). The Replica takes the
// time as an argument, and decides nothing that another node would have to agree to. It owns the
// parts that do the other work on records, and commits for them.
//
// A node that is alone is the only owner of its partitions: every node that would have to see a
// deletion before the record can be forgotten has seen it, so deletions leave nothing behind.
// Otherwise they leave the record's context, which clients do not see, until a TombstoneSweeper
// erases it.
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
#include "cluster/replica/copy_merger.h"
#include "cluster/replica/counts.h"
#include "cluster/replica/effect.h"
#include "cluster/replica/evictor.h"
#include "cluster/replica/field_reaper.h"
#include "cluster/replica/foreign_records.h"
#include "cluster/replica/hints.h"
#include "cluster/replica/incarnations.h"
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

// A page of a listing in store order: all keys of a range of places up to `next`, where to go on.
// Places (scan_place.h) are stateless cursors, below 2^48 so that clients which keep numbers in
// doubles do not lose bits.
struct KeyPage {
  ScanPlace next = 0;
  std::vector<std::string> keys;
};

class DatabaseWalk;

class Replica {
 public:
  using Counts = cluster::Counts;

  struct Options {
    // A seed from a cryptographic source, new for every start.
    uint64_t actor_seed = 0;
    // The log had holes: any committed write may be lost, while later ones are here.
    bool may_have_lost_writes = false;
    // With this the store finds out whether writes were lost, or its data are of an earlier time.
    RunStart start{};
    // Every commit is on the disk before it returns.
    bool always_durable = false;
    // What this node owned when it last stopped. A node that is alone is complete at once, so a
    // node with peers has to say so here, not only afterwards: an empty store may have lost
    // everything, and rebuilds until the other owners have nothing more for it. If the store has
    // noted another ownership, this one is taken in as by Incarnations::SetOwnership: the process
    // may have ended between the change of the topology and that call.
    Ownership ownership{};
  };
  // Reads the counts and vnodes that the last commit stored. Fails on a store of a newer format.
  // If the counts are damaged, it counts the records.
  static std::expected<Replica, storage::Error> Open(storage::Engine& engine,
                                                     const Options& options);
  Replica(Replica&& other) noexcept;
  Replica& operator=(Replica&& other) noexcept;
  ~Replica();
  // What was damaged of the vnodes, and healed, when the store was opened: lines for the operator.
  const std::vector<std::string>& damage() const { return damage_; }

  // ---- the parts

  RecordStore& records() const { return *records_; }
  Vnodes& vnodes() const { return records_->vnodes(); }
  OpenKeys& open_keys() const { return records_->open_keys(); }
  PageStore& pages() const { return *pages_; }
  PageWork& page_work() const { return *page_work_; }
  Hints& hints() const { return *hints_; }
  Promises& promises() const { return *promises_; }
  Incarnations& incarnations() const { return *incarnations_; }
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

  // The value that a client sees, nullopt if the key is absent or expired, or the record's damage.
  // Its bytes are valid until the next change or Commit.
  using Shown = std::expected<std::optional<Value>, ContainerFault>;
  Shown Load(const KeyRef& ref, int64_t now_ms, Loaded& out, Items items = Items::kUnpacked);
  // For a caller that needs only the value.
  Shown Read(const KeyRef& ref, int64_t now_ms) { return Load(ref, now_ms, loaded_); }
  // For a caller that needs only the container. Returns the container in `out`.
  std::expected<const Container*, ContainerFault> LoadContainer(const KeyRef& ref, Loaded& out);
  // Returns the large collection whose root was loaded, or nullptr if the record is no root.
  LargeCollection* LargeOf(const Loaded& loaded) {
    return loaded.container().paging ? &pages_->Open(loaded.record) : nullptr;
  }

  // Appends a copy of the key as it is now, in its form in a message. Of a large collection that is
  // the root with these `pages`. Returns false if the record is damaged.
  bool EncodeCopy(const KeyRef& ref, const PageRanges& pages, std::string& out);
  // Returns the bytes of the key's record, without any pages, or 0 if the key has no record.
  size_t RecordBytes(const KeyRef& ref);

  // ---- writing

  // Makes the changes of one key, in order. Other nodes get them as one copy. `buffer` has the
  // key's container afterwards, without the bytes of its values.
  //
  // kExpire of an absent or damaged key does nothing. kPut and kAdd replace a damaged record, and
  // kDelete removes it. An expiry that has passed is stored all the same: the key is then hidden
  // until it is reaped. A change may borrow bytes that Load has returned. On a node with peers, the
  // deletion of a deleted key is no write, unless its writer has seen more than this replica has.
  void Write(const KeyRef& ref, std::span<const Change> changes, const WriteOptions& options,
             Loaded& buffer, Effect& out);
  // Returns a time that is later than that of every version which this replica has met.
  Hlc NextTime(int64_t now_ms) { return clock_->Next(now_ms); }

  // Returns a number above all that were returned for the key, or 0 on a node with peers that is
  // making no decision.
  DecisionNumber TokenFor(const KeyRef& ref, Decision decision, int64_t now_ms);
  // Returns the key's container if Container::IsDecided holds, or nullptr. It costs nothing in a
  // partition that never had a term.
  const Container* LoadIfDecided(const KeyRef& ref, Partition partition, Loaded& out);
  bool IsDecided(const KeyRef& ref, Partition partition) {
    return LoadIfDecided(ref, partition, loaded_) != nullptr;
  }
  // Outside of the home region no key counts as decided, so plain writes need no term.
  void SetInHome(bool is_in_home) { is_in_home_ = is_in_home; }

  // Deletes every key of one database. At once when no other database holds any; else two seeks and
  // one range per slot that it has keys in (16384 at most), and, when keys of it expire, a reading
  // of the whole expiry index.
  void Flush(Database database);
  // Deletes every key: one range per keyspace. It acts on this node only: keys that other nodes
  // have may come back from there.
  void FlushAll();

  // Keys of `database` whose places are from `from` on and before `until`, expired ones left out
  // and damaged ones included: about `count` of them, never more than `count` plus those that share
  // one place; possibly none while there are more, as the work per call is bounded by `count` too.
  // `next` is `until` when nothing is left. Keys present through all pages of a listing are
  // returned at least once.
  KeyPage List(Database database, ScanPlace from, ScanPlace until, size_t count, int64_t now_ms);

  const Counts& counts(Database database) const { return records_->counts()[database]; }
  bool is_alone() const { return records_->ownership().alone; }  // there is no other node
  bool Owns(Partition partition) const { return ownership().Owns(partition); }
  bool Owns(const KeyRef& ref) const { return ownership().Owns(PartitionOfKey(ref.key)); }
  // While it is false the replica of the partition takes no hints, and forgets nothing.
  bool IsComplete(Partition partition) const { return records_->IsComplete(partition); }
  bool IsEmpty() const;  // no record at all, not even of what was deleted

  // ---- the commit

  const ChangeFeed& feed() const { return records_->feed(); }
  struct Committed {
    std::span<const KeyEvent> feed;  // the changes that are stored now; valid until the next Commit
    bool was_synced = false;         // SyncNextCommit made it wait for the disk
  };
  // Commits all changes since the last call, or, if the engine's commit fails, none of them: the
  // counts return to the last commit too. The first one after Open waits for the disk once.
  storage::Result<Committed> Commit();
  // The next Commit waits for the disk, whatever the engine's durability: somebody wants to be
  // sure.
  void SyncNextCommit() {
    syncs_next_commit_ = true;
    engine().SyncNextCommit();
  }
  // The last thing of a run, which loses nothing after that: commits, and waits for the disk.
  storage::Result<void> MarkEnd();

  // The memory that records, directories and order indexes take.
  uint64_t memory_bytes() const {
    return engine().usage().bytes_in_memory + pages_->open().memory_bytes();
  }

 private:
  Replica(storage::Engine& engine, const std::optional<DatabaseCounts>& counts,
          const Options& options, bool is_new);

  const Ownership& ownership() const { return records_->ownership(); }
  void LoadPacked(const KeyRef& ref, StoredRecord& record);
  Shown Look(Loaded& loaded, int64_t now_ms);
  bool IsListed(const DatabaseWalk& walk, int64_t now_ms);

  std::vector<std::string> damage_;
  // The parts refer to each other, so those stay where they are when the Replica moves.
  std::unique_ptr<RecordStore> records_;
  std::unique_ptr<Hints> hints_;
  std::unique_ptr<Promises> promises_;
  std::unique_ptr<PageStore> pages_;
  std::unique_ptr<PageWork> page_work_;
  std::unique_ptr<HybridClock> clock_;
  std::unique_ptr<Incarnations> incarnations_;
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
  Loaded loaded_;                  // reused by the calls that bring no buffer
  std::string text_;               // reused
  std::deque<std::string> texts_;  // values of the counters read since the last Commit
};

}  // namespace cartwheel::cluster
