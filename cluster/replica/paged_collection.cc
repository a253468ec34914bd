#include "cluster/replica/paged_collection.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "cluster/record/owned_container.h"
#include "cluster/record/small_collection.h"
#include "storage/check.h"

namespace cartwheel::cluster {

struct PagedCollection::OpenPage {
  PageRange range;
  uint64_t stored = 0;  // the number of items that the page had before any change
  bool is_changed = false;
  // `items` shows the packed items, if there are any, and what `decoded` has.
  PackedElements packed;
  std::unique_ptr<Container> decoded;  // nullptr if the page has nothing but packed items
  // In an atomic block, a page that changes gets a copy of its bytes in these two.
  std::string owned_packed;
  std::unique_ptr<OwnedContainer> owned;
  std::optional<SmallCollection> items;
};

PagedCollection::PagedCollection(PageStore& pages, PageWork& work, LargeCollection& large,
                                 bool lasts)
    : pages_(pages),
      work_(work),
      large_(&large),
      stamp_(large.stamp),
      type_(large.type),
      lasts_(lasts),
      size_(large.directory.ItemsOf(large.type)) {
  if (size_ > 0) return;
  pages_.Distrust(large);
  is_damaged_ = true;
  size_ = 1;  // commands expect that an existing key has at least one item
}

PagedCollection::~PagedCollection() = default;

bool PagedCollection::Resume(LargeCollection* large) {
  last_.reset();
  decoded_.clear();
  large_ = large;
  return large != nullptr && large->stamp == stamp_;
}

bool PagedCollection::is_damaged() const {
  const auto is_of_damage = [](const auto& each) { return each.second->items->is_damaged(); };
  return is_damaged_ || (last_ != nullptr && last_->items->is_damaged()) ||
         std::ranges::any_of(decoded_, is_of_damage);
}

std::string_view PagedCollection::Keep(std::string bytes) {
  if (bytes.empty()) return {};
  return kept_.emplace_front(std::move(bytes));
}

ElementsChange PagedCollection::TakeChange() {
  ElementsChange all;
  all.type = type_;
  all.trimmed = trimmed_;
  for (const auto& [last, page] : changed_) all.Join(page->items->change());
  if (changed_.size() == 1) all.found_at = changed_.begin()->second->items->change().found_at;
  return all;
}

std::span<const ItemSiblings> PagedCollection::siblings() {
  siblings_.clear();
  for (const OpenPages* const pages : {&decoded_, &changed_}) {
    for (const auto& [last, page] : *pages) {
      for (const ItemSiblings& item : page->items->siblings()) siblings_.push_back(item);
    }
    // Skip the changed pages, or each command would report the siblings of earlier commands again.
    if (lasts_) break;
  }
  return siblings_;
}

// ---- pages

// Returns the page that holds the place, or an empty page if the place is in a gap. The reference
// may become invalid when the next page is loaded, unless this page has been changed.
PagedCollection::OpenPage& PagedCollection::PageAt(ItemPlace place) {
  for (OpenPages* const pages : {&changed_, &decoded_}) {
    const auto found = pages->lower_bound(place);
    if (found != pages->end() && found->second->range.Has(place)) return *found->second;
  }
  if (last_ != nullptr && last_->range.Has(place)) return *last_;
  return Load(large_->directory.At(place));
}

PagedCollection::OpenPage& PagedCollection::Load(const PageDirectory::Entry& entry) {
  is_damaged_ = is_damaged_ || (last_ != nullptr && last_->items->is_damaged());
  if (last_ == nullptr) last_ = std::make_unique_for_overwrite<OpenPage>();
  OpenPage& page = *last_;
  page.range = entry.range;
  page.stored = entry.items;
  const StoredRecord& record = pages_.LoadAtHand(*large_, entry.range);
  page.packed = record.packed;
  const bool is_packed = !page.packed.empty();
  // A copy costs less than to decode the page again for its change.
  if (!is_packed || !record.container.element_counters.empty())
    page.decoded = std::make_unique<Container>(record.container);
  const SmallCollection::Options options{.counts = !pages_.records().ownership().alone};
  is_packed ? page.items.emplace(record.packed, page.decoded.get(), options)
            : page.items.emplace(page.decoded.get(), type_, options);
  if (record.state == StoredRecord::State::kDamaged) {
    is_damaged_ = true;
  } else if (page.items->size() != entry.items) {
    is_damaged_ = true;
    pages_.Distrust(*large_);
  }
  if (page.decoded != nullptr) decoded_[entry.range.last] = std::move(last_);
  return page;
}

// Returns the page that holds the item with this rank, counted in the order of the pages, and
// changes `rank` to the item's index within that page. Returns nullptr if damage was found, or if
// there is no such rank.
PagedCollection::OpenPage* PagedCollection::PageOfRank(uint64_t& rank) {
  if (is_damaged_ || rank >= size_) return nullptr;
  const PageDirectory& directory = large_->directory;
  rank += directory.FirstRankOf(type_);
  for (const auto& [last, page] : changed_) {
    const uint64_t before = directory.ItemsBefore(page->range.first);
    if (rank < before) break;
    if (rank < before + page->items->size()) {
      rank -= before;
      return page.get();
    }
    rank += page->stored - page->items->size();
  }
  OpenPage& page = PageAt(directory.OfRank(rank).range.last);
  return is_damaged_ ? nullptr : &page;
}

uint64_t PagedCollection::ItemsBefore(const OpenPage& page) const {
  uint64_t items =
      large_->directory.ItemsBefore(page.range.first) - large_->directory.FirstRankOf(type_);
  for (const auto& [last, each] : changed_) {
    if (last < page.range.first) items += each->items->size() - each->stored;
  }
  return items;
}

// Calls `look` with the page's items. The page stays valid even if `look` loads other pages.
template <typename Look>
void PagedCollection::Visit(OpenPage& page, const Look& look) {
  std::unique_ptr<OpenPage> visited = last_.get() == &page ? std::move(last_) : nullptr;
  look(*page.items);
  if (visited != nullptr) last_ = std::move(visited);
}

template <typename Edit>
void PagedCollection::ChangePage(OpenPage& page, const Edit& edit) {
  if (is_damaged_) return;
  if (!std::exchange(page.is_changed, true)) {
    changed_[page.range.last] = last_.get() == &page
                                    ? std::move(last_)
                                    : std::move(decoded_.extract(page.range.last).mapped());
    if (lasts_) OwnBytes(page);
  }
  size_ -= page.items->size();
  edit(*page.items);
  size_ += page.items->size();
  is_damaged_ = page.items->is_damaged();
}

// Makes the items independent of the store, which may go on while an atomic block is paused.
void PagedCollection::OwnBytes(OpenPage& page) {
  const SmallCollection::Options options{.counts = !pages_.records().ownership().alone};
  if (page.packed.empty()) {
    page.owned = std::make_unique<OwnedContainer>(*page.decoded);
    page.items.emplace(&page.owned->get(), type_, options);
  } else {
    page.packed.bytes = page.owned_packed = page.packed.bytes;
    page.items.emplace(page.packed, page.decoded.get(), options);
  }
}

// ---- by name

// Calls `edit` on the page that holds the item `name`. A member of a sorted set is first taken out
// of `order_`, so `edit` has to insert the member again if it stays in the set.
template <typename Edit>
void PagedCollection::ChangeItem(std::string_view name, const Edit& edit) {
  may_change_pending_ |= PartOfStreamItem(name) == StreamPart::kPending;
  ChangePage(PageAt(ItemPlaceOf(type_, name)), [&](SmallCollection& items) {
    const std::string_view lasting = Lasting(name);
    if (type_ == Type::kSortedSet) {
      if (const auto before = items.Find(lasting)) order_.Erase({OrderOf(before->score), lasting});
    }
    edit(items, lasting);
  });
}

std::optional<Item> PagedCollection::Find(std::string_view name) {
  return PageAt(ItemPlaceOf(type_, name)).items->Find(name);
}

void PagedCollection::ForEachHidden(std::string_view name, const Each& each) {
  Visit(PageAt(ItemPlaceOf(type_, name)),
        [&](SmallCollection& items) { items.ForEachHidden(name, each); });
}

std::optional<uint64_t> PagedCollection::RankOf(std::string_view name) {
  OpenPage& page = PageAt(ItemPlaceOf(type_, name));
  const auto item = page.items->Find(name);
  if (!item) return std::nullopt;
  if (type_ != Type::kSortedSet) return ItemsBefore(page) + *page.items->RankOf(name);
  return HasOrder() ? order_.CountBefore(large_->order, {OrderOf(item->score), name}) : 0;
}

void PagedCollection::Put(const Item& item) {
  ChangeItem(item.name, [&](SmallCollection& items, std::string_view name) {
    items.Put({.name = name,
               .value = Lasting(item.value),
               .score = item.score,
               .expire_at = item.expire_at});
    if (type_ == Type::kSortedSet) order_.Insert({OrderOf(item.score), name});
  });
}

void PagedCollection::PutOwned(std::string_view name, std::string value) {
  storage::Check(IsSortedByName(type_), "no index follows the item");
  ChangePage(PageAt(ItemPlaceOf(type_, name)),
             [&](SmallCollection& items) { items.PutOwned(name, std::move(value), lasts_); });
}

bool PagedCollection::Remove(std::string_view name) {
  if (!Find(name)) return false;
  ChangeItem(name, [](SmallCollection& items, std::string_view kept) { items.Remove(kept); });
  return true;
}

void PagedCollection::AddInteger(std::string_view name, int64_t delta) {
  ChangeItem(name, [delta](SmallCollection& items, std::string_view kept) {
    items.AddInteger(kept, delta);
  });
}

void PagedCollection::AddScore(std::string_view name, double delta) {
  ChangeItem(name, [&](SmallCollection& items, std::string_view kept) {
    order_.Insert({OrderOf(items.Find(kept).value_or(Item{}).score + delta), kept});
    items.AddScore(kept, delta);
  });
}

void PagedCollection::Expire(std::string_view name, ExpireAt expire_at) {
  ChangeItem(name, [expire_at](SmallCollection& items, std::string_view kept) {
    items.Expire(kept, expire_at);
  });
}

// A cursor holds the leading bits of an item's place, as in a small collection, and names no page.
// So a scan can continue at another replica, and after a page split (P38).
ScanPlace PagedCollection::Scan(ScanPlace from, size_t count, const Each& each) {
  constexpr int kLeftOut = kPlaceBitsOfItem - kScanBitsOfItem;
  if (from > ScanPlace{1} << kScanBitsOfItem) return 0;
  const uint64_t first = QuarterOf(type_).first.coarse;
  std::vector<std::pair<ScanPlace, Item>> found;
  ScanPlace until = from;  // all items before this cursor are in `found`
  uint64_t rank =
      ItemsBefore(PageAt(ItemPlace(first + ((std::max<ScanPlace>(from, 1) - 1) << kLeftOut))));
  while (rank < size_ && (found.size() < count || until <= std::max<ScanPlace>(from, 1))) {
    uint64_t within = rank;
    OpenPage* const page = PageOfRank(within);
    if (page == nullptr) return 0;
    page->items->ForEach([&](const Item& item) {
      const ScanPlace place = ScanPlaceOfItem(item.name);
      if (place >= from) found.emplace_back(place, item);
    });
    rank += page->items->size();
    until = ((page->range.last.next().coarse - first) >> kLeftOut) + 1;
  }
  for (const auto& [place, item] : found) {
    if (place < until || rank >= size_) each(item);
  }
  return rank < size_ ? until : 0;
}

// ---- by rank

bool PagedCollection::HasOrder() {
  is_damaged_ = is_damaged_ || !work_.Finish(*large_, Needs::kOrder);
  if (!is_damaged_ && large_->order.size() != large_->directory.ItemsOf(type_)) {
    is_damaged_ = true;
    pages_.Distrust(*large_);
  }
  return !is_damaged_;
}

// Reads whole pages of chunks without opening them, since most have a single item. Stops at a page
// that needs more care. Returns how many items it has read.
uint64_t PagedCollection::WalkPacked(uint64_t first, uint64_t count, const Each& each) {
  if (!IsChunked(type_) || count < 4 || !changed_.empty() || is_damaged_ || first >= size_)
    return 0;
  const PageDirectory& directory = large_->directory;
  StoredRecord page;
  uint64_t read = 0;
  while (read < count && first + read < size_) {
    uint64_t within = first + read;
    const PageDirectory::Entry& entry = directory.OfRank(within);
    if (within != 0 || entry.items > count - read) break;
    pages_.LoadShown(*large_, entry.range, page);
    if (page.packed.count != entry.items) break;
    PackedWalk walk(page.packed);
    while (walk.Next()) each(walk.ReadNamed());
    is_damaged_ = is_damaged_ || walk.is_damaged();
    read += page.packed.count;
  }
  return read;
}

void PagedCollection::WalkPages(uint64_t first, uint64_t count, const Each& each) {
  while (count > 0) {
    const uint64_t read = WalkPacked(first, count, each);
    first += read;
    count -= read;
    if (count == 0) return;
    uint64_t within = first;
    OpenPage* const page = PageOfRank(within);
    if (page == nullptr) return;
    const uint64_t here = std::min(count, page->items->size() - within);
    Visit(*page, [&](SmallCollection& items) { items.Range(within, here, each); });
    first += here;
    count -= here;
  }
}

void PagedCollection::Range(uint64_t first, uint64_t count, const Each& each) {
  if (type_ != Type::kSortedSet) return WalkPages(first, count, each);
  if (!HasOrder()) return;
  order_.Range(large_->order, first, count, [&each](const Scored& member) {
    each({.name = member.name, .score = ScoreOf(member.order)});
  });
}

void PagedCollection::RangeBack(uint64_t first, uint64_t count, const Each& each) {
  constexpr uint64_t kAtOnce = 512;
  if (first >= size_) return;
  if (count == 1) return each(At(first));
  std::vector<Item> items;
  for (uint64_t end = first + 1, left = std::min(count, end); left > 0;) {
    const uint64_t here = std::min(left, kAtOnce);
    end -= here;
    left -= here;
    items.clear();
    Range(end, here, [&items](const Item& item) { items.push_back(item); });
    for (const Item& item : std::views::reverse(items)) each(item);
  }
}

Item PagedCollection::At(uint64_t rank) {
  Item found;
  if (type_ == Type::kSortedSet) {
    Range(rank, 1, [&found](const Item& item) { found = item; });
  } else if (OpenPage* const page = PageOfRank(rank)) {
    found = page->items->At(rank);
  }
  return found;
}

// Erases from the last item backwards, as EraseEach does. Then each rank that is looked up lies
// before the pages that were already changed, so PageOfRank need not step through those pages.
void PagedCollection::Erase(uint64_t first, uint64_t count) {
  if (type_ == Type::kSortedSet) {
    std::vector<std::string_view> names;
    Range(first, count, [&](const Item& item) { names.push_back(Keep(std::string(item.name))); });
    for (const std::string_view name : names) Remove(name);
    return;
  }
  if (count > 2 * pages_.slice()) count -= TrimPages(first, count);
  while (count > 0) {
    uint64_t within = first + count - 1;
    OpenPage* const page = PageOfRank(within);
    if (page == nullptr) return;
    const uint64_t here = std::min(count, within + 1);
    may_change_pending_ |= page->range.Overlaps(PlacesOfPending());
    ChangePage(*page, [&](SmallCollection& items) { items.Erase(within + 1 - here, here); });
    count -= here;
  }
}

// If the items fill many pages at an end of a list or stream, this removes all pages between the
// first and the last item's without a look at them. Returns how many items those pages had.
uint64_t PagedCollection::TrimPages(uint64_t first, uint64_t count) {
  const auto range_of_rank = [this](uint64_t rank) {
    const OpenPage* const page = PageOfRank(rank);
    return page == nullptr ? PageRange{} : page->range;
  };
  const ItemPlace before = range_of_rank(first).last;
  const ItemPlace behind = range_of_rank(first + count - 1).first;
  if (is_damaged_ || large_->hides_any() || before >= behind || before.next() == behind) return 0;
  const PageRange between{before.next(), behind.previous()};
  const PageDirectory& directory = large_->directory;
  const PageDirectory::Entry* next = directory.From(between.first);
  for (size_t pages = 0; next != nullptr && pages < 2 * pages_.slice(); ++pages)
    next = directory.Behind(next->range);
  const auto changed = changed_.lower_bound(between.first);
  if (next == nullptr || !between.Includes(next->range) ||
      (changed != changed_.end() && changed->second->range.Overlaps(between)))
    return 0;
  const auto trimmed = RangeOfTrim(first, count, between);
  if (!trimmed) return 0;
  trimmed_.push_back(*trimmed);
  // One empty page stands for all of those pages.
  OpenPage& page = *(changed_[between.last] = std::make_unique<OpenPage>());
  page.range = between;
  page.stored = directory.ItemsBefore(between.last.next()) - directory.ItemsBefore(between.first);
  page.is_changed = true;
  page.items.emplace(nullptr, type_, SmallCollection::Options{});
  size_ -= page.stored;
  return page.stored;
}

// Returns `pages` with all places up to the end of the list or the entries at which the items lie,
// or nullopt if they lie at none. The next trim at that end then includes this one.
std::optional<PageRange> PagedCollection::RangeOfTrim(uint64_t first, uint64_t count,
                                                      PageRange pages) {
  // The trims of 0.4 begin behind the places of documents.
  if (type_ == Type::kList && first == 0) return PageRange{kFirstFilterPlace, pages.last};
  if (type_ == Type::kList && first + count == size_)
    return PageRange{pages.first, QuarterOf(type_).last};
  const std::string entries = FirstNameOf(StreamPart::kEntry);
  if (type_ == Type::kStream && first == CountBefore(entries, /*with_equal=*/false))
    return PageRange{PlaceOfStreamItem(entries), pages.last};
  return std::nullopt;
}

void PagedCollection::EraseEach(std::span<const uint64_t> ranks) {
  for (const uint64_t rank : std::views::reverse(ranks)) Erase(rank, 1);
}

uint64_t PagedCollection::CountBelow(double score, bool with_equal) {
  return HasOrder() ? order_.CountBefore(large_->order, {OrderOf(score) + (with_equal ? 1 : 0)})
                    : 0;
}

uint64_t PagedCollection::CountBefore(std::string_view member, bool with_equal) {
  if (type_ != Type::kSortedSet) {
    OpenPage& page = PageAt(ItemPlaceOf(type_, member));
    return ItemsBefore(page) + page.items->CountBefore(member, with_equal);
  }
  const std::string bound = std::string(member).append(with_equal ? 1 : 0, '\0');
  return HasOrder() ? order_.CountBefore(large_->order, {OrderOf(At(0).score), bound}) : 0;
}

// ---- a stream

const PendingIndex* PagedCollection::IndexOfPending() {
  const bool is_ready = large_->Uses(Needs::kPending) && work_.Begin(*large_, Needs::kPending) &&
                        large_->pending_survey.state == Survey::State::kDone;
  return is_ready && !may_change_pending_ ? &large_->pending : nullptr;
}

// ---- a list

void PagedCollection::Insert(uint64_t rank, std::span<const std::string_view> values) {
  const auto element_at = [this](uint64_t at) {
    OpenPage* const page = PageOfRank(at);
    return page == nullptr ? Element{} : page->items->OfRank(at);
  };
  const Element before = rank == 0 ? Element{} : element_at(rank - 1);
  const Element behind = element_at(rank);
  if (is_damaged()) return;
  PositionsBetween positions(rank == 0 ? nullptr : &before, rank == size_ ? nullptr : &behind,
                             values.size());
  for (const std::string_view value : values) {
    PositionsBetween::Position position = positions.Next();
    OpenPage& page = PageAt(ItemPlaceOf(type_, {}, position.order));
    ChangePage(
        page, [&](SmallCollection& items) { items.InsertAt(std::move(position), Lasting(value)); });
  }
}

void PagedCollection::Replace(uint64_t rank, std::string_view value) {
  OpenPage* const page = PageOfRank(rank);
  if (page == nullptr) return;
  ChangePage(*page, [&](SmallCollection& items) { items.Replace(rank, Lasting(value)); });
}

}  // namespace cartwheel::cluster
