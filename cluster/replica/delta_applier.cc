#include "cluster/replica/delta_applier.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/record/apply.h"
#include "cluster/record/pages.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// Whether the record or page already has the write with these `dots`. A whole copy that was sent
// for an earlier write may have brought it. A page needs to have only those dots of the write that
// have changed this page, which are the ones that `changed` covers.
bool HasWrite(const StoredRecord& record, const Container& changed, std::span<const Dot> dots) {
  return !record.container.paging && std::ranges::all_of(dots, [&](Dot dot) {
    return record.container.context.Covers(dot) ||
           (record.is_page() && !changed.context.Covers(dot));
  });
}

}  // namespace

DeltaApplier::Made DeltaApplier::MakeInRecord(StoredRecord& record, const Container& changed,
                                              const Delta& delta, std::span<const Dot> dots,
                                              int64_t now_ms) {
  records_->LoadPacked(record);
  records_->PrepareToChange(record);
  if (HasWrite(record, changed, dots)) return Made::kEarlier;
  if (!delta.patch.empty()) return MakeInString(record, changed, delta, now_ms);
  if (!MakeInPlace(record, changed, delta, dots.back())) return Made::kRefused;
  records_->Save(record, now_ms);
  return Made::kNow;
}

// Merges `changed` like the whole copy. If its version is the only one to stay, that version gets
// the bytes of the one that it was made from.
DeltaApplier::Made DeltaApplier::MakeInString(StoredRecord& record, const Container& changed,
                                              const Delta& delta, int64_t now_ms) {
  if (!record.container.IsOneString() || !changed.IsOneString()) return Made::kRefused;
  const Version old = record.container.versions[0];
  const auto splicing = storage::Splicing::Decode(delta.patch);
  if (!splicing || splicing->kept != old.bytes.size() || splicing->SizeAfter() > kMostRecordBytes ||
      delta.dropped != DotList{old.dot})
    return Made::kRefused;
  auto merged = ApplyCopy(&record.container, changed,
                          records_->vnodes().Of(record.partition()).received, Floor());
  if (!merged || !merged->IsOneString() || merged->versions[0] != changed.versions[0])
    return Made::kRefused;
  merged->versions[0].bytes = old.bytes;
  record.container = *std::move(merged);
  records_->SaveSpliced(record, splicing->splices, now_ms);
  return Made::kNow;
}

// All pages must accept the delta before any is changed. FitsPage checks that for all pages but the
// first, which MakeInPage itself checks before it changes anything.
DeltaApplier::Made DeltaApplier::MakeInPages(LargeCollection& large, std::span<const Page> changed,
                                             const Delta& delta, std::span<const Dot> dots) {
  const auto is_cleared = [&large](Dot dot) { return large.cleared.HasAnywhere(dot); };
  if (changed.size() != 1 + delta.of_more_pages.size() || large.hides_any() ||
      pages_->IsSwept(large.store_key) || std::ranges::any_of(dots, is_cleared))
    return Made::kRefused;
  const auto delta_of = [&](size_t i) -> const Delta& {
    return i == 0 ? delta : delta.of_more_pages[i - 1];
  };
  for (size_t i = 0; i < changed.size(); ++i) {
    const PageRange range = changed[i].range;
    if (large.directory.At(range.first).range != range || !AreCutsOf(range, delta_of(i).cuts))
      return Made::kRefused;
    if (i > 0 && (range <= changed[i - 1].range || !FitsPage(large, changed[i], delta_of(i), dots)))
      return Made::kRefused;
  }
  Made made = Made::kEarlier;
  for (size_t i = 0; i < changed.size(); ++i) {
    const Made of_page = MakeInPage(large, changed[i], delta_of(i), dots);
    if (of_page == Made::kRefused && made == Made::kNow)
      // This page is damaged, but earlier pages have changed, so the feed has to name the key.
      records_->feed().Note(large.ref(), Cause::kCopy, dots);
    if (of_page == Made::kRefused) return of_page;
    made = std::max(made, of_page);
  }
  return made;
}

