#include "cluster/replica/copy_merger.h"

#include <algorithm>
#include <utility>

#include "cluster/record/apply.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/pages.h"
#include "cluster/record/removed.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/page_merger.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// Calls `each` with the container of a delta, or with each of its pages if it has any.
void ForEachPart(const Container& changed, const auto& each) {
  if (!changed.paging) return each(changed);
  for (const Page& page : changed.paging->pages) each(page.container);
}

}  // namespace

// ---- copies

auto CopyMerger::Watched(const MergeWatcher::Merged& merged, const auto& merge) {
  const ChangeFeed::Position before = records_.feed().end();
  const auto result = merge();
  if (watcher_ != nullptr && records_.feed().end() != before) watcher_->On(merged);
  return result;
}

// Notes the merge in the feed, unless the key is deleted both before and after it: a client sees no
// change then. Call it before `merged` is assigned to the record.
void CopyMerger::NoteMerged(const StoredRecord& record, const auto& merged,
                            std::span<const Dot> dots, Cause cause) {
  const bool was_live = record.state == StoredRecord::State::kDamaged || record.IsLive();
  if (IsPlanted(Mutation::kKeepsRepairsSecret) && cause == Cause::kRepair) return;
  if (was_live || !merged.IsDeleted()) records_.feed().Note(record.ref(), cause, dots);
}

// Notes as received only the dots that `brought`, the copy's context, covers. If another dot were
// noted, its write would look removed here when a later copy brings it.
void CopyMerger::ReceiveAll(Partition partition, const auto& brought, std::span<const Dot> dots) {
  if (!records_.ownership().Owns(partition)) return;
  const ReceivedDots& received = records_.vnodes().Of(partition).received;
  late_writes_.NoteWrites(partition, dots, received);
  for (const Dot& dot : dots) {
    if (brought.Covers(dot) && !received.Has(dot)) records_.vnodes().Receive(partition, dot);
  }
}

std::expected<bool, Refusal> CopyMerger::MergeCopy(const KeyRef& ref, const Container& copy,
                                                   std::span<const Dot> dots, int64_t now_ms,
                                                   Cause cause, const Floor& floor) {
  return Watched({ref, copy, dots},
                 [&] { return MergeUnwatched(ref, copy, dots, now_ms, cause, floor); });
}

std::expected<bool, Refusal> CopyMerger::MergeUnwatched(const KeyRef& ref, const Container& copy,
                                                        std::span<const Dot> dots, int64_t now_ms,
                                                        Cause cause, const Floor& floor) {
  if (refuses_values_ && !copy.IsDeleted() && !IsBookkeeping(ref.key))
    return std::unexpected(Refusal::kFull);
  if (TakesNoCopy(ref)) return std::unexpected(Refusal::kBusy);
  ObserveClocks(copy, now_ms);
  StoredRecord& record = record_;
  records_.Name(record, ref);
  awaited_versions_.Note(record.store_key, copy.versions, dots.size());
  const Partition partition = record.partition();
  const bool behind = records_.vnodes().IsBehind(partition, copy.context) ||
                      std::ranges::any_of(dots, [&](Dot dot) {
                        return records_.vnodes().IsBehind(partition, dot);
                      });
  if (behind) records_.RotateAll();
  records_.trees().PrefetchLeaf(partition, record.store_key);
  records_.LoadPacked(record);
  const bool replaces = !records_.ownership().alone && records_.ownership().Owns(partition) &&
                        Replaces(copy, record.container, records_.vnodes().Of(partition).received);
  if (!replaces || late_writes_.Watches(partition)) records_.Unpack(record);
  records_.PrepareToChange(record);
  const bool is_damaged = record.state == StoredRecord::State::kDamaged;
  if (is_damaged) DropDamaged(record);
  if (record.state == StoredRecord::State::kDamaged) return std::unexpected(Refusal::kFailed);
  ObserveTerm(partition, copy.decision);
  NoteLateWrites(record, copy);
  if (replaces && !is_damaged) {
    ReceiveAll(partition, copy.context, dots);
    NoteMerged(record, copy, dots, cause);
    const bool own_contiguous = record.container.own_contiguous;
    record.has_lost_all_items = !record.packed.empty() || !record.container.elements.empty();
    record.packed.clear();
    record.container = copy;
    record.container.own_contiguous = own_contiguous;
    records_.Save(record, now_ms);
    return true;
  }
  if (copy.paging || record.container.paging) {
    const auto paged = MergePaged(record, copy, dots, std::nullopt, now_ms, kNoNode, cause);
    if (!paged) return std::unexpected(paged.error());
    return paged->changed;
  }
  LookForLoss(record, copy, now_ms);
  auto merged = Merge(record, copy, floor);
  if (merged && BytesOf(*merged) > kMostRecordBytes) return std::unexpected(Refusal::kFull);
  ReceiveAll(partition, copy.context, dots);
  if (!merged && !copy.IsDeleted() && records_.IsComplete(partition)) doubted_.push_back(partition);
  const bool exists = record.state != StoredRecord::State::kAbsent;
  const bool nothing_new = !merged || (exists && *merged == record.container);
  if (nothing_new) return false;
  NoteMerged(record, *merged, dots, cause);
  record.container = *std::move(merged);
  if (records_.ownership().alone && record.container.IsDeleted()) {
    records_.Erase(record);
  } else {
    records_.Save(record, now_ms);
  }
  return true;
}

