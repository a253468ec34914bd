#include "cluster/replica/item_writer.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "cluster/record/apply.h"
#include "cluster/record/pages.h"
#include "cluster/record/retraction.h"
#include "cluster/replica/page_merger.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

bool IsSmallPage(size_t bytes, size_t page_bytes) {
  return 8 * bytes <= 3 * page_bytes;
}

ItemPlace PlaceOfPut(const ElementsChange& change, const ElementsChange::Put& put) {
  return ItemPlaceOf(change.type, put.name, put.order);
}

// Returns the one place that all changed items share, or nullopt if there is no such place.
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

// Another owner may have worked out the change, and removed items that have not arrived here yet.
// With their dots in the context, they are dropped when they arrive.
void CoverDropped(const ElementsChange& change, Context& context) {
  for (const Dot dot : change.dropped) {
    if (context.Covers(dot)) continue;
    Context one;
    one.Append(dot);
    context.Join(one);
  }
}

bool CountsOneItem(const ElementsChange& change) {
  return change.added.size() == 1 && change.puts.empty() && change.dropped.empty() &&
         change.reset.empty();
}

std::map<PageRange, ElementsChange> ByPage(const ElementsChange& change,
                                           const PageDirectory& directory) {
  std::map<PageRange, ElementsChange> parts;
  auto last = parts.end();
  const auto part_at = [&](ItemPlace place) -> ElementsChange& {
    if (last == parts.end() || !last->first.Has(place))
      last = parts.try_emplace(directory.At(place).range).first;
    last->second.type = change.type;
    last->second.has_siblings = change.has_siblings;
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
  return !change.replaces && std::max(change.dropped.size(), change.puts.size()) <= kFewChanges;
}

// Each new element gets a dot of its own. In a cluster the removals get one more dot, which they
// share, because a page split may separate them from the new elements. They need no such dot if the
// whole change is at one place, since a split cannot divide a place.
void ItemWriter::Change(StoredRecord& record, const ElementsChange& change, Hlc now, bool is_read) {
  const size_t minted_before = minted_.size();
  MakeElements(record.partition(), change, now);
  const bool retracts = retracts_at_ms_ && change.type == Type::kHash && !change.dropped.empty();
  in_place_ = change.replaces || change.has_siblings || retracts || !may_be_in_place_
                  ? std::nullopt
                  : record.DigestForDelta();
  if (change.has_siblings) records_->Unpack(record);
  if (retracts) RetractFields(record, change);
  if (record.packed.empty() || !ChangePacked(record, change, is_read))
    ChangeUnpacked(record, change);
  if (is_late_) CoverDropped(change, record.container.context);
  ChangeCounters(record, change);
  if (record.packed.empty() && !HasOnlyItems(record.container, record.is_page())) in_place_.reset();
  const bool removes_others = !records_->ownership().alone &&
                              !(change.dropped.empty() && change.reset.empty()) &&
                              !OnlyPlaceOf(change) && !IsPlanted(Mutation::kSharesRemovalDots);
  if (minted_.size() == minted_before || removes_others)
    NoteDeletion(record.container, Mint(record.partition()));
  if (change.expire_at != kNoExpiry && !record.is_page())
    MoveExpiry(record, Mint(record.partition()), change.expire_at);
  NoteResetsKnownTo(record.container.element_counters, minted_.back());
}

// The expiry is stored as an element. In a cluster PERSIST stores one too ("never expires"), so
// that it wins over a concurrent EXPIRE.
void ItemWriter::MoveExpiry(StoredRecord& record, Dot dot, ExpireAt expire_at) {
  const bool begins_write = minted_.size() == 1;
  if (begins_write && may_be_in_place_) in_place_ = record.DigestForDelta();
  const bool is_stored = expire_at != kNoExpiry || !records_->ownership().alone;
  const ItemOrder order =
      expire_at == kNoExpiry ? kNeverExpires : static_cast<ItemOrder>(expire_at);
  const Element expiry{.dot = dot, .hlc = {}, .type = Type::kExpiry, .order = order};
  new_elements_.push_back(expiry);
  Container& container = record.container;
  if (!record.packed.empty()) {
    records_->EditExpiry(record, is_stored ? &expiry : nullptr);
    NoteDeletion(container, dot);
    return NoteResetsKnownTo(container.element_counters, dot);
  }
  const Eras eras(container);
  EraseElements(container.elements, [&](const Element& each) {
    return each.type == Type::kExpiry &&
           !(eras.hides_any() && (IsMark(each) || eras.Hides(each.dot)));
  });
  is_stored ? Put(container, expiry) : NoteDeletion(container, dot);
  NoteResetsKnownTo(container.element_counters, dot);
}

void ItemWriter::MakeElements(Partition partition, const ElementsChange& change, Hlc now) {
  const bool has_times = HasTimedItems(change.type);
  new_elements_.clear();
  if (change.puts.empty()) return;
  Dot dot = records_->vnodes().Mint(partition, change.puts.size());
  for (const ElementsChange::Put& put : change.puts) {
    minted_.push_back(dot);
    const bool is_timed = has_times || (change.type == Type::kList && IsWholePath(put.name));
    new_elements_.push_back({.dot = dot,
                             .hlc = is_timed && put.time == Hlc{} ? now : put.time,
                             .type = change.type,
                             .expire_at = put.expire_at,
                             .order = put.order,
                             .name = put.name,
                             .value = put.value});
    ++dot.number;
  }
}

// Retracts (retraction.h) the hash fields that the change deletes or overwrites. It skips a field
// that has expired or only gets another expiry, since no client has deleted that field's value.
void ItemWriter::RetractFields(StoredRecord& record, const ElementsChange& change) {
  records_->Unpack(record);
  DotList dropped(change.dropped.begin(), change.dropped.end());
  std::ranges::sort(dropped);
  std::set<std::pair<std::string_view, Hlc>> kept;
  for (const Element& each : new_elements_) kept.emplace(each.name, each.hlc);
  for (const Element& field : record.container.elements) {
    if (std::ranges::binary_search(dropped, field.dot) &&
        !IsExpired(field.expire_at, *retracts_at_ms_) && !kept.contains({field.name, field.hlc}))
      Retract(record.container.context, field);
  }
}

// Makes the change in the record's encoded bytes. Returns false if ChangeUnpacked has to make it.
bool ItemWriter::ChangePacked(StoredRecord& record, const ElementsChange& change, bool is_read) {
  if (!records_->EditItems(record, {change.dropped.data(), change.dropped.size()},
                           is_read ? change.found_at : std::nullopt, new_elements_))
    return false;
  // The container of a packed record has no elements, so only its context gets the new dots.
  for (const Element& element : new_elements_) NoteDeletion(record.container, element.dot);
  return true;
}

void ItemWriter::ChangeUnpacked(StoredRecord& record, const ElementsChange& change) {
  records_->Unpack(record);
  Container& container = record.container;
  if (record.state == StoredRecord::State::kDamaged) in_place_.reset();
  Drop(container, change.dropped);
  PutAll(container, new_elements_);
  if (IsPlanted(Mutation::kSharesDots) && !new_elements_.empty()) {
    for (Element& each : container.elements) {
      if (each.dot == new_elements_.back().dot) each.dot = new_elements_.front().dot;
    }
  }
  if (container.has_siblings) NoteSiblings(container);
}

void ItemWriter::ChangeCounters(StoredRecord& record, const ElementsChange& change) {
  Container& container = record.container;
  for (const std::string_view name : change.reset) ResetCount(container, change.type, name);
  for (const ElementsChange::Added& added : change.added) {
    const Dot dot = Mint(record.partition());
    change.type == Type::kHash ? IncrementField(container, added.name, dot, added.integer)
                               : IncrementScore(container, added.name, dot, added.score);
  }
}

void ItemWriter::Split(StoredRecord& record) {
  PageMerger::Split(*pages_, record, /*cuts=*/true);
  touched_.emplace_back();
}

bool ItemWriter::EncodeInPlace(const StoredRecord& record, const ElementsChange& change,
                               std::string& out) {
  if (record.container.paging) {
    if (touched_.empty() || delta_.pages() != touched_.size()) return false;
    delta_.AppendOfPages(out);
    return true;
  }
  if (!in_place_ || !touched_.empty()) return false;
  delta_.AppendOfRecord({record.container, change, new_elements_, *in_place_}, out);
  return true;
}

// ---- pages

void ItemWriter::ChangePages(LargeCollection& large, const ElementsChange& change,
                             const Terms& terms) {
  for (const PageRange range : change.trimmed) Trim(large, range);
  if (const auto place = OnlyPlaceOf(change)) {
    ChangePage(large, large.directory.At(*place).range, change, terms);
  } else {
    for (const auto& [range, part] : ByPage(change, large.directory))
      ChangePage(large, range, part, terms);
  }
  for (const auto& [range, bytes] : shrunk_) JoinIfSmall(large, range, bytes);
  shrunk_.clear();
  if (change.replaces) pages_->SetType(large, change.type);
  pages_->Settle(large);
}

// Each item takes one dot, so the draft's interval of dots can be noted before the items are
// written. Loading a damaged page gives the partition a new actor, whose dots would be outside that
// interval. So all pages that will change are loaded first.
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
  StoredRecord& page = pages_->LoadAtHandToChange(
      large, range, /*leaves_packed=*/IsOfFew(change) && !terms.is_late, terms.is_read);
  const auto counted = CountsOneItem(change)
                           ? pages_->BeforeCounting(large, page, change.type, change.added[0].name)
                           : std::nullopt;
  // If this actor's last write to the page is in a hidden era (eras.h), a new increment must begin
  // a new counter entry. Otherwise it would continue a hidden count.
  if (large.eras.hides_any()) {
    const ActorId self = records_->vnodes().Of(large.partition()).actor;
    page.container.own_contiguous &=
        !large.eras.Hides({self, page.container.context.Highest(self)});
  }
  Change(page, change, terms.now, terms.is_read);
  if (terms.is_late || large.eras.hides_any() || change.has_siblings) NoteSiblings(page.container);
  if (terms.is_late || large.hides_any() || pages_->IsSwept(large.store_key)) in_place_.reset();
  if (page.packed.count + page.container.element_counters.size() > 1 &&
      page.BytesOfItems() > pages_->page_bytes())
    records_->Unpack(page);
  if (change.dropped.size() + change.reset.size() > change.puts.size()) {
    const size_t bytes = page.BytesOfItems();
    if (bytes > 0 && IsSmallPage(bytes, pages_->page_bytes())) shrunk_.emplace_back(range, bytes);
  }
  const std::vector<ItemPlace> cuts = SavePage(large, range, page, counted);
  const bool has_all_pages = delta_.pages() + 1 == touched_.size();
  if (!records_->ownership().alone && in_place_ && has_all_pages &&
      delta_.pages() < DeltaBuilder::kMostPages)
    delta_.AddPage(range, {page.container, change, new_elements_, *in_place_}, cuts);
}

