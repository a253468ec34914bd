// Merges other nodes' copies of a key into this replica's record (docs/internals/versions.md: R1
// and R2).
//
// If a copy names writes of this vnode that the vnode does not remember making, the data here went
// back in time. Then all partitions rebuild under new actors.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/refusal.h"
#include "cluster/record/container.h"
#include "cluster/record/delta.h"
#include "cluster/record/floor.h"
#include "cluster/record/hlc.h"
#include "cluster/record/owned_container.h"
#include "cluster/replica/actor_renewal.h"
#include "cluster/replica/delta_applier.h"
#include "cluster/replica/dots_to_adopt.h"
#include "cluster/replica/foreign_records.h"
#include "cluster/replica/forwarded_set_watch.h"
#include "cluster/replica/page_work.h"
#include "cluster/replica/promises.h"

namespace cartwheel::cluster {

// Is told of each merge that may have changed what a key shows, when that merge is over.
class MergeWatcher {
 public:
  struct Merged {
    KeyRef ref;
    const Container& copy;
    std::span<const Dot> dots;
    const Delta* in_place = nullptr;  // if set, `copy` is only what this delta has changed
  };

  virtual ~MergeWatcher() = default;
  virtual void On(const Merged& merged) = 0;
};

class CopyMerger {
 public:
  // All arguments must outlive the merger.
  CopyMerger(PageWork& page_work, PageStore& pages, ActorRenewal& incarnations,
             ForeignRecords& foreign, Promises& promises, HybridClock& clock)
      : records_(pages.records()),
        pages_(pages),
        page_work_(page_work),
        incarnations_(incarnations),
        foreign_(foreign),
        promises_(promises),
        clock_(clock),
        deltas_(pages) {}

  // Returns the watcher that was set before. Either may be nullptr.
  MergeWatcher* SetWatcher(MergeWatcher* watcher) { return std::exchange(watcher_, watcher); }

  // --- Copies

  // Merges a copy, and counts `dots`, the writes that it brings, as received (apply.h). A change is
  // noted in the feed with `cause`. Returns whether the record has changed, or a refusal:
  //   kFailed  the record here is damaged, and no rebuild is going to mend it (losses.h);
  //   kFull    the merged record would exceed kMostRecordBytes, or RefuseValues is set;
  //   kBusy    a command holds the key (page_work.h), or it is open (open_keys.h).
  // If the key has no record and the copy's writes were all received before, nothing changes. The
  // record was then either removed or lost, and only a comparison can tell which (TakeDoubted).
  std::expected<bool, Refusal> MergeCopy(const KeyRef& ref, const Container& copy,
                                         std::span<const Dot> dots, int64_t now_ms,
                                         Cause cause = Cause::kCopy, const Floor& floor = {});
  // Stores a copy that replaces the record here (apply.h), with the same result as MergeCopy. The
  // watcher is not told. Returns false, and changes nothing, if the copy needs MergeCopy.
  bool StorePlain(const KeyRef& ref, const PlainKey& copy, std::span<const Dot> dots,
                  int64_t now_ms);
  // Builds the whole copy from a delta and the record here. Returns nullopt if the record here is
  // not the one on which the delta was made.
  std::optional<OwnedContainer> WholeCopyOf(const KeyRef& ref, const Container& changed,
                                            const Delta& delta);
  // Applies a delta directly to the stored record or pages (delta.h), with the same result as
  // MergeCopy of the whole copy. Returns false if that is not possible here. Nothing has changed
  // then, unless a later page of the delta turned out to be damaged (delta_applier.h).
  bool MakeInPlace(const KeyRef& ref, const Container& changed, const Delta& delta,
                   std::span<const Dot> dots, int64_t now_ms);
  // Whether MakeInPlace would take the delta. Nothing is changed.
  bool FitsInPlace(const KeyRef& ref, const Container& changed, const Delta& delta,
                   std::span<const Dot> dots);
  // Returns another replica's container without the versions that were deleted here, and whose
  // tombstones are forgotten. Call it only on a complete owner: other nodes cannot tell these.
  Container WithoutForgotten(const KeyRef& ref, Container theirs, int64_t now_ms);
  // While `refuse` is set, MergeCopy takes only copies that delete, and MakeInPlace takes no delta.
  void RefuseValues(bool refuse) { refuses_values_ = refuse; }
  bool refuses_values() const { return refuses_values_; }
  // Whether MergeCopy refuses every copy of the key for now.
  bool TakesNoCopy(const KeyRef& ref) const {
    return page_work_.IsHeld(ref) || records_.open_keys().Has(ref);
  }
  ForwardedSetWatch& awaited_versions() { return awaited_versions_; }