bool CopyMerger::StorePlain(const KeyRef& ref, const PlainKey& copy, std::span<const Dot> dots,
                            int64_t now_ms) {
  if (refuses_values_ || records_.ownership().alone || TakesNoCopy(ref)) return false;
  StoredRecord& record = record_;
  records_.Name(record, ref);
  const Partition partition = record.partition();
  if (!records_.ownership().Owns(partition) || late_writes_.Watches(partition) ||
      records_.vnodes().IsBehind(partition, Dot{copy.writes.actor, copy.writes.last}) ||
      !std::ranges::all_of(dots, [&copy](Dot dot) { return copy.Covers(dot); }))
    return false;
  records_.LoadCheaply(record);
  if (!record.plain || !Replaces(copy, *record.plain, records_.vnodes().Of(partition).received))
    return false;
  if (copy.version) clock_.Observe(copy.version->hlc, now_ms);
  awaited_versions_.Note(record.store_key, copy.versions(), dots.size());
  ObserveTerm(partition, copy.decision);
  ReceiveAll(partition, copy, dots);
  NoteMerged(record, copy, dots, Cause::kCopy);
  records_.PrepareToChange(record);
  const bool own_contiguous = record.plain->own_contiguous;
  *record.plain = copy;
  record.plain->own_contiguous = own_contiguous;
  records_.Save(record, now_ms);
  return true;
}

std::optional<OwnedContainer> CopyMerger::WholeCopyOf(const KeyRef& ref, const Container& changed,
                                                      const Delta& delta) {
  StoredRecord& record = record_;
  records_.Name(record, ref);
  if (changed.paging && !changed.paging->pages.empty()) {
    EncodePageKey(std::string(record.store_key), changed.paging->pages[0].range, record.store_key);
  }
  records_.Load(record);
  std::string bytes;
  auto whole = WholeCopy(record.container, changed, delta, bytes);
  if (!whole) return std::nullopt;
  return OwnedContainer(*std::move(whole));
}

// Whether this replica takes any delta of the key now. If so, record_ has the key's store key.
bool CopyMerger::TakesDeltas(const KeyRef& ref, const Container& changed,
                             std::span<const Dot> dots) {
  if (refuses_values_ || records_.ownership().alone || TakesNoCopy(ref) || dots.empty())
    return false;
  records_.Name(record_, ref);
  const Partition partition = record_.partition();
  bool is_behind = false;
  ForEachPart(changed, [&](const Container& part) {
    is_behind |= records_.vnodes().IsBehind(partition, part.context);
  });
  return records_.ownership().Owns(partition) && !is_behind;
}

bool CopyMerger::FitsInPlace(const KeyRef& ref, const Container& changed, const Delta& delta,
                             std::span<const Dot> dots) {
  if (!TakesDeltas(ref, changed, dots)) return false;
  if (!changed.paging) return deltas_.FitsRecord(record_, changed, delta, dots);
  LargeCollection* const large = pages_.Find(record_.store_key);
  return large != nullptr && deltas_.FitsPages(*large, changed.paging->pages, delta, dots);
}

