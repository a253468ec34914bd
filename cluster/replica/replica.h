// This node's own replica: what it holds of every key, and how writes and copies change it.
//
// A call returns all that it found or did, in buffers that the caller owns (loaded.h, effect.h).
// Every change that a client could see is also in the feed (change_feed.h).
//
// The records and all that changes with them are a RecordStore, and the pages of large collections
// a PageStore. On top of them the Evictor makes room, the Reaper removes what has expired, and a
// PartitionReader reads records for other nodes. The Replica takes the time as an argument and
// decides nothing that another node would have to agree to.
//
// A node that is alone is the only owner of its partitions: every node that would have to see a
// deletion before the record can be forgotten has seen it, so deletions leave nothing behind.
// Otherwise they leave the record's context, which clients do not see, until Forget.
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

#include "cluster/base/refusal.h"
#include "cluster/base/scan_place.h"
#include "cluster/record/bases.h"
#include "cluster/record/container.h"
#include "cluster/record/delta.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/floor.h"
#include "cluster/record/hlc.h"
#include "cluster/record/owned_container.h"
#include "cluster/record/siblings.h"
#include "cluster/record/value.h"
#include "cluster/replica/awaited_versions.h"
#include "cluster/replica/counts.h"
#include "cluster/replica/delta_applier.h"
#include "cluster/replica/effect.h"
#include "cluster/replica/evictor.h"
#include "cluster/replica/field_reaper.h"
#include "cluster/replica/hints.h"
#include "cluster/replica/item_writer.h"
#include "cluster/replica/loaded.h"
#include "cluster/replica/ownership.h"
#include "cluster/replica/page_work.h"
#include "cluster/replica/partition_reader.h"
#include "cluster/replica/promises.h"
#include "cluster/replica/reaper.h"
#include "cluster/replica/record_store.h"
#include "cluster/replica/runs.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

// A page of a listing in store order: all keys of a range of places up to `next`, where to go on.
// Places (scan_place.h) are stateless cursors, below 2^48 so that clients which keep numbers in
// doubles do not lose bits.
struct KeyPage {
  ScanPlace next = 0;
  std::vector<std::string> keys;
};

// Of values in one record: what Redis allows a value, and what the engine takes.
inline constexpr size_t kMostRecordBytes = size_t{512} << 20;

class DatabaseWalk;

class Replica {
 public:
  using Counts = cluster::Counts;

  struct Options {
    // Of a cryptographic source, new for every start.
    uint64_t actor_seed = 0;
    // The log had holes: any committed write may be lost, while later ones are here.
    bool may_have_lost_writes = false;
    // With it the store finds out whether some were, or its data are of an earlier time.
    RunStart start{};
    // Every commit is on the disk before it returns.
    bool always_durable = false;
    // What this node owned when it last stopped. Nodes that are alone are complete at
    // once, so a node that is not has to say so here, not only afterwards: an empty store may have
    // lost everything, and rebuilds until the other owners have told that they know no more.
    // Another one than the store's vnodes are of is taken in as by SetOwnership: the process may
    // have ended between the change of the topology and that.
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

  // From the next call on. A node that becomes alone is complete; of a partition that it did not
  // own, or that is on its way here once more, it may lack what others have, and rebuilds as a new
  // vnode that has received nothing.
  void SetOwnership(const Ownership& ownership);
  // What commits are worth from the next one on; see Options.
  void SetAlwaysDurable(bool always_durable) { runs_.SetAlwaysDurable(always_durable); }

  // ---- reading

  // The value that a client sees, nullopt if the key is absent or expired, or the record's damage.
  // Its bytes are valid until the next change or Commit.
  using Shown = std::expected<std::optional<Value>, ContainerFault>;
  Shown Load(const KeyRef& ref, int64_t now_ms, Loaded& out, Items items = Items::kUnpacked);
  // For a caller that needs only the value.
  Shown Read(const KeyRef& ref, int64_t now_ms) { return Load(ref, now_ms, loaded_); }
  // For a caller that needs only the container. Returns that of `out`.
  std::expected<const Container*, ContainerFault> LoadContainer(const KeyRef& ref, Loaded& out);
  // Returns the large collection whose root was loaded, or nullptr if the record is no root.
  LargeCollection* LargeOf(const Loaded& loaded) {
    return loaded.container().paging ? &pages_->Open(loaded.record) : nullptr;
  }