// Joins a page that has lost items with its smaller neighbour, if both are small. So the first page
// of a queue just runs empty. `bytes` are those of its items. A context whose writes are all
// received holds for every place (docs/internals/versions.md: R7).
void ItemWriter::JoinIfSmall(LargeCollection& large, PageRange range, size_t bytes) {
  const PageDirectory& directory = large.directory;
  const PageDirectory::Entry here = directory.At(range.first);
  if (here.range != range || here.items == 0) return;
  const PageDirectory::Entry* other = nullptr;
  for (const PageDirectory::Entry* const each :
       {directory.Before(range), directory.Behind(range)}) {
    if (each != nullptr && each->items > 0 && TypeOfPage(each->range) == TypeOfPage(range) &&
        IsSmallPage(bytes * each->items / here.items, pages_->page_bytes()) &&
        each->bytes <= here.bytes + pages_->page_bytes() &&
        (other == nullptr || each->items < other->items))
      other = each;
  }
  const Partition partition = large.partition();
  if (other == nullptr || !pages_->are_members_exact() || large.hides_any() ||
      pages_->IsSwept(large.store_key) || !records_->ownership().Owns(partition) ||
      !records_->IsComplete(partition))
    return;
  const PageRange both{std::min(range.first, other->range.first),
                       std::max(range.last, other->range.last)};
  const bool is_alone = records_->ownership().alone;
  const ReceivedDots received =
      is_alone ? ReceivedDots() : records_->vnodes().ReceivedWithTurn(partition);
  size_t all_bytes = 0;
  if (!pages_->Join(large, both, [&](const Container& page) {
        all_bytes += StoredBytesOfItems(page);
        return all_bytes <= pages_->page_bytes() &&
               (is_alone || IsAllReceived(page.context, received));
      }))
    return;
  // Each join begins another interval of this actor. Without the gaps they do not add up.
  pages_->LoadToChange(large, both, page_);
  const ActorId self = records_->vnodes().Of(partition).actor;
  const uint64_t highest = page_.container.context.Highest(self);
  if (highest > 0 && (is_alone || received.BaseOf(self) >= highest)) {
    Context all;
    all.AppendInterval({self, 1, highest});
    page_.container.context.Join(all);
    pages_->Save(large, both, page_);
  }
  touched_.push_back(both);
  has_joined_ = true;
}