bool CopyMerger::MakeInPlace(const KeyRef& ref, const Container& changed, const Delta& delta,
                             std::span<const Dot> dots, int64_t now_ms) {
  if (!TakesDeltas(ref, changed, dots)) return false;
  const Partition partition = record_.partition();
  auto made = DeltaApplier::Made::kRefused;
  if (!changed.paging) {
    made = deltas_.MakeInRecord(record_, changed, delta, dots, now_ms);
  } else if (LargeCollection* const large = pages_.Find(record_.store_key)) {
    made = deltas_.MakeInPages(*large, changed.paging->pages, delta, dots);
  }
  if (made == DeltaApplier::Made::kRefused) return false;
  if (made == DeltaApplier::Made::kNow) records_.feed().Note(ref, Cause::kCopy, dots);
  Context brought;
  ForEachPart(changed, [&](const Container& part) {
    ObserveClocks(part, now_ms);
    ObserveTerm(partition, part.decision);
    if (changed.paging) brought.Join(part.context);
  });
  ReceiveAll(partition, changed.paging ? brought : changed.context, dots);
  if (watcher_ != nullptr && made == DeltaApplier::Made::kNow)
    watcher_->On({ref, changed, dots, &delta});
  return true;
}

// If the record here is a root, `theirs` is returned unchanged, because a root's context does not
// tell which items were deleted. Pages do not come this way: they go through MergeCopy.
Container CopyMerger::WithoutForgotten(const KeyRef& ref, Container theirs, int64_t now_ms) {
  StoredRecord& record = record_;
  records_.Name(record, ref);
  records_.Load(record);
  if (record.state == StoredRecord::State::kDamaged || record.container.paging) return theirs;
  LookForLoss(record, theirs, now_ms);
  DropForgotten(theirs, record.container, records_.vnodes().Of(record.partition()).received);
  return theirs;
}

// ---- comparisons and rebuilds

std::expected<CopyMerger::Reconciled, Refusal> CopyMerger::Reconcile(const KeyRef& ref,
                                                                     const Container& theirs,
                                                                     std::span<const Dot> dots,
                                                                     Gone gone, int64_t now_ms,
                                                                     NodeId from) {
  return Watched({ref, theirs, dots},
                 [&] { return ReconcileUnwatched(ref, theirs, dots, gone, now_ms, from); });
}

std::expected<CopyMerger::Reconciled, Refusal> CopyMerger::ReconcileUnwatched(
    const KeyRef& ref, const Container& theirs, std::span<const Dot> dots, Gone gone,
    int64_t now_ms, NodeId from) {
  if (TakesNoCopy(ref)) return std::unexpected(Refusal::kBusy);
  ObserveClocks(theirs, now_ms);
  StoredRecord& record = record_;
  records_.Name(record, ref);
  awaited_versions_.Note(record.store_key, theirs.versions, SIZE_MAX);
  const Partition partition = record.partition();
  if (records_.vnodes().IsBehind(partition, theirs.context)) {
    records_.RotateAll();
    return std::unexpected(Refusal::kRebuilding);
  }
  ObserveTerm(partition, theirs.decision);
  records_.LoadToChange(record);
  if (record.state == StoredRecord::State::kDamaged) pages_.Adopt(record);
  NoteLateWrites(record, theirs);
  if (theirs.paging || record.container.paging)
    return MergePaged(record, theirs, dots, gone, now_ms, from, Cause::kRepair);
  if (gone == Gone::kWasRemoved) LookForLoss(record, theirs, now_ms);
  const Container& here = record.container;
  const bool is_damaged = record.state == StoredRecord::State::kDamaged;
  const bool exists = record.state != StoredRecord::State::kAbsent;
  const ReceivedDots& received = records_.vnodes().Of(partition).received;
  const bool is_lost = HasLost(theirs, here, received);
  Container merged = theirs;
  const bool removes = gone == Gone::kWasRemoved && !is_damaged;
  if (removes) DropRemovedAtPeer(merged, exists ? &here : nullptr, received);
  if (exists) merged = Sync(here, merged);
  merged.own_contiguous = exists && here.own_contiguous;
  if (BytesOf(merged) > kMostRecordBytes) return std::unexpected(Refusal::kFull);
  ReceiveAll(partition, theirs.context, dots);
  // If the key has no record here and the result is a deletion, no tombstone is stored as a rule.
  // One is needed if a deleted write may still arrive, or to tell the other owner of a removal.
  const bool is_known = merged.IsDeleted() && IsAllReceived(merged.context, received);
  const bool nothing_new =
      exists ? merged == here && !is_damaged : is_known && !(removes && is_lost);
  const bool removed = removes && DigestOfLive(merged) != DigestOfLive(theirs);
  if (nothing_new) return Reconciled{.removed = removed};
  NoteMerged(record, merged, {}, Cause::kRepair);
  record.container = std::move(merged);
  records_.Save(record, now_ms);
  return Reconciled{.changed = true, .restored = is_lost && !removes, .removed = removed};
}

