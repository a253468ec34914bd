#include "cluster/replica/item_writer.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/record/apply.h"
#include "cluster/record/pages.h"
#include "cluster/replica/page_merger.h"
#include "cluster/wire/message_codec.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

ItemPlace PlaceOfPut(const ElementsChange& change, const ElementsChange::Put& put) {
  return ItemPlaceOf(change.type, put.name, put.order);
}

// Returns the place of all items that change, or nullopt if they have several.
std::optional<ItemPlace> OnlyPlaceOf(const ElementsChange& change) {
  std::optional<ItemPlace> only;
  const auto is_only = [&only](ItemPlace place) {
    return std::exchange(only, place).value_or(place) == place;
  };
  const auto of_name = [&change](std::string_view name) { return ItemPlaceOf(change.type, name); };
  const bool is_one =
      std::ranges::all_of(change.puts, is_only,
                          [&](const auto& put) { return PlaceOfPut(change, put); }) &&
      std::ranges::all_of(change.dropped_at, is_only) &&
      std::ranges::all_of(change.reset, is_only, of_name) &&
      std::ranges::all_of(change.added, is_only,
                          [&](const auto& added) { return of_name(added.name); });
  return is_one ? only : std::nullopt;
}

constexpr size_t kFewChanges = 8;
constexpr size_t kFewPages = 4;

// A whole copy that was sent for an earlier write may have brought this one too. A page knows only
// those dots of the write that have changed it.
bool HasWrite(const StoredRecord& record, const Container& changed, std::span<const Dot> dots) {
  return !record.container.paging && std::ranges::all_of(dots, [&](Dot dot) {
    return record.container.context.Covers(dot) ||
           (record.is_page() && !changed.context.Covers(dot));
  });
}

// Whether the container has items and nothing else, so that their digest says all about it.
bool HasOnlyItems(const Container& container) {
  return container.HoldsCollection() && !container.paging && !container.has_siblings &&
         container.versions.empty() && container.counter.empty();
}

bool CountsOneItem(const ElementsChange& change) {
  return change.added.size() == 1 && change.puts.empty() && change.dropped.empty() &&
         change.reset.empty();
}

void NoteResetsKnownTo(Dot write, Container& container) {
  for (ElementCounter& each : container.element_counters) each.counter.NoteResetsKnownTo(write);
}

std::map<PageRange, ElementsChange> ByPage(const ElementsChange& change,
                                           const PageDirectory& directory) {
  std::map<PageRange, ElementsChange> parts;
  auto last = parts.end();
  const auto part_at = [&](ItemPlace place) -> ElementsChange& {
    if (last == parts.end() || !last->first.Has(place))
      last = parts.try_emplace(directory.At(place).range).first;
    last->second.type = change.type;
    return last->second;
  };
  for (size_t i = 0; i < change.dropped.size(); ++i)
    part_at(change.dropped_at[i]).Drop(change.dropped[i], change.dropped_at[i]);
  for (const auto& put : change.puts) part_at(PlaceOfPut(change, put)).puts.push_back(put);
  for (const auto& added : change.added)
    part_at(ItemPlaceOf(change.type, added.name)).added.push_back(added);
  for (const auto name : change.reset)
    part_at(ItemPlaceOf(change.type, name)).reset.push_back(name);
  return parts;
}

}  // namespace

// ---- one record

bool ItemWriter::IsOfFew(const ElementsChange& change) {
  return IsShort(change) && change.added.empty() && change.reset.empty();
}

bool ItemWriter::IsShort(const ElementsChange& change) {
  return !change.replaces && change.expire_at == kNoExpiry &&
         std::max({change.dropped.size(), change.puts.size(), change.added.size(),
                   change.reset.size()}) <= kFewChanges;
}