// Saves the page, and splits it if it is too large. Returns the places at which it was split.
std::vector<ItemPlace> ItemWriter::SavePage(LargeCollection& large, PageRange range,
                                            StoredRecord& page,
                                            const std::optional<PageStore::Counted>& counted) {
  NoteResetsKnownTo(page.container.element_counters, minted_.back());
  // CutsOf only estimates the bytes. A page that is known to be full gets a lower limit, so that it
  // is really split.
  const bool is_full = page.bytes > page.store_key.size() + pages_->page_bytes();
  std::vector<ItemPlace> cuts;
  if (page.packed.empty())
    cuts = pages_->CutsOf(page.container,
                          pages_->page_bytes() - (is_full ? pages_->page_bytes() / 4 : 0));
  if (cuts.empty()) {
    counted ? pages_->SaveCounted(large, range, page, *counted) : pages_->Save(large, range, page);
  } else {
    // A split takes the counters out of `page`, and the delta needs them.
    ElementCounters counters = page.container.element_counters;
    pages_->Save(large, range, page, cuts);
    page.container.element_counters = std::move(counters);
  }
  touched_.push_back(range);
  return cuts;
}

// A few items are removed by writes to their pages. With many items, one write to the root marks
// all received dots as cleared, which removes their items. Then only the strays, items whose dots
// do not count as received here, need writes to their pages (docs/internals/versions.md: R11).
void ItemWriter::RemoveAll(LargeCollection& large) {
  const Partition partition = large.partition();
  if (records_->ownership().alone)
    return pages_->Clear(large, ClearedDots(pages_->DotsAround(large)), /*is_all=*/true);
  const PageDirectory& directory = large.directory;
  const uint64_t with_items =
      large.eras.hides_any() ? directory.pages() : std::min(directory.items(), directory.pages());
  // The removals from pages may arrive one by one, and a string must not be seen in parts.
  const bool has_few = with_items <= 2 * pages_->slice() && large.type != Type::kChunkedString;
  if (!records_->ownership().Owns(partition) || has_few) {
    RemoveIf(large, [](Dot) { return true; });
    return pages_->SetType(large, Type::kString);
  }
  MintInRoot(large);
  ReceivedDots received = records_->vnodes().ReceivedWithTurn(partition);
  if (HasStrays(large, received) && !IsPlanted(Mutation::kClearsOnlyReceived))
    RemoveIf(large, [&received](Dot dot) { return !received.Has(dot); });
  large.SpareDrafts(received);
  pages_->Clear(large, ClearedDots(std::move(received)), /*is_all=*/true);
}