  // A hint that these keys will be read or written next.
  void Prefetch(std::span<const KeyRef> keys);
  // The same of their pages, after that. `item_of` guesses the item that a command on a key names.
  void PrefetchPages(const std::function<std::string_view(size_t key, Type type)>& item_of);

  PageStore& pages() const { return *pages_; }
  PageWork& page_work() const { return *page_work_; }

  // What a key's record takes; 0: it has none.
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
  Hlc NextTime(int64_t now_ms) { return clock_.Next(now_ms); }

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
  Promises& promises() const { return *promises_; }
  OpenKeys& open_keys() const { return records_->open_keys(); }

  // Deletes every key of one database. At once when no other database holds any; else two seeks and
  // one range per slot that it has keys in (16384 at most), and, when keys of it expire, a reading
  // of the whole expiry index.
  void Flush(Database database);
  // Deletes every key: one range per keyspace. Of this node alone: what other nodes have of it may
  // come back from there.
  void FlushAll();

  // Keys of `database` whose places are from `from` on and before `until`, expired ones left out
  // and damaged ones included: about `count` of them, never more than `count` plus those that share
  // one place; possibly none while there are more, as the work per call is bounded by `count` too.
  // `next` is `until` when nothing is left. Keys present through all pages of a listing are
  // returned at least once.
  KeyPage List(Database database, ScanPlace from, ScanPlace until, size_t count, int64_t now_ms);

  // What makes room, what removes the expired, and what reads records for other nodes.
  Evictor& evictor() { return evictor_; }
  Reaper& reaper() { return reaper_; }
  FieldReaper& field_reaper() { return field_reaper_; }
  PartitionReader& reader() { return reader_; }
  // As RecordStore's.
  int64_t volume() const { return records_->volume(); }
  int64_t bytes_for_others() const { return records_->bytes_for_others(); }
  void SetClockLag(int64_t lag_ms) { records_->SetClockLag(lag_ms); }

  const Counts& counts(Database database) const { return records_->counts()[database]; }
  bool is_alone() const { return records_->ownership().alone; }  // there is no other node
  bool Owns(Partition partition) const { return ownership().Owns(partition); }
  bool Owns(const KeyRef& ref) const { return ownership().Owns(PartitionOfKey(ref.key)); }
  bool IsEmpty() const;  // no record at all, not even of what was deleted

  // ---- one replica of several