// Each element that comes has a dot of its own. Those that go share another one, unless they are
// replaced where they stand: a cut may part them from the element that comes.
void ItemWriter::Change(StoredRecord& record, const ElementsChange& change, Hlc now, bool is_read) {
  const size_t minted_before = minted_.size();
  MakeElements(record.partition(), change, now);
  in_place_.reset();
  if (record.packed.empty() || !ChangePacked(record, change, is_read))
    ChangeUnpacked(record, change);
  const bool removes_others = !records_->ownership().alone &&
                              !(change.dropped.empty() && change.reset.empty()) &&
                              !OnlyPlaceOf(change) && !IsPlanted(Mutation::kSharesRemovalDots);
  if (minted_.size() == minted_before || removes_others)
    NoteDeletion(record.container, Mint(record.partition()));
  NoteResetsKnownTo(minted_.back(), record.container);
}

void ItemWriter::MakeElements(Partition partition, const ElementsChange& change, Hlc now) {
  const bool has_times = HasTimedItems(change.type);
  new_elements_.clear();
  for (const ElementsChange::Put& put : change.puts) {
    const bool is_timed = has_times || (change.type == Type::kList && IsWholePath(put.name));
    new_elements_.push_back({.dot = Mint(partition),
                             .hlc = is_timed && put.time == Hlc{} ? now : put.time,
                             .type = change.type,
                             .expire_at = put.expire_at,
                             .order = put.order,
                             .name = put.name,
                             .value = put.value});
  }
}

// Returns false if it has to be made otherwise.
bool ItemWriter::ChangePacked(StoredRecord& record, const ElementsChange& change, bool is_read) {
  const uint64_t live = record.live;
  if (!EditPacked(record, {change.dropped.data(), change.dropped.size()},
                  is_read ? change.found_at : std::nullopt, new_elements_))
    return false;
  in_place_ = live;
  // The container has the context alone.
  for (const Element& element : new_elements_) NoteDeletion(record.container, element.dot);
  return true;
}

bool ItemWriter::EditPacked(StoredRecord& record, std::span<const Dot> dropped,
                            std::optional<size_t> near, std::span<const Element> puts) {
  const Partition partition = record.partition();
  const auto packed =
      Edit(record.packed, dropped, near, puts, records_->vnodes().ActorsOf(partition), edited_);
  if (!packed || packed->empty()) return false;
  record.packed = *packed;
  if (records_->ownership().alone && !records_->trees().Follows(partition)) return true;
  for (const Dot dot : dropped) record.live ^= DigestOfLive(dot);
  for (const Element& element : puts) record.live ^= DigestOfLive(element.dot);
  return true;
}

void ItemWriter::ChangeUnpacked(StoredRecord& record, const ElementsChange& change) {
  records_->Unpack(record);
  Container& container = record.container;
  const bool counts = !change.added.empty() || !container.element_counters.empty();
  if (counts && IsShort(change) && HasOnlyItems(container)) in_place_ = DigestOfItems(container);
  Drop(container, change.dropped);
  for (const std::string_view name : change.reset) ResetCount(container, change.type, name);
  PutAll(container, new_elements_);
  if (IsPlanted(Mutation::kSharesDots) && !new_elements_.empty()) {
    for (Element& each : container.elements) {
      if (each.dot == new_elements_.back().dot) each.dot = new_elements_.front().dot;
    }
  }
  for (const ElementsChange::Added& added : change.added) {
    const Dot dot = Mint(record.partition());
    change.type == Type::kHash ? IncrementField(container, added.name, dot, added.integer)
                               : IncrementScore(container, added.name, dot, added.score);
  }
  if (container.has_siblings) NoteSiblings(container);
  if (!container.HoldsCollection()) in_place_.reset();
}

void ItemWriter::Split(StoredRecord& record) {
  PageMerger::Split(*pages_, record, /*cuts=*/true);
  touched_.emplace_back();
}

// ---- deltas that are made in place

bool ItemWriter::EncodeInPlace(const StoredRecord& record, const ElementsChange& change,
                               std::string& out) {
  if (record.container.paging) {
    if (sent_pages_ == 0 || sent_pages_ != touched_.size()) return false;
    AppendDeltaInPlace(sent_root_, sent_delta_, out);
    return true;
  }
  if (!in_place_ || !touched_.empty()) return false;
  PutChanged(record.container, change, sent_);
  AppendDeltaInPlace(
      sent_,
      {.digest = *in_place_, .dropped = DotList(change.dropped.begin(), change.dropped.end())},
      out);
  return true;
}