void CopyMerger::MarkRebuilt(Partition partition) {
  StoredRecord& record = record_;
  for (std::string& store_key : records_.losses().TakeNoted(partition)) {
    const auto parts = DecodeStoreKey(store_key);
    if (!parts || PartitionOf(parts->slot) != partition) continue;
    const std::optional<PageRange> page = parts->page;
    record.store_key = std::move(store_key);
    records_.LoadToChange(record);
    if (record.state != StoredRecord::State::kDamaged) continue;
    if (!page) {
      DropDamaged(record);
      continue;
    }
    records_.feed().Note(record.ref(), Cause::kRepair);
    // The store key itself may be damaged. Then it names no page of the collection, or a page that
    // is also stored under its right key. So the record is erased as a page only if the directory
    // lists this very store key, and otherwise as a plain record.
    const LargeCollection* const large = pages_.Find({record.database(), record.key()});
    std::string listed;
    if (large != nullptr)
      EncodePageKey(large->store_key, large->directory.At(page->first).range, listed);
    listed == record.store_key ? pages_.EraseRecord(record) : records_.Erase(record);
  }
  // A tree from before a loss still has the digests of the lost records.
  records_.trees().Drop(partition);
  records_.vnodes().MarkComplete(partition);
}

// ---- the steps of a merge

// Returns the merged container, or nullopt if there is nothing to store (ApplyCopy). A node that is
// no owner merges without looking at received dots. It erases a record once the owners have it, so
// a later copy with the same writes would wrongly look like a copy of something removed.
std::optional<Container> CopyMerger::Merge(const StoredRecord& record, const Container& copy,
                                           const Floor& floor) {
  const Partition partition = record.partition();
  const Container* const local =
      record.state == StoredRecord::State::kAbsent ? nullptr : &record.container;
  Container theirs = copy;
  theirs.own_contiguous = false;
  if (!records_.ownership().Owns(partition))
    return local == nullptr ? theirs : Sync(*local, theirs);
  return ApplyCopy(local, std::move(theirs), records_.vnodes().Of(partition).received, floor);
}

