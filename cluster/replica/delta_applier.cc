#include "cluster/replica/delta_applier.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "cluster/record/apply.h"
#include "cluster/record/eras.h"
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

// Returns the last dot of the write that has changed this page.
Dot LastDotIn(const Page& changed, std::span<const Dot> dots) {
  const ActorId writer = dots.back().actor;
  return {writer, changed.container.context.Highest(writer)};
}

const Delta& DeltaOfPage(Delta&&, size_t) = delete;
const Delta& DeltaOfPage(const Delta& delta, size_t page) {
  return page == 0 ? delta : delta.of_more_pages[page - 1];
}

// Returns the new expiry that a delta brings, or nullptr. It replaces all earlier ones.
const Element* ExpiryIn(const Container& changed) {
  const Elements& all = changed.elements;
  return all.empty() || all.back().type != Type::kExpiry || IsMark(all.back()) ? nullptr
                                                                               : &all.back();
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

bool DeltaApplier::FitsRecord(StoredRecord& record, const Container& changed, const Delta& delta,
                              std::span<const Dot> dots) {
  records_->LoadPacked(record);
  records_->PrepareToChange(record);
  if (HasWrite(record, changed, dots)) return true;
  return delta.patch.empty() ? FitsItems(record, changed, delta, dots.back())
                             : MergedString(record, changed, delta).has_value();
}

DeltaApplier::Made DeltaApplier::MakeInString(StoredRecord& record, const Container& changed,
                                              const Delta& delta, int64_t now_ms) {
  auto merged = MergedString(record, changed, delta);
  if (!merged) return Made::kRefused;
  record.container = *std::move(merged);
  records_->SaveSpliced(record, storage::Splicing::Decode(delta.patch)->splices, now_ms);
  return Made::kNow;
}

// Merges `changed` like the whole copy. If its version is the only one to stay, that version gets
// the bytes of the one that it was made from. Otherwise returns nullopt.
std::optional<Container> DeltaApplier::MergedString(const StoredRecord& record,
                                                    const Container& changed,
                                                    const Delta& delta) const {
  if (!record.container.IsOneString() || !changed.IsOneString()) return std::nullopt;
  const Version& old = record.container.versions[0];
  const auto splicing = storage::Splicing::Decode(delta.patch);
  if (!splicing || splicing->kept != old.bytes.size() || splicing->SizeAfter() > kMostRecordBytes ||
      delta.dropped != DotList{old.dot})
    return std::nullopt;
  auto merged = ApplyCopy(&record.container, changed,
                          records_->vnodes().Of(record.partition()).received, Floor());
  if (!merged || !merged->IsOneString() || merged->versions[0] != changed.versions[0])
    return std::nullopt;
  merged->versions[0].bytes = old.bytes;
  return merged;
}

// All pages must accept the delta before any is changed. MakeInPage itself checks the first one.
DeltaApplier::Made DeltaApplier::MakeInPages(LargeCollection& large, std::span<const Page> changed,
                                             const Delta& delta, std::span<const Dot> dots) {
  if (!FitsPages(large, changed, delta, dots, /*first_checked=*/1)) return Made::kRefused;
  Made made = Made::kEarlier;
  for (size_t i = 0; i < changed.size(); ++i) {
    const Made of_page = MakeInPage(large, changed[i], DeltaOfPage(delta, i), dots);
    if (of_page == Made::kRefused && made == Made::kNow)
      // This page is damaged, but earlier pages have changed, so the feed has to name the key.
      records_->feed().Note(large.ref(), Cause::kCopy, dots);
    if (of_page == Made::kRefused) return of_page;
    made = std::max(made, of_page);
  }
  return made;
}

// The items of the pages before the index `first_checked` are not compared.
bool DeltaApplier::FitsPages(LargeCollection& large, std::span<const Page> changed,
                             const Delta& delta, std::span<const Dot> dots, size_t first_checked) {
  const auto is_cleared = [&large](Dot dot) { return large.cleared.HasAnywhere(dot); };
  if (changed.size() != 1 + delta.of_more_pages.size() || large.hides_any() ||
      pages_->IsSwept(large.store_key) || std::ranges::any_of(dots, is_cleared))
    return false;
  for (size_t i = 0; i < changed.size(); ++i) {
    const auto& [range, items] = changed[i];
    if (large.directory.At(range.first).range != range ||
        !AreCutsOf(range, DeltaOfPage(delta, i).cuts) || (i > 0 && range <= changed[i - 1].range))
      return false;
    if (i < first_checked) continue;
    pages_->LoadToChange(large, range, page_, /*leaves_packed=*/true);
    if (!HasWrite(page_, items, dots) &&
        !FitsItems(page_, items, DeltaOfPage(delta, i), LastDotIn(changed[i], dots)))
      return false;
  }
  return true;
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
  if (!MakeInPlace(page_, items, delta, LastDotIn(changed, dots))) return Made::kRefused;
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
    return (each.type != Type::kExpiry || &each == ExpiryIn(changed)) &&
           !context.Covers(each.dot) && !received.Has(each.dot);
  };
  const auto is_late = [&](const Counter::Entry& entry) {
    return entry.IsLive() && !context.Covers(entry.last()) && received.Has(entry.last());
  };
  return std::ranges::all_of(changed.elements, is_new) &&
         std::ranges::none_of(changed.element_counters, [&](const ElementCounter& each) {
           return std::ranges::any_of(each.counter.entries(), is_late);
         });
}