  // Takes in the copy of a key that another node sends, with the `dots` of the writes that it
  // brings (docs/versions.md calls it R1: apply.h). True when the visible state changed. The feed
  // gets the `cause`. Refuses
  //   kFailed      the record here is damaged, and no rebuild is going to mend it (losses.h);
  //   kFull        together they are larger than a record can be, or RefuseValues holds.
  //   kBusy        a command holds the key (page_work.h), or it is open (open_keys.h).
  // A copy that knows writes of this vnode's own that it never made shows that its data went back
  // in time: all go on as other incarnations, which rebuild. A copy that brings nothing new of a
  // key that has no record here changes nothing: what was received and is gone was removed, or was
  // lost, and only a comparison can tell (TakeDoubted).
  std::expected<bool, Refusal> MergeCopy(const KeyRef& ref, const Container& copy,
                                         std::span<const Dot> dots, int64_t now_ms,
                                         Cause cause = Cause::kCopy, const Floor& floor = {});
  // Returns the copy that a delta stands for, or nullopt if this replica cannot tell.
  std::optional<OwnedContainer> WholeCopyOf(const KeyRef& ref, const Container& changed,
                                            const Delta& delta);
  // Makes a delta in place (delta.h). Returns false, and has changed nothing, if that cannot be
  // done here. Otherwise the record is what MergeCopy makes of the whole copy.
  bool MakeInPlace(const KeyRef& ref, const Container& changed, const Delta& delta,
                   std::span<const Dot> dots, int64_t now_ms);
  // Appends a copy of the key as it is now, in its form in a message. Of a large collection that is
  // the root with these `pages`. Returns false if the record is damaged.
  bool EncodeCopy(const KeyRef& ref, const PageRanges& pages, std::string& out);
  // Returns what another replica has of a key, without what was deleted here and forgotten since.
  // Only a complete owner can tell.
  Container WithoutForgotten(const KeyRef& ref, Container theirs, int64_t now_ms);
  // A node that is no owner is going to take in a key for one command. The records of the key that
  // it owes to no node go now, and again with the turn's commit, ...
  void Borrow(const KeyRef& ref);
  // ... unless that command has not ended yet.
  void KeepBorrowed(bool keep) { keeps_borrowed_ = keep; }
  bool refuses_values() const { return refuses_values_; }
  void RefuseValues(bool refuse) { refuses_values_ = refuse; }  // of copies; deletions are taken

  // The vnode's present incarnation; the first call makes it, and it is stored with the turn.
  ActorId ActorOf(Partition partition) { return records_->vnodes().ActorOf(partition); }
  // Whether a write has arrived here, wherever it was made. Not owners know their own alone.
  bool HasReceived(Partition partition, Dot dot) { return VnodeOf(partition).received.Has(dot); }
  // Returns those of the dots for which HasReceived holds.
  DotList ReceivedOf(Partition partition, const DotList& dots);
  // The same with the writes of this turn, which are not committed yet.
  bool HasReceivedInTurn(Partition partition, Dot dot) {
    return HasReceived(partition, dot) || vnodes().IsOfTurn(partition, dot);
  }
  ReceivedDots ReceivedWithTurn(Partition partition) {
    return vnodes().ReceivedWithTurn(partition);
  }
  // As RecordStore's. While it is false the replica takes no hints and forgets nothing.
  bool IsComplete(Partition partition) const { return records_->IsComplete(partition); }
  // Whether it held records when it began to rebuild: others may have removed, and forgotten, what
  // is still live in them.
  bool HoldsEarlierRecords(Partition partition) const {
    return records_->HoldsEarlierRecords(partition);
  }
  // From now on HoldsEarlierRecords is true if the partition has records at this moment.
  void NoteEarlierRecords(Partition partition) { records_->NoteEarlierRecords(partition); }
  // As Vnodes::losses.
  uint64_t losses_of_disk() const { return records_->vnodes().losses(); }
  // Damaged records that this owner has found since the start.
  uint64_t lost_records() const { return records_->losses().count(); }
  // Another owner has received this. Writes of this vnode's own among it that it never made show
  // that its data went back in time: as in MergeCopy. True: so it is.
  bool RotateIfBehind(Partition partition, const ReceivedDots& received);
  Runs& runs() { return runs_; }
  const Runs& runs() const { return runs_; }
  // Another node knows of that run of this one. If the data here are of an earlier time, all
  // partitions go on as other incarnations, which rebuild. True: so it is.
  bool RotateIfPast(const Run& told);
  // The replica goes on under a new actor and rebuilds. Other owners judge the records that it has.
  void Rebuild(Partition partition) {
    vnodes().Rotate(partition);
    records_->NoteEarlierRecords(partition);
  }
  // It is no owner's, and keeps no records: from here on it would write as another actor.
  void Renew(Partition partition) { records_->vnodes().Renew(partition); }
  // It has compared all it has with enough other owners.
  void MarkComplete(Partition partition) { records_->vnodes().MarkComplete(partition); }
  // The same after other owners have sent all that they have. A record that is still damaged then
  // is of a key that they have deleted, and goes.
  void MarkRebuilt(Partition partition);
  // All that is known of the partition's replica here. Valid until the next call of anything else.
  const Vnode& VnodeOf(Partition partition) { return records_->vnodes().Of(partition); }