// Whether MakeInPage would accept the delta for this page. The page is not changed.
bool DeltaApplier::FitsPage(LargeCollection& large, const Page& changed, const Delta& delta,
                            std::span<const Dot> dots) {
  pages_->LoadToChange(large, changed.range, page_, /*leaves_packed=*/true);
  if (HasWrite(page_, changed.container, dots)) return true;
  if (!AreNew(page_, changed.container)) return false;
  return page_.packed.empty() ? HasOnlyItems(page_.container, /*is_page=*/true) &&
                                    DigestOfItems(page_.container) == delta.digest
                              : page_.live == delta.digest;
}

DeltaApplier::Made DeltaApplier::MakeInPage(LargeCollection& large, const Page& changed,
                                            const Delta& delta, std::span<const Dot> dots) {
  const auto& [range, items] = changed;
  pages_->LoadToChange(large, range, page_, /*leaves_packed=*/true);
  if (HasWrite(page_, items, dots)) return Made::kEarlier;
  std::optional<PageStore::Counted> counted;
  if (items.element_counters.size() == 1 && items.elements.empty() && delta.dropped.empty() &&
      delta.cuts.empty()) {
    const ElementCounter& item = items.element_counters[0];
    counted = pages_->BeforeCounting(large, page_, item.type, item.name);
  }
  if (!MakeInPlace(page_, items, delta, dots.back())) return Made::kRefused;
  if (!delta.cuts.empty()) records_->Unpack(page_);
  if (page_.state == StoredRecord::State::kDamaged) return Made::kRefused;
  counted ? pages_->SaveCounted(large, range, page_, *counted)
          : pages_->Save(large, range, page_, delta.cuts);
  return Made::kNow;
}

// Whether no element or increment of `changed` has been here before, and has been removed since.
bool DeltaApplier::AreNew(const StoredRecord& record, const Container& changed) const {
  const Context& context = record.container.context;
  const ReceivedDots& received = records_->vnodes().Of(record.partition()).received;
  const auto is_new = [&](const Element& each) {
    return each.type != Type::kExpiry && !context.Covers(each.dot) && !received.Has(each.dot);
  };
  const auto is_late = [&](const Counter::Entry& entry) {
    return entry.IsLive() && !context.Covers(entry.last()) && received.Has(entry.last());
  };
  return std::ranges::all_of(changed.elements, is_new) &&
         std::ranges::none_of(changed.element_counters, [&](const ElementCounter& each) {
           return std::ranges::any_of(each.counter.entries(), is_late);
         });
}

// Applies the delta to the loaded record, or returns false if the record's items differ from those
// that the coordinator had. With the same items, a merge of the whole copy would drop and add just
// the items that the delta names, so the result is the same. `last` is the write's last dot.
bool DeltaApplier::MakeInPlace(StoredRecord& record, const Container& changed, const Delta& delta,
                               Dot last) {
  if (!AreNew(record, changed)) return false;
  if (!changed.element_counters.empty()) records_->Unpack(record);
  const bool is_made = record.packed.empty() ? MakeUnpacked(record, changed, delta, last)
                                             : MakePacked(record, changed, delta);
  if (!is_made) return false;
  record.container.context.Join(changed.context);
  NoteDecision(record.container, changed.decision);
  return true;
}

bool DeltaApplier::MakePacked(StoredRecord& record, const Container& changed, const Delta& delta) {
  const auto is_of_type = [&](const Element& each) { return each.type == record.packed.type(); };
  if (!std::ranges::all_of(changed.elements, is_of_type)) return false;
  if (record.live != delta.digest && !IsPlanted(Mutation::kAppliesAnyEffect)) return false;
  return records_->EditItems(record, {delta.dropped.data(), delta.dropped.size()}, std::nullopt,
                             {changed.elements.data(), changed.elements.size()});
}

bool DeltaApplier::MakeUnpacked(StoredRecord& record, const Container& changed, const Delta& delta,
                                Dot last) {
  Container& own = record.container;
  if (!HasOnlyItems(own, record.is_page())) return false;
  if (DigestOfItems(own) != delta.digest && !IsPlanted(Mutation::kAppliesAnyEffect)) return false;
  Drop(own, {delta.dropped.data(), delta.dropped.size()});
  for (const Element& element : changed.elements) own.elements.push_back(element);
  if (!changed.elements.empty()) PutInOrder(own.elements);
  for (const ElementCounter& each : changed.element_counters)
    MakeCounter(own.element_counters, each.type, each.name).counter.Join(each.counter);
  NoteResetsKnownTo(own.element_counters, last);
  return true;
}

}  // namespace cartwheel::cluster