// Whether the record or page has the items that the coordinator had before the change. A merge of
// the whole copy would then drop and add just the items that the delta names, so the result is the
// same. `last` is the write's last dot in this record.
bool DeltaApplier::FitsItems(const StoredRecord& record, const Container& changed,
                             const Delta& delta, Dot last) const {
  if (!changed.context.Covers(last) || !AreNew(record, changed)) return false;
  const std::optional<uint64_t> digest = record.DigestForDelta();
  return digest && (*digest == delta.digest || IsPlanted(Mutation::kAppliesAnyEffect));
}

// Applies the delta to the loaded record, or returns false if it does not fit.
bool DeltaApplier::MakeInPlace(StoredRecord& record, const Container& changed, const Delta& delta,
                               Dot last) {
  if (!FitsItems(record, changed, delta, last)) return false;
  Container& own = record.container;
  if (!MakePacked(record, changed, delta)) {
    records_->Unpack(record);
    if (record.state == StoredRecord::State::kDamaged) return false;
    MakeUnpacked(own, changed, delta);
  }
  for (const ElementCounter& each : changed.element_counters)
    MakeCounter(own.element_counters, each.type, each.name).counter.Join(each.counter);
  NoteResetsKnownTo(own.element_counters, last);
  own.context.Join(changed.context);
  NoteDecision(own, changed.decision);
  return true;
}

// Returns false, and changes nothing, if the delta needs unpacked items.
bool DeltaApplier::MakePacked(StoredRecord& record, const Container& changed, const Delta& delta) {
  const Element* const expiry = ExpiryIn(changed);
  const std::span puts(changed.elements.data(),
                       changed.elements.size() - (expiry == nullptr ? 0 : 1));
  const std::span dropped(delta.dropped.data(), delta.dropped.size());
  const size_t changes = std::max(puts.size(), dropped.size());
  const auto is_of_type = [&](const auto& each) { return each.type == record.packed.type(); };
  if (record.packed.empty() || changes > kFewChanges || !std::ranges::all_of(puts, is_of_type) ||
      !std::ranges::all_of(changed.element_counters, is_of_type))
    return false;
  if ((changes > 0 || expiry == nullptr) &&
      !records_->EditItems(record, dropped, std::nullopt, puts))
    return false;
  if (expiry != nullptr) records_->EditExpiry(record, expiry);
  return true;
}

void DeltaApplier::MakeUnpacked(Container& own, const Container& changed, const Delta& delta) {
  if (ExpiryIn(changed) != nullptr)
    EraseElements(own.elements, [](const Element& each) { return each.type == Type::kExpiry; });
  Drop(own, {delta.dropped.data(), delta.dropped.size()});
  if (changed.elements.empty()) return;
  Elements merged;
  merged.reserve_back(own.elements.size() + changed.elements.size());
  std::ranges::merge(own.elements, changed.elements, std::back_inserter(merged), StandsBefore);
  own.elements = std::move(merged);
}

}  // namespace cartwheel::cluster