  // What this owner tells another one.
  OwnerWord WordOn(Partition partition);

  // The target lacks these writes of the key, whose record is here: true. False: there is none (it
  // was delivered to somebody else and went), so that the copy has to be applied first.
  // `copy`: the root that brings the writes, or nullptr if they may be in any page.
  bool AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots, int64_t now_ms,
               const Container* copy = nullptr);
  // The same for writes to the root, and to the pages in these ranges.
  bool AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots, int64_t now_ms,
               const PageRanges& pages);
  // Returns what the hint brings, or nullptr if that is gone.
  const Container* LoadHinted(const Hint& hint, Loaded& out);
  // The target has stored the record as it was when `hint` was read, or there is no record. What
  // was added since is still owed. What was the last hint of a key that is another's takes the
  // record with it.
  void HintDelivered(const Hint& hint);
  Hints& hints() { return *hints_; }
  AwaitedVersions& awaited_versions() { return awaited_versions_; }

  struct Walked {
    size_t looked_at = 0;
    size_t forgotten = 0;

    void operator+=(const Walked& more) {
      looked_at += more.looked_at;
      forgotten += more.forgotten;
    }
  };
  // Forgets deletions that every owner has seen, and looks at `limit` records at most: from behind
  // the store key `after` on, which moves along and is empty at the end.
  Walked Forget(Partition partition, const Floor& floor, size_t limit, std::string& after);
  // The same for the records that Tombstones has noted, which is all unless it needs a walk.
  Walked ForgetNoted(Partition partition, const Floor& floor);
  Tombstones& tombstones() { return records_->tombstones(); }

  // ---- partitions that move

  // As Vnodes::JoinReceived.
  void JoinReceived(Partition partition, const ReceivedDots& received) {
    records_->vnodes().JoinReceived(partition, received);
  }

  // What an owner has received.
  struct OwnerReceived {
    NodeId owner = kNoNode;
    ReceivedDots received;
  };
  // Of a partition that this node does not own, deletes what all its owners have received, and owes
  // the rest to those that have not; what is owed already stays so. Looks at `limit` records at
  // most, from behind `after` on, which moves along and is empty at the end.
  struct Released {
    size_t looked_at = 0;
    size_t deleted = 0;
    size_t owed = 0;
  };
  Released Release(Partition partition, std::span<const OwnerReceived> owners, size_t limit,
                   std::string& after, int64_t now_ms);

  // ---- compared with other owners

  // What becomes of what another owner has live, and was received here, and is gone without a
  // trace.
  enum class Gone : uint8_t {
    kIsRestored,  // it was lost: both are complete, so the node that removed it would have told
                  // both
    // The other may not have heard of its removal, as it rebuilds or an eviction has not come
    // there: so it is told now.
    kWasRemoved,
  };
  // Joins what another owner has of a key, with the `dots` of the writes that it shows
  // (docs/versions.md calls it R2). A damaged record is replaced. Refuses as MergeCopy does;
  // kRebuilding: the other knows writes of this vnode's own that it never made.
  struct Reconciled {
    bool changed = false;
    bool restored = false;
    bool removed = false;  // under kWasRemoved: the other has yet to learn of a removal
    bool equal = true;     // false: the two have to compare again
  };
  std::expected<Reconciled, Refusal> Reconcile(const KeyRef& ref, const Container& theirs,
                                               std::span<const Dot> dots, Gone gone, int64_t now_ms,
                                               NodeId from = kNoNode);
  // Partitions in which something may have been lost since the last call; may repeat.
  std::vector<Partition> TakeDoubted() { return std::exchange(doubted_, {}); }
  // As RecordStore's.
  void KeepDeletions(Partition partition, bool keep) { records_->KeepDeletions(partition, keep); }

  // ---- the commit

  const ChangeFeed& feed() const { return records_->feed(); }
  struct Committed {
    std::span<const KeyEvent> feed;  // the changes that are stored now; valid until the next Commit
    bool was_synced = false;         // SyncNextCommit made it wait for the disk
  };
  // Makes everything since the last call durable, or, on an error, nothing of it: the counts return
  // to the last commit too. The first one after Open waits for the disk once.
  storage::Result<Committed> Commit();
  // The next Commit waits for the disk, whatever the engine's durability: somebody wants to be
  // sure.
  void SyncNextCommit() {
    syncs_next_commit_ = true;
    engine().SyncNextCommit();
  }
  // The last thing of a run, which loses nothing after that: commits, and waits for the disk.
  storage::Result<void> MarkEnd();

  // Of records, directories and order indexes.
  uint64_t memory_bytes() const {
    return engine().usage().bytes_in_memory + pages_->open().memory_bytes();
  }
  storage::Engine& engine() const { return records_->engine(); }

 private:
  Replica(storage::Engine& engine, const std::optional<DatabaseCounts>& counts,
          const Options& options, bool is_new);

  Vnodes& vnodes() { return records_->vnodes(); }
  const Ownership& ownership() const { return records_->ownership(); }
  void LoadPacked(const KeyRef& ref, StoredRecord& record);
  Shown Look(Loaded& loaded, int64_t now_ms);
  bool IsListed(const DatabaseWalk& walk, int64_t now_ms);
  void ObserveTerm(Partition partition, const Container& copy);
  void NoteMerged(const Container& merged, std::span<const Dot> dots, Cause cause);
  void EraseMoved(StoredRecord& record);
  std::expected<Reconciled, Refusal> MergePaged(const Container& theirs, std::span<const Dot> dots,
                                                std::optional<Gone> gone, int64_t now_ms,
                                                NodeId from, Cause cause);
  void OwePages(NodeId target, const LargeCollection& large, PageRange range, int64_t now_ms);
  void DropBorrowed(const std::string& store_key);
  bool TakesNoCopy(const KeyRef& ref) const {
    return page_work_->IsHeld(ref) || open_keys().Has(ref);
  }
  bool ForgetIn(std::string_view store_key, const Floor& floor);
  bool ForgetPaged(std::string_view store_key, const Floor& floor);

  void DropDamaged();
  void LookForLoss(const Container& theirs, int64_t now_ms);
  void ObserveClocks(const Container& copy, int64_t now_ms);
  std::optional<Container> Merge(const StoredRecord& record, const Container& copy,
                                 const Floor& floor);
  void ReceiveAll(Partition partition, const Context& brought, std::span<const Dot> dots);
  void TakeOwnership(const Ownership& now, bool is_new);

  std::vector<std::string> damage_;
  std::unique_ptr<RecordStore> records_;  // where the others find them when this moves
  std::unique_ptr<Hints> hints_;
  std::unique_ptr<Promises> promises_;

  std::unique_ptr<PageStore> pages_;
  std::unique_ptr<PageWork> page_work_;
  Evictor evictor_;
  Reaper reaper_;
  FieldReaper field_reaper_;
  PartitionReader reader_;
  ItemWriter items_;
  DeltaApplier deltas_;
  Runs runs_;
  HybridClock clock_;
  AwaitedVersions awaited_versions_;
  std::vector<Partition> doubted_;
  std::vector<std::string> borrowed_;  // store keys, of the turn
  bool ownership_due_ = false;         // to be stored
  bool syncs_next_commit_ = false;
  bool refuses_values_ = false;
  bool is_in_home_ = true;
  bool keeps_borrowed_ = false;
  Loaded loaded_;                  // scratch, reused: the record at hand
  std::string text_;               // scratch, reused
  std::deque<std::string> texts_;  // of the counters that were read since the last Commit
  std::vector<std::string> prefetched_keys_;  // scratch of Prefetch, reused, as the next
  std::vector<std::string_view> prefetched_views_;
};

}  // namespace cartwheel::cluster