// Overwrites `changed` with what the last change has put into the record or page `own`.
void ItemWriter::PutChanged(const Container& own, const ElementsChange& change,
                            Container& changed) const {
  changed.context = own.context;
  changed.decision = own.decision;
  changed.elements.assign(new_elements_.begin(), new_elements_.end());
  PutInOrder(changed.elements);
  changed.element_counters.clear();
  const auto send_counter = [&](std::string_view name) {
    if (const auto* const counted = FindCounter(own.element_counters, change.type, name))
      MakeCounter(changed.element_counters, change.type, name).counter = counted->counter;
  };
  for (const std::string_view name : change.reset) send_counter(name);
  for (const ElementsChange::Added& added : change.added) send_counter(added.name);
}

// The page has just been saved.
void ItemWriter::AddPageToDelta(PageRange range, const ElementsChange& change) {
  if (!in_place_ || sent_pages_ + 1 != touched_.size() || sent_pages_ == kFewPages) return;
  if (!sent_root_.paging) sent_root_.paging.emplace();
  std::vector<Page>& pages = sent_root_.paging->pages;
  pages.resize(++sent_pages_);
  pages.back().range = range;
  PutChanged(page_.container, change, pages.back().container);
  sent_delta_.of_more_pages.resize(sent_pages_ - 1);
  Delta& delta = sent_pages_ == 1 ? sent_delta_ : sent_delta_.of_more_pages.back();
  delta.digest = *in_place_;
  delta.dropped.assign(change.dropped.begin(), change.dropped.end());
  delta.cuts = cuts_;
}

ItemWriter::Made ItemWriter::MakeInRecord(StoredRecord& record, const Container& changed,
                                          const Delta& delta, std::span<const Dot> dots,
                                          int64_t now_ms) {
  records_->LoadPacked(record);
  records_->PrepareToChange(record);
  if (HasWrite(record, changed, dots)) return Made::kEarlier;
  if (!MakeInPlace(record, changed, delta, dots.back())) return Made::kRefused;
  records_->Save(record, now_ms);
  return Made::kNow;
}

// The first page refuses before it changes. So only the others need a look ahead.
ItemWriter::Made ItemWriter::MakeInPages(LargeCollection& large, std::span<const Page> changed,
                                         const Delta& delta, std::span<const Dot> dots) {
  const auto is_cleared = [&large](Dot dot) { return large.cleared.Has(dot); };
  if (changed.size() != 1 + delta.of_more_pages.size() || !large.drafts.empty() ||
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
      records_->feed().Note(large.ref(), Cause::kCopy, dots);  // the page is damaged
    if (of_page == Made::kRefused) return of_page;
    made = std::max(made, of_page);
  }
  return made;
}

// Whether MakeInPage is going to take the delta.
bool ItemWriter::FitsPage(LargeCollection& large, const Page& changed, const Delta& delta,
                          std::span<const Dot> dots) {
  pages_->LoadToChange(large, changed.range, page_, /*leaves_packed=*/true);
  if (HasWrite(page_, changed.container, dots)) return true;
  if (!AreNew(page_, changed.container)) return false;
  return page_.packed.empty()
             ? HasOnlyItems(page_.container) && DigestOfItems(page_.container) == delta.digest
             : page_.live == delta.digest;
}