// Merges `theirs` into the record if at least one of the two is a large collection. `gone` is
// nullopt in a call from MergeCopy, and has a value in a call from Reconcile.
std::expected<CopyMerger::Reconciled, Refusal> CopyMerger::MergePaged(
    StoredRecord& record, const Container& theirs, std::span<const Dot> dots,
    std::optional<Gone> gone, int64_t now_ms, NodeId from, Cause cause) {
  using Rule = PageMerger::Rule;
  const Partition partition = record.partition();
  Context brought = theirs.context;
  if (theirs.paging) {
    for (const Page& page : theirs.paging->pages) brought.Join(page.container.context);
    const bool is_behind = records_.vnodes().IsBehind(partition, brought);
    if (is_behind) records_.RotateAll();
    if ((incarnations_.RotateIfBehind(partition,
                                      DecodeCleared(theirs.paging->cleared).Anywhere()) ||
         is_behind) &&
        gone)
      return std::unexpected(Refusal::kRebuilding);
  }
  const Rule rule = !gone                       ? Rule::kCopy
                    : gone == Gone::kIsRestored ? Rule::kRestores
                                                : Rule::kRemoves;
  const bool was_damaged = record.state == StoredRecord::State::kDamaged;
  const auto merged = PageMerger(pages_, rule, dots).Merge(record, theirs, late_writes_, now_ms);
  // A merge that fails may have changed some pages.
  if (!merged || merged->changed || was_damaged) records_.feed().Note(record.ref(), cause, dots);
  if (!merged) return std::unexpected(merged.error());
  ReceiveAll(partition, brought, dots);
  const bool is_doubted = merged->may_differ || (gone && merged->is_cut_otherwise);
  // The source of a fetched page may have missed a split, and its own doubt does not come along.
  // The comparison waits until this replica is complete.
  const bool is_fetched = cause == Cause::kMove && merged->changed;
  if (records_.ownership().Owns(partition) &&
      (is_fetched || (is_doubted && records_.IsComplete(partition))) &&
      (doubted_.empty() || doubted_.back() != partition))
    doubted_.push_back(partition);
  // A comparison identifies a page by its first place. So if the other owner's page is split into
  // several pages here, the comparison misses the later ones. Hints bring them to that owner.
  const LargeCollection* const large = from == kNoNode ? nullptr : pages_.Find(record.store_key);
  if (large != nullptr) {
    for (const PageRange range : merged->finer) foreign_.OwePages(from, *large, range, now_ms);
  }
  return Reconciled{.changed = merged->changed,
                    .restored = merged->was_lost && rule == Rule::kRestores,
                    .removed = merged->was_lost && rule == Rule::kRemoves,
                    .equal = !merged->is_cut_otherwise};
}

// Erases a damaged record, or makes it an empty root if it has pages, and loads it again. That is
// safe at an owner in a cluster: the damage makes the partition rebuild, so the other owners bring
// back what the record had. On any other node the function does nothing.
void CopyMerger::DropDamaged(StoredRecord& record) {
  if (records_.ownership().alone || !records_.ownership().Owns(record.partition())) return;
  records_.feed().Note(record.ref(), Cause::kRepair);
  pages_.Adopt(record);
  record.container.paging ? void(records_.Save(record, 0)) : records_.Erase(record);
  records_.LoadToChange(record);
}

// If `theirs` has a version that was received here and is gone without a tombstone, this checks the
// nearby records for damage, since the version may be lost and not deleted. Call it before a merge
// concludes from the received dots that the version was removed.
void CopyMerger::LookForLoss(const StoredRecord& record, const Container& theirs, int64_t now_ms) {
  const Partition partition = record.partition();
  if (!records_.ownership().alone && records_.ownership().Owns(partition) &&
      HasLost(theirs, record.container, records_.vnodes().Of(partition).received))
    records_.losses().LookAround(record.store_key, now_ms);
}

// Lets this node's clock see the times in the copy. A version with a time from a broken clock is
// not refused: it was acknowledged, and its time only decides which of several siblings is shown.
void CopyMerger::ObserveClocks(const Container& copy, int64_t now_ms) {
  for (const Version& version : copy.versions) clock_.Observe(version.hlc, now_ms);
  for (const Element& element : copy.elements) clock_.Observe(element.hlc, now_ms);
  if (!copy.paging) return;
  for (const Page& page : copy.paging->pages) ObserveClocks(page.container, now_ms);
}

// Notes the term of the copy's last decision as promised. If that term is later than the one under
// which this node coordinates, the node has to get a new term before it decides again.
void CopyMerger::ObserveTerm(Partition partition, DecisionNumber decision) {
  if (decision == 0 || IsPlanted(Mutation::kIgnoresLaterTerms)) return;
  promises_.Promise(partition, TermOf(decision));
}

// If either side is a large collection, the PageMerger does this for the root and for each page.
void CopyMerger::NoteLateWrites(const StoredRecord& record, const Container& theirs) {
  const Partition partition = record.partition();
  if (!late_writes_.Watches(partition) || theirs.paging || record.container.paging) return;
  late_writes_.NoteMerge(partition, theirs, record.container,
                         records_.vnodes().Of(partition).received);
}

void CopyMerger::OnCommit() {
  deltas_.OnCommit();
  record_.Trim();
}

}  // namespace cartwheel::cluster