  // --- Comparisons and rebuilds

  // Says how Reconcile treats a version that is live at the other owner, and that this replica has
  // received but no longer has.
  enum class Gone : uint8_t {
    // The version is restored. It was lost here, since a removal would have reached both owners.
    kIsRestored,
    // The version stays removed, and the other owner is to learn of that. That owner rebuilds, is
    // behind the horizon, or may have missed an eviction.
    kWasRemoved,
  };
  struct Reconciled {
    bool changed = false;
    bool restored = false;
    bool removed = false;  // under kWasRemoved: the other owner has yet to learn of a removal
    bool equal = true;     // false if the two owners have to compare again
  };
  // Merges another owner's container in a comparison, and counts `dots`, the writes that it shows,
  // as received. A damaged record here is replaced. Refuses as MergeCopy does, but ignores
  // RefuseValues. Refuses with kRebuilding if the data here went back in time.
  std::expected<Reconciled, Refusal> Reconcile(const KeyRef& ref, const Container& theirs,
                                               std::span<const Dot> dots, Gone gone, int64_t now_ms,
                                               NodeId from = kNoNode);
  // Returns the partitions in which a merge has found, since the last call, that a record may be
  // lost, or that the owners' pages may differ. A partition can be in the result more than once.
  std::vector<Partition> TakeDoubted() { return std::exchange(doubted_, {}); }
  // Ends the partition's rebuild. Call it when the other owners have sent all that they have. A
  // record that is still damaged then belongs to a key that they have deleted, and is erased.
  void MarkRebuilt(Partition partition);
  DotAdoptionGuard& late_writes() { return late_writes_; }

  void OnCommit();

 private:
  std::expected<bool, Refusal> MergeUnwatched(const KeyRef& ref, const Container& copy,
                                              std::span<const Dot> dots, int64_t now_ms,
                                              Cause cause, const Floor& floor);
  std::expected<Reconciled, Refusal> ReconcileUnwatched(const KeyRef& ref, const Container& theirs,
                                                        std::span<const Dot> dots, Gone gone,
                                                        int64_t now_ms, NodeId from);
  auto Watched(const MergeWatcher::Merged& merged, const auto& merge);
  bool TakesDeltas(const KeyRef& ref, const Container& changed, std::span<const Dot> dots);
  std::optional<Container> Merge(const StoredRecord& record, const Container& copy,
                                 const Floor& floor);
  std::expected<Reconciled, Refusal> MergePaged(StoredRecord& record, const Container& theirs,
                                                std::span<const Dot> dots, std::optional<Gone> gone,
                                                int64_t now_ms, NodeId from, Cause cause);
  void NoteMerged(const StoredRecord& record, const auto& merged, std::span<const Dot> dots,
                  Cause cause);
  void DropDamaged(StoredRecord& record);
  void LookForLoss(const StoredRecord& record, const Container& theirs, int64_t now_ms);
  void ObserveClocks(const Container& copy, int64_t now_ms);
  void ObserveTerm(Partition partition, DecisionNumber decision);
  void NoteLateWrites(const StoredRecord& record, const Container& theirs);
  void ReceiveAll(Partition partition, const auto& brought, std::span<const Dot> dots);

  RecordStore& records_;
  PageStore& pages_;
  PageWork& page_work_;
  ActorRenewal& incarnations_;
  ForeignRecords& foreign_;
  Promises& promises_;
  HybridClock& clock_;
  DeltaApplier deltas_;
  ForwardedSetWatch awaited_versions_;
  DotAdoptionGuard late_writes_;
  std::vector<Partition> doubted_;
  bool refuses_values_ = false;
  MergeWatcher* watcher_ = nullptr;
  StoredRecord record_;  // a buffer that each public call reuses
};

}  // namespace cartwheel::cluster