ItemWriter::Made ItemWriter::MakeInPage(LargeCollection& large, const Page& changed,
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

bool ItemWriter::AreNew(const StoredRecord& record, const Container& changed) const {
  return std::ranges::all_of(changed.elements, [&](const Element& each) {
    return each.type != Type::kExpiry && !record.container.context.Covers(each.dot) &&
           !records_->vnodes().Of(record.partition()).received.Has(each.dot);
  });
}

// With the same items on both sides, a merge with the whole copy would only drop and add these.
// `last` is the write's last dot.
bool ItemWriter::MakeInPlace(StoredRecord& record, const Container& changed, const Delta& delta,
                             Dot last) {
  if (!AreNew(record, changed)) return false;
  if (!changed.element_counters.empty()) records_->Unpack(record);
  const bool is_made = record.packed.empty() ? MakeUnpacked(record.container, changed, delta, last)
                                             : MakePacked(record, changed, delta);
  if (!is_made) return false;
  record.container.context.Join(changed.context);
  NoteDecision(record.container, changed.decision);
  return true;
}

bool ItemWriter::MakePacked(StoredRecord& record, const Container& changed, const Delta& delta) {
  const auto is_of_type = [&](const Element& each) { return each.type == record.packed.type(); };
  if (!std::ranges::all_of(changed.elements, is_of_type)) return false;
  if (record.live != delta.digest && !IsPlanted(Mutation::kAppliesAnyEffect)) return false;
  new_elements_.assign(changed.elements.begin(), changed.elements.end());
  return EditPacked(record, {delta.dropped.data(), delta.dropped.size()}, std::nullopt,
                    new_elements_);
}

bool ItemWriter::MakeUnpacked(Container& own, const Container& changed, const Delta& delta,
                              Dot last) {
  if (!HasOnlyItems(own)) return false;
  if (DigestOfItems(own) != delta.digest && !IsPlanted(Mutation::kAppliesAnyEffect)) return false;
  Drop(own, {delta.dropped.data(), delta.dropped.size()});
  for (const Element& element : changed.elements) own.elements.push_back(element);
  if (!changed.elements.empty()) PutInOrder(own.elements);
  for (const ElementCounter& each : changed.element_counters)
    MakeCounter(own.element_counters, each.type, each.name).counter.Join(each.counter);
  NoteResetsKnownTo(last, own);
  return true;
}

// ---- pages

void ItemWriter::ChangePages(LargeCollection& large, const ElementsChange& change,
                             const Terms& terms) {
  if (const auto place = OnlyPlaceOf(change)) {
    ChangePage(large, large.directory.At(*place).range, change, terms);
  } else {
    const auto parts = ByPage(change, large.directory);
    for (const auto& [range, part] : parts) {
      ChangePage(large, range, part, terms);
      // Counters name the last dot of a write, which is not known before its last page.
      if (parts.size() > 1 && !page_.container.element_counters.empty()) sent_pages_ = 0;
    }
  }
  if (change.replaces) pages_->SetType(large, change.type);
  pages_->Settle(large);
}

// Each item takes one dot, so the draft knows them in advance. A damaged page gives the partition a
// new actor, whose dots would be outside the draft. So all pages are read first.
void ItemWriter::AddToDraft(LargeCollection& large, const ElementsChange& change, Hlc now) {
  for (const auto& [range, part] : ByPage(change, large.directory))
    pages_->LoadToChange(large, range, page_);
  const Vnode& vnode = records_->vnodes().Of(large.partition());
  const auto begun = large.DraftOf(vnode.actor);
  const bool goes_on = begun && change.draft == ElementsChange::Draft::kGoesOn;
  const uint64_t first = goes_on ? begun->first : std::max<uint64_t>(vnode.counter, 1);
  Context draft;
  draft.AppendInterval({vnode.actor, first, vnode.counter + change.puts.size()});
  pages_->AddDrafts(large, draft);
  ChangePages(large, change, {.now = now, .is_late = true});
}

void ItemWriter::ChangePage(LargeCollection& large, PageRange range, const ElementsChange& change,
                            const Terms& terms) {
  pages_->LoadToChange(large, range, page_, /*leaves_packed=*/IsOfFew(change) && !terms.is_late);
  const auto counted = CountsOneItem(change)
                           ? pages_->BeforeCounting(large, page_, change.type, change.added[0].name)
                           : std::nullopt;
  Change(page_, change, terms.now, terms.is_read);
  if (terms.is_late) NoteSiblings(page_.container);
  if (terms.is_late || !large.drafts.empty() || pages_->IsSwept(large.store_key)) in_place_.reset();
  if (page_.packed.bytes.size() > pages_->page_bytes()) records_->Unpack(page_);
  SavePage(large, range, counted);
  if (!records_->ownership().alone) AddPageToDelta(range, change);
}

void ItemWriter::SavePage(LargeCollection& large, PageRange range,
                          const std::optional<PageStore::Counted>& counted) {
  NoteResetsKnownTo(minted_.back(), page_.container);
  // A page is cut by an estimate of its bytes, which must not leave one whole that is known to be
  // full.
  const bool is_full = page_.bytes > page_.store_key.size() + pages_->page_bytes();
  cuts_ = CutsOf(page_.container, pages_->page_bytes() - (is_full ? pages_->page_bytes() / 4 : 0));
  // A delta would need the counters, which go to the parts of the page.
  if (!cuts_.empty() && !page_.container.element_counters.empty()) in_place_.reset();
  counted&& cuts_.empty() ? pages_->SaveCounted(large, range, page_, *counted)
                          : pages_->Save(large, range, page_, cuts_);
  touched_.push_back(range);
}

// A few items go by writes to their pages. Of many, the root clears all that were received, and
// only strays need such writes (docs/versions.md: R11).
void ItemWriter::RemoveAll(LargeCollection& large) {
  const Partition partition = large.partition();
  if (records_->ownership().alone)
    return pages_->Clear(large, pages_->DotsAround(large), /*is_all=*/true);
  const PageDirectory& directory = large.directory;
  if (!records_->ownership().Owns(partition) ||
      std::min(directory.items(), directory.pages()) <= 2 * pages_->slice()) {
    RemoveIf(large, [](Dot) { return true; });
    return pages_->SetType(large, Type::kString);
  }
  // This dot is cleared too, so that no reset is forgotten before all owners have the deletion.
  page_.store_key = large.store_key;
  records_->LoadToChange(page_);
  NoteDeletion(page_.container, Mint(partition));
  records_->Save(page_, 0);
  ReceivedDots received = records_->vnodes().ReceivedWithTurn(partition);
  const bool has_strays =
      !records_->IsComplete(partition) || !IsAllReceived(large.strays, received);
  if (has_strays && !IsPlanted(Mutation::kClearsOnlyReceived)) {
    RemoveIf(large, [&received](Dot dot) { return !received.Has(dot); });
  }
  large.SpareDrafts(received);
  pages_->Clear(large, received, /*is_all=*/true);
}

void ItemWriter::RemoveIf(LargeCollection& large, const std::function<bool(Dot)>& is_chosen) {
  const auto goes = [&](Dot dot) { return is_chosen(dot) && !large.drafts.Covers(dot); };
  for (uint64_t rank = 0; rank < large.directory.items();) {
    uint64_t within = rank;
    const PageDirectory::Entry entry = large.directory.OfRank(within);
    pages_->LoadToChange(large, entry.range, page_);
    if (page_.state != StoredRecord::State::kSound) {
      pages_->Erase(large, entry.range, page_);
    } else if (DropIf(page_.container, goes)) {
      NoteDeletion(page_.container, Mint(large.partition()));
      SavePage(large, entry.range);
    } else {
      rank += entry.items;
    }
  }
}

void ItemWriter::OnCommit() {
  constexpr size_t kKept = 16'384;
  GiveBackLarge(edited_);
  if (new_elements_.capacity() <= kKept) return;
  std::vector<Element>().swap(new_elements_);
  minted_.clear();
  minted_.shrink_to_fit();
  page_ = {};
  cuts_ = std::vector<ItemPlace>();
}

std::vector<Page> ItemWriter::Touched(const LargeCollection& large) {
  std::ranges::sort(touched_);
  return PagesIn(large, touched_);
}

std::vector<Page> ItemWriter::PagesIn(const LargeCollection& large,
                                      std::span<const PageRange> ranges) {
  std::vector<Page> pages;
  for (const PageRange range : ranges) {
    const PageDirectory::Entry* entry = large.directory.From(range.first);
    for (; entry != nullptr && entry->range.first <= range.last;
         entry = large.directory.Behind(entry->range)) {
      if (!pages.empty() && entry->range <= pages.back().range) continue;
      EncodePageKey(large.store_key, entry->range, page_.store_key);
      records_->Load(page_);
      pages.push_back({entry->range, std::move(page_.container)});
    }
  }
  return pages;
}

}  // namespace cartwheel::cluster