// As RemoveAll, for the items in a range. A trim stays in the root until a later one includes it,
// so their number is limited. If the root cannot take this one, the items go by writes to their
// pages.
void ItemWriter::Trim(LargeCollection& large, PageRange range) {
  constexpr size_t kMostTrims = 8;
  const Partition partition = large.partition();
  const bool is_alone = records_->ownership().alone;
  const auto of_present_dots = [&] {
    ReceivedDots dots =
        is_alone ? pages_->DotsAround(large) : records_->vnodes().ReceivedWithTurn(partition);
    large.SpareDrafts(dots);
    return ClearedDots::OfTrim(range, std::move(dots));
  };
  ClearedDots all = large.cleared;
  all.Join(of_present_dots());
  const bool knows_dots =
      is_alone || (records_->ownership().Owns(partition) &&
                   !HasStrays(large, records_->vnodes().ReceivedWithTurn(partition)));
  if (!knows_dots || all.trims() > kMostTrims) return RemoveIn(large, range);
  MintInRoot(large);
  pages_->BeginClearing(large, of_present_dots());
}

void ItemWriter::RemoveIn(LargeCollection& large, PageRange range) {
  const auto goes = [&](const Element& each) {
    return range.Has(each.place()) && !large.drafts.Covers(each.dot);
  };
  const PageDirectory::Entry* next = large.directory.From(range.first);
  while (next != nullptr && next->range.Overlaps(range)) {
    const PageRange of_page = next->range;
    if (next->items > 0) {
      pages_->LoadToChange(large, of_page, page_);
      EraseElements(page_.container.elements, goes);
      if (page_.container.has_siblings) NoteSiblings(page_.container);
      NoteDeletion(page_.container, Mint(large.partition()));
      SavePage(large, of_page, page_);
    }
    next = large.directory.Behind(of_page);
  }
}

