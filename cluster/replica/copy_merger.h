// Joins what other nodes have of a key with this replica's record (docs/versions.md: R1 and R2).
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
#include "cluster/replica/awaited_versions.h"
#include "cluster/replica/delta_applier.h"
#include "cluster/replica/foreign_records.h"
#include "cluster/replica/incarnations.h"
#include "cluster/replica/page_work.h"
#include "cluster/replica/promises.h"

namespace cartwheel::cluster {

// The limit for all values of one record: Redis's limit for a value, which the engine can store.
inline constexpr size_t kMostRecordBytes = size_t{512} << 20;

class CopyMerger {
 public:
  // All arguments must outlive the merger.
  CopyMerger(PageWork& page_work, PageStore& pages, Incarnations& incarnations,
             ForeignRecords& foreign, Promises& promises, HybridClock& clock)
      : records_(pages.records()),
        pages_(pages),
        page_work_(page_work),
        incarnations_(incarnations),
        foreign_(foreign),
        promises_(promises),
        clock_(clock),
        deltas_(pages) {}

  // --- Copies

  // Takes in a copy with the `dots` of the writes that it brings (apply.h). The feed gets the
  // `cause`. Returns whether the visible value has changed, or one of these refusals:
  //   kFailed  the record here is damaged, and no rebuild is going to mend it (losses.h);
  //   kFull    the merged record would exceed kMostRecordBytes, or RefuseValues is set;
  //   kBusy    a command holds the key (page_work.h), or it is open (open_keys.h).
  // A copy of received writes changes nothing if the key has no record. That record was removed, or
  // was lost, and only a comparison can tell (TakeDoubted).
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
  // Returns another replica's container without the versions that were deleted here, and forgotten
  // since. Only a complete owner can tell.
  Container WithoutForgotten(const KeyRef& ref, Container theirs, int64_t now_ms);
  // While `refuse` is set, MergeCopy takes only copies that delete, and MakeInPlace takes no delta.
  void RefuseValues(bool refuse) { refuses_values_ = refuse; }
  bool refuses_values() const { return refuses_values_; }
  AwaitedVersions& awaited_versions() { return awaited_versions_; }

  // --- Comparisons and rebuilds

  // What becomes of a version that another owner has live, and that this replica has received and
  // no longer has.
  enum class Gone : uint8_t {
    kIsRestored,  // it was lost: both owners are complete, so a removal would have reached both
    kWasRemoved,  // the other owner rebuilds, or may have missed an eviction, so it is told now
  };
  struct Reconciled {
    bool changed = false;
    bool restored = false;
    bool removed = false;  // under kWasRemoved: the other owner has yet to learn of a removal
    bool equal = true;     // false if the two owners have to compare again
  };
  // Joins another owner's container, with the `dots` of the writes that it shows. A damaged record
  // is replaced. Refuses as MergeCopy does, but ignores RefuseValues. Refuses with kRebuilding if
  // the data here went back in time.
  std::expected<Reconciled, Refusal> Reconcile(const KeyRef& ref, const Container& theirs,
                                               std::span<const Dot> dots, Gone gone, int64_t now_ms,
                                               NodeId from = kNoNode);
  // Returns the partitions in which a record may have been lost since the last call. Some repeat.
  std::vector<Partition> TakeDoubted() { return std::exchange(doubted_, {}); }
  // Other owners have sent all that they have, so the partition is complete. A record that is still
  // damaged belongs to a key that those owners have deleted, and is erased.
  void MarkRebuilt(Partition partition);

  void OnCommit();

 private:
  bool TakesNoCopy(const KeyRef& ref) const {
    return page_work_.IsHeld(ref) || records_.open_keys().Has(ref);
  }
  std::optional<Container> Merge(const StoredRecord& record, const Container& copy,
                                 const Floor& floor);
  std::expected<Reconciled, Refusal> MergePaged(StoredRecord& record, const Container& theirs,
                                                std::span<const Dot> dots, std::optional<Gone> gone,
                                                int64_t now_ms, NodeId from, Cause cause);
  void NoteMerged(const StoredRecord& record, const Container& merged, std::span<const Dot> dots,
                  Cause cause);
  void DropDamaged(StoredRecord& record);
  void LookForLoss(const StoredRecord& record, const Container& theirs, int64_t now_ms);
  void ObserveClocks(const Container& copy, int64_t now_ms);
  void ObserveTerm(Partition partition, const Container& copy);
  void ReceiveAll(Partition partition, const Context& brought, std::span<const Dot> dots);

  RecordStore& records_;
  PageStore& pages_;
  PageWork& page_work_;
  Incarnations& incarnations_;
  ForeignRecords& foreign_;
  Promises& promises_;
  HybridClock& clock_;
  DeltaApplier deltas_;
  AwaitedVersions awaited_versions_;
  std::vector<Partition> doubted_;
  bool refuses_values_ = false;
  // Buffers that each public call reuses. The texts are those of a counter, before and after.
  StoredRecord record_;
  std::string text_before_;
  std::string text_;
};

}  // namespace cartwheel::cluster