// A removal by cleared dots gets a dot in the root, and that dot is among the cleared ones. No page
// is forgotten before all owners have the cleared dots, so the resets of counters stay until all
// owners have the removal.
void ItemWriter::MintInRoot(LargeCollection& large) {
  page_.store_key = large.store_key;
  records_->LoadToChange(page_);
  NoteDeletion(page_.container, Mint(large.partition()));
  records_->Save(page_, 0);
}

// Whether an item here may have a dot that is not among `received`.
bool ItemWriter::HasStrays(const LargeCollection& large, const ReceivedDots& received) const {
  return !records_->IsComplete(large.partition()) || !IsAllReceived(large.strays, received);
}

void ItemWriter::RemoveSeen(LargeCollection& large, const Context& seen) {
  const bool is_string = large.type == Type::kChunkedString;
  bool has_seen_all = true;
  RemoveIf(large, [&](Dot dot) {
    has_seen_all &= seen.Covers(dot) || large.drafts.Covers(dot);
    return !is_string && seen.Covers(dot);
  });
  if (is_string && has_seen_all) return RemoveAll(large);
  pages_->Settle(large);
}

void ItemWriter::RemoveShown(LargeCollection& large) {
  RemoveIf(large, [&large](Dot dot) { return !large.eras.Hides(dot); });
  pages_->SetType(large, Type::kString);
}

void ItemWriter::RemoveIf(LargeCollection& large, const std::function<bool(Dot)>& is_chosen) {
  const auto goes = [&](Dot dot) { return is_chosen(dot) && !large.drafts.Covers(dot); };
  const auto has_changed = [&](PageRange range) {
    pages_->LoadToChange(large, range, page_);
    if (page_.state != StoredRecord::State::kSound) {
      pages_->Erase(large, range, page_);
      return true;
    }
    if (!DropIf(page_.container, goes)) return false;
    NoteDeletion(page_.container, Mint(large.partition()));
    SavePage(large, range, page_);
    return true;
  };
  if (large.eras.hides_any()) {  // the directory does not count the hidden items
    for (const PageDirectory::Entry* next = large.directory.From(kFirstPlace); next != nullptr;) {
      const PageRange range = next->range;
      has_changed(range);
      next = large.directory.Behind(range);
    }
    return;
  }
  for (uint64_t rank = 0; rank < large.directory.items();) {
    uint64_t within = rank;
    const PageDirectory::Entry entry = large.directory.OfRank(within);
    if (!has_changed(entry.range)) rank += entry.items;
  }
}

void ItemWriter::OnCommit() {
  constexpr size_t kKept = 16'384;
  if (new_elements_.capacity() <= kKept) return;
  std::vector<Element>().swap(new_elements_);
  minted_.clear();
  minted_.shrink_to_fit();
  page_ = {};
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
