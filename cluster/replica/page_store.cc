#include "cluster/replica/page_store.h"

#include "cluster/record/new_formats.h"
#include "cluster/record/owned_container.h"
#include "cluster/record/pages.h"
#include "cluster/replica/key_walk.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

constexpr std::string_view kSweepsKey = "sweep";
constexpr std::string_view kDraftsKey = "draft";

std::string DraftKey(std::string_view store_key) {
  return std::string(kDraftsKey).append(store_key);
}

std::string SweepKey(std::string_view store_key) {
  return std::string(kSweepsKey).append(store_key);
}

std::string BehindPrefix(std::string prefix) {
  ++prefix.back();
  return prefix;
}

// Returns the ItemOrder of an item as clients see it, or nullopt if the item is not visible. For a
// member of a sorted set, that is its score including its increments. The page must have no
// siblings.
std::optional<ItemOrder> ShownOrderOf(const StoredRecord& page, Type type, std::string_view name) {
  std::optional<ItemOrder> order;
  if (PackedWalk walk(page.packed); page.packed.type() == type && walk.SeekName(name))
    order = walk.order();
  for (const Element& each : page.container.elements) {
    if (each.name == name && each.type == type) order = each.order;
  }
  const ElementCounter* const counted = FindCounter(page.container.element_counters, type, name);
  if (counted == nullptr || !counted->counter.IsLive()) return order;
  if (type != Type::kSortedSet) return order.value_or(0);
  return OrderOf(counted->counter.SumOfScores(order ? ScoreOf(*order) : 0));
}

bool HasItemsOf(Type type, const StoredRecord& page) {
  if (!page.packed.empty()) return page.packed.type() == type;
  return std::ranges::binary_search(page.container.elements, type, {}, &Element::type);
}

}  // namespace

// The key kDirectoriesKey, without a suffix, is written with the first root and is never deleted.
// So a node that starts can tell from this one key whether the store may have pages.
PageStore::PageStore(RecordStore& records, Hints& hints, uint64_t run)
    : records_(records), hints_(hints), run_(run) {
  has_any_ = records_.engine().Get(storage::Keyspace::kMeta, kDirectoriesKey).has_value();
  if (!IsPlanted(Mutation::kForgetsSweeps)) LoadMarks();
}

void PageStore::StartAnew(std::span<const std::string> roots) {
  has_any_ = has_any_ || !roots.empty();
  if (!has_any_) return;
  const std::string prefix(kDirectoriesKey);
  records_.engine().DeleteRange(storage::Keyspace::kMeta, prefix + '\0', BehindPrefix(prefix));
  records_.engine().Put(storage::Keyspace::kMeta, prefix, {});
  for (const std::string& store_key : roots) {
    root_.store_key = store_key;
    records_.Load(root_);
    if (!root_.container.paging->cleared.empty()) BeginSweep(store_key);
    if (records_.ownership().alone && HasDrafts(root_.container)) drafted_.insert(store_key);
  }
}

std::vector<ItemPlace> PageStore::CutsOf(const Container& page, size_t page_bytes) const {
  std::vector<ItemPlace> cuts = cluster::CutsOf(page, page_bytes);
  if (!are_members_exact()) std::erase_if(cuts, IsNewBorder);
  return cuts;
}

bool PageStore::NeedsPages(const StoredRecord& record) const {
  const Container& container = record.container;
  const bool is_packed = !record.packed.empty();
  const size_t bytes = record.BytesOfItems();
  const size_t items = (is_packed ? record.packed.count : container.elements.size()) +
                       container.element_counters.size();
  const auto chunk =
      std::ranges::lower_bound(container.elements, Type::kChunkedFilter, {}, &Element::type);
  if (chunk != container.elements.end() && IsChunked(chunk->type)) return true;
  if (bytes <= (items > page_bytes_ / 8 ? 4 : 16) * page_bytes_) return false;
  constexpr size_t kMostOrdered = 128 << 10;  // limited, since each change copies the record
  constexpr size_t kBesideField = 16;
  const Type type = is_packed                    ? record.packed.type()
                    : container.elements.empty() ? Type::kString
                                                 : container.elements.front().type;
  return type != Type::kHash || items > ordered_fields_ || bytes > kMostOrdered ||
         bytes / items / 2 > ordered_bytes_ + kBesideField;
}

// ---- collections

LargeCollection& PageStore::Open(const StoredRecord& root, bool is_new) {
  if (LargeCollection* const open = open_.Find(root.store_key)) {
    open->type = root.container.paging->type;
    return *open;
  }
  has_any_ = true;
  LargeCollection& large = open_.Add(root.store_key);
  large.stamp = ++stamp_;
  large.type = root.container.paging->type;
  large.cleared = DecodeCleared(root.container.paging->cleared);
  large.drafts = DecodeDrafts(root.container.paging->cleared);
  large.eras = Eras(root.container);
  large.strays = root.container.paging->strays;
  const bool is_stored = large.directory.Load(records_.engine(), large.store_key, large.stamp);
  if (is_new) {
    records_.engine().Put(storage::Keyspace::kMeta, kDirectoriesKey, {});
  } else if (!is_stored && (!Rebuild(large).empty() || large.directory.type() != large.type)) {
    Distrust(large);  // the caller may be a read, which must not write, so Stage does the repair
  }
  return large;
}

LargeCollection* PageStore::Find(std::string_view store_key) {
  if (LargeCollection* const open = open_.Find(store_key)) return open;
  const auto stored = records_.engine().Get(storage::Keyspace::kData, store_key);
  if (!stored || !PeekIsRoot(*stored)) return nullptr;
  root_.store_key = store_key;
  records_.Load(root_);
  return root_.container.paging ? &Open(root_) : nullptr;
}

LargeCollection* PageStore::Find(const KeyRef& ref) {
  if (!has_any_) return nullptr;
  key_ = records_.store_keys().Of(ref);
  return Find(key_);
}

void PageStore::Adopt(StoredRecord& damaged) {
  if (!has_any_) return;
  PageDirectory stored;
  const LargeCollection* const open = open_.Find(damaged.store_key);
  if (open == nullptr && !stored.Load(records_.engine(), damaged.store_key, 1)) return;
  damaged.container.paging.emplace().type = (open == nullptr ? stored : open->directory).type();
}

void PageStore::LoadRoot(const LargeCollection& large) {
  root_.store_key = large.store_key;
  records_.LoadToChange(root_);
  // If the root was lost or damaged, make it a root again.
  if (!root_.container.paging) root_.container.paging.emplace().type = large.type;
}

void PageStore::SetType(LargeCollection& large, Type type) {
  if (std::exchange(large.type, type) == type) return;
  LoadRoot(large);
  root_.container.paging->type = type;
  records_.Save(root_, 0);
}

void PageStore::Settle(LargeCollection& large, const Context& strays) {
  if (!large.strays.Includes(strays)) {
    large.strays.Join(strays);
    LoadRoot(large);
    root_.container.paging->strays = large.strays;
    records_.Save(root_, 0);
  }
  if (IsSwept(large.store_key)) return;
  SetType(large, large.directory.type());
  if (large.directory.pages() > 0 || !records_.ownership().alone) return;
  LoadRoot(large);
  root_.container.paging.reset();
  root_.container.elements.clear();
  root_.container.IsDeleted() ? records_.Erase(root_) : void(records_.Save(root_, 0));
  Drop(large);
}

LargeCollection* PageStore::FollowRoot(const StoredRecord& record) {
  const OptionalPaging& paging = record.container.paging;
  if (!paging) {
    if (LargeCollection* const large = open_.Find(record.store_key)) Drop(*large);
    return nullptr;
  }
  LargeCollection& large = Open(record);
  ClearedDots cleared = DecodeCleared(paging->cleared);
  if (large.cleared != cleared) DropSurveys(large);
  large.cleared = std::move(cleared);
  large.drafts = DecodeDrafts(paging->cleared);
  large.strays = paging->strays;
  NoteChange(large);
  FollowEras(large, record.container);
  return &large;
}

void PageStore::FollowEras(LargeCollection& large, const Container& root) {
  Eras eras(root);
  if (eras == large.eras) return;
  large.eras = std::move(eras);
  DropSurveys(large);
  NoteChange(large);
  BeginSweep(large.store_key);
}

void PageStore::Drop(LargeCollection& large) {
  large.directory.Erase(records_.engine(), large.store_key);
  open_.Close(large);
}

void PageStore::EraseRecord(StoredRecord& record) {
  if (record.is_page()) {
    LargeCollection* const large = Find({record.database(), record.key()});
    if (large == nullptr || record.state == StoredRecord::State::kAbsent)
      return records_.Erase(record);
    Erase(*large, *DecodeStoreKey(record.store_key)->page, record);
    Settle(*large);
    if (large->directory.pages() > 0 || records_.ownership().Owns(large->partition())) return;
    LoadRoot(*large);
    if (root_.container.context.empty() && !hints_.IsOwed(root_.store_key)) EraseRecord(root_);
  } else if (!record.container.paging) {
    records_.Erase(record);
  } else if (LargeCollection& large = Open(record); large.directory.pages() == 0) {
    records_.Erase(record);
    Drop(large);
  } else {
    OptionalPaging paging = std::move(record.container.paging);
    record.container.clear();
    record.container.paging = std::move(paging);
    records_.Save(record, 0);
    FollowEras(large, record.container);
  }
}

// The sweeps of the database need not be dropped here: each ends when it finds its root gone.
void PageStore::ForgetDatabase(std::optional<Database> database) {
  if (!has_any_) return;
  const std::string prefix(kDirectoriesKey);
  const std::string begin = prefix + static_cast<char>(database.value_or(0));
  records_.engine().DeleteRange(storage::Keyspace::kMeta, begin,
                                BehindPrefix(database ? begin : prefix));
  open_.ForEach([&](LargeCollection& large) {
    if (!database || large.ref().database == database) open_.Close(large);
  });
}

// ---- pages

void PageStore::Load(const LargeCollection& large, PageRange range, StoredRecord& page) {
  EncodePageKey(large.store_key, range, page.store_key);
  records_.LoadPacked(page);
  if (page.state != StoredRecord::State::kAbsent) return;
  const PageDirectory::Entry listed = large.directory.At(range.first);
  if (listed.stamp != 0 && listed.range == range)
    records_.NoteLoss(large.partition(), page.store_key);
}

void PageStore::LoadShown(const LargeCollection& large, PageRange range, StoredRecord& page) {
  Load(large, range, page);
  Hide(large, page);
}

void PageStore::LoadToChange(const LargeCollection& large, PageRange range, StoredRecord& page,
                             bool leaves_packed) {
  Load(large, range, page);
  PrepareToChange(large, range, page, leaves_packed);
}

const StoredRecord& PageStore::LoadAtHand(const LargeCollection& large, PageRange range) {
  LoadShown(large, range, at_hand_);
  read_.reset();
  if (at_hand_.state == StoredRecord::State::kSound && !large.hides_any())
    read_.emplace(large.stamp, range);
  return at_hand_;
}

StoredRecord& PageStore::LoadAtHandToChange(const LargeCollection& large, PageRange range,
                                            bool leaves_packed, bool is_read) {
  const bool is_loaded = std::exchange(read_, std::nullopt) == std::pair(large.stamp, range);
  if (!is_loaded || !is_read) Load(large, range, at_hand_);
  PrepareToChange(large, range, at_hand_, leaves_packed);
  return at_hand_;
}

void PageStore::PrepareToChange(const LargeCollection& large, PageRange range, StoredRecord& page,
                                bool leaves_packed) {
  const bool is_swept = IsSwept(large.store_key);
  const bool has_digest = large.digest_survey.state != Survey::State::kUnwanted;
  if (!leaves_packed || is_swept || has_digest || large.hides_any()) records_.Unpack(page);
  const bool may_know_live = !page.packed.empty() && !records_.ownership().alone;
  records_.PrepareToChange(page, may_know_live ? large.directory.At(range.first).live : 0);
  if (is_swept) DropCleared(page.container, large.cleared);
}

void PageStore::Save(LargeCollection& large, PageRange range, StoredRecord& page,
                     std::span<const ItemPlace> cuts) {
  const bool is_empty = page.packed.empty() && page.container.IsDeleted();
  if (is_empty && records_.ownership().alone) return Erase(large, range, page);
  std::vector<ItemPlace> with_ends;
  for (const ItemPlace end :
       {kFirstJsonPlace, kFirstFilterPlace, kFirstStringPlace, kBehindAnchor, kFirstListPlace}) {
    if (range.first >= end || range.last < end || !HasItemsOf(TypeAt(end.previous()), page))
      continue;
    records_.Unpack(page);
    std::vector<ItemPlace> all;
    std::ranges::set_union(cuts, std::span(&end, 1), std::back_inserter(all));
    cuts = with_ends = std::move(all);
  }
  Follow(large, range, page);
  if (cuts.empty()) return Store(large, range, page, CountShown(large, range, page));
  const OwnedContainer whole(std::move(page.container));
  page.container = Container();
  page.container.context = whole.get().context;
  records_.Erase(page);
  large.directory.Remove(range);
  for (Page& part : Cut(whole.get(), range, cuts)) {
    if (part.container.IsDeleted() && records_.ownership().alone) continue;
    other_ = {};
    EncodePageKey(large.store_key, part.range, other_.store_key);
    other_.container = std::move(part.container);
    Store(large, part.range, other_, CountShown(large, part.range, other_));
    hints_.PassOn(page.store_key, other_.store_key);
  }
}

std::optional<PageStore::Counted> PageStore::BeforeCounting(const LargeCollection& large,
                                                            const StoredRecord& page, Type type,
                                                            std::string_view name) {
  if (page.state != StoredRecord::State::kSound || page.container.has_siblings ||
      large.hides_any() || IsSwept(large.store_key) ||
      large.digest_survey.state != Survey::State::kUnwanted)
    return std::nullopt;
  return Counted{type, name, ShownOrderOf(page, type, name)};
}

void PageStore::SaveCounted(LargeCollection& large, PageRange range, StoredRecord& page,
                            const Counted& counted) {
  const auto after = ShownOrderOf(page, counted.type, counted.name);
  if (large.order_survey.Follows(range) && counted.type == Type::kSortedSet) {
    if (counted.before) large.order.Erase({*counted.before, counted.name});
    if (after) large.order.Insert({*after, counted.name});
  }
  const uint32_t items = large.directory.At(range.first).items;
  Store(large, range, page, items + (after ? 1 : 0) - (counted.before ? 1 : 0));
}

void PageStore::Store(LargeCollection& large, PageRange range, StoredRecord& page, uint32_t items) {
  if (!range.is_coarse() && HasNewBorder(range)) records_.NoteNewFormat();
  const auto bytes = static_cast<uint32_t>(records_.Save(page, 0));
  NoteChange(large);
  const uint64_t live = page.packed.empty() || records_.ownership().alone ? 0 : page.live;
  large.directory.Set(
      {.range = range, .items = items, .bytes = bytes, .stamp = large.stamp, .live = live});
}

void PageStore::Erase(LargeCollection& large, PageRange range, StoredRecord& page) {
  page.packed.clear();
  page.container.clear();
  Follow(large, range, page);
  records_.Erase(page);
  large.directory.Remove(range);
  NoteChange(large);
}

bool PageStore::Join(LargeCollection& large, PageRange range,
                     const std::function<bool(const Container&)>& may_join) {
  std::vector<PageRange> parts;
  Container all;
  StoredRecord page;
  for (const PageDirectory::Entry* next = large.directory.From(range.first);
       next != nullptr && next->range.Overlaps(range); next = large.directory.Behind(next->range)) {
    Load(large, parts.emplace_back(next->range), page);
    records_.Unpack(page);
    if (page.state != StoredRecord::State::kSound || !range.Includes(next->range) ||
        !may_join(page.container))
      return false;
    JoinPages(all, page.container);
  }
  const OwnedContainer joined(std::move(all));
  std::string joined_key;
  EncodePageKey(large.store_key, range, joined_key);
  for (const PageRange part : parts) {
    LoadToChange(large, part, page);
    Erase(large, part, page);
    hints_.PassOn(page.store_key, joined_key);
  }
  LoadToChange(large, range, page);
  page.container = joined.get();
  Save(large, range, page);
  return true;
}

void PageStore::NoteChange(LargeCollection& large) {
  large.stamp = ++stamp_;
  open_.NoteChange(large);
}

// Updates the indexes and the digest for a changed page. Call it before the page is stored.
void PageStore::Follow(LargeCollection& large, PageRange range, const StoredRecord& page) {
  if (page.state != StoredRecord::State::kSound && large.directory.At(range.first).stamp != 0)
    return DropSurveys(large);  // the page's earlier items are unknown: it is damaged or lost
  // Before the first page is stored, the empty order index is complete. From then on it is updated
  // with each change, so no command has to wait until it is built.
  if (large.directory.pages() == 0 && large.order_survey.state == Survey::State::kUnwanted)
    large.order_survey.state = Survey::State::kDone;
  const bool has_order =
      large.order_survey.Follows(range) && TypeAt(range.first) == Type::kSortedSet;
  const bool has_pending = large.pending_survey.Follows(range) && range.Overlaps(PlacesOfPending());
  const bool has_digest = large.digest_survey.Follows(range);
  if (!has_order && !has_pending && !has_digest) return;
  LoadShown(large, range, other_);
  std::optional<StoredRecord> without_hidden;
  if (large.hides_any()) Hide(large, without_hidden.emplace(page));
  const StoredRecord& shown = without_hidden ? *without_hidden : page;
  if (has_order) Reindex(other_, shown, large.order);
  if (has_pending) Reindex(other_, shown, large.pending);
  if (!has_digest) return;
  records_.Unpack(other_);
  large.digest ^= DigestOfLive(other_.container) ^ DigestOfLive(shown.container);
}

void PageStore::DropSurveys(LargeCollection& large) {
  open_.DropIndexes(large);
  large.digest_survey = {};
  large.digest = 0;
}

Container PageStore::WithRoot(const KeyRef& ref, Page page) {
  EncodeStoreKey(ref, root_.store_key);
  records_.Load(root_);
  const Container& root = root_.container;
  Container both = root.paging && root.versions.empty() ? root : Container();
  both.paging.emplace().pages.push_back(std::move(page));
  if (root.paging) both.paging->cleared = root.paging->cleared;
  return both;
}

// ---- rebuilding a lost directory

// Rebuilds the directory by walking over all pages in the key's slot. After damage to the log, the
// store may hold both a page and some of the smaller pages into which it was split. Such a larger
// page is left out of the directory, and its range is returned.
std::vector<PageRange> PageStore::Rebuild(LargeCollection& large) {
  const KeyRef ref = large.ref();
  const std::string first = StoreKeyPrefix(SlotIn(large.store_key), PagesOf(ref.database), 0);
  std::vector<PageDirectory::Entry> found;
  NoteChange(large);
  other_.packed.clear();
  KeyWalk walk(records_, large.partition());
  for (walk.Seek(first); walk.AtKey() && walk.store_key().starts_with(first.substr(0, 3));
       walk.Next()) {
    if (walk.parts().key != ref.key) continue;
    const PageRange range = *walk.parts().page;
    const uint32_t items = walk.Read(other_.container) ? CountShown(large, range, other_) : 1;
    found.push_back({range, items, static_cast<uint32_t>(walk.bytes()), large.stamp});
  }
  // A page comes before all that include it.
  std::ranges::sort(found, [](const auto& a, const auto& b) {
    return std::pair(a.range.last, b.range.first) < std::pair(b.range.last, a.range.first);
  });
  DropSurveys(large);
  large.directory.Clear();
  std::vector<PageRange> overlapped;
  for (const PageDirectory::Entry& entry : found) {
    const PageDirectory::Entry* const next = large.directory.From(entry.range.first);
    const bool fits = next == nullptr || next->range.first > entry.range.last;
    fits ? large.directory.Set(entry) : overlapped.push_back(entry.range);
  }
  return overlapped;
}

void PageStore::FillGaps(LargeCollection& large, PageRange overlapped) {
  StoredRecord page;
  LoadToChange(large, overlapped, page);
  const OwnedContainer whole(page.container);
  records_.Erase(page);
  for (PageRange rest = overlapped;;) {
    const PageDirectory::Entry here = large.directory.At(rest.first);
    const PageRange part{rest.first, std::min(here.range.last, rest.last)};
    if (here.stamp == 0) {
      LoadToChange(large, part, page);
      page.container = PartOf(whole.get(), part);
      Save(large, part, page);
    }
    if (part.last == rest.last) return;
    rest.first = part.last.next();
  }
}

// ---- sweeps

ReceivedDots PageStore::DotsAround(const LargeCollection& large) {
  ReceivedDots dots = records_.vnodes().ReceivedWithTurn(large.partition());
  for (const ActorId actor : dots.actors()) dots.RaiseBase(actor, dots.HighestOf(actor));
  for (const Context::Interval& each : large.strays.intervals())
    dots.RaiseBase(each.actor, each.last);
  // On a node without peers, cover all dots of its earlier actors, because damage may have removed
  // some from the received dots. That is safe, since these actors make no more writes.
  const Vnode& vnode = records_.vnodes().Of(large.partition());
  for (size_t i = 0; records_.ownership().alone && i < vnode.actors.size(); ++i) {
    if (vnode.actors.ActorOf(i) != vnode.actor) dots.Close(*vnode.actors.ActorOf(i));
  }
  large.SpareDrafts(dots);
  return dots;
}

void PageStore::Clear(LargeCollection& large, const ClearedDots& dots, bool is_all) {
  if (is_all) large.type = Type::kString;
  BeginClearing(large, dots);
  Sweep(large.store_key);
}

void PageStore::BeginClearing(LargeCollection& large, const ClearedDots& dots) {
  std::vector<PageRange> ranges = large.cleared.RangesWithNews(dots);
  if (ranges.empty()) ranges.emplace_back();
  large.cleared.Join(dots);
  SaveCleared(large);
  DropSurveys(large);
  NoteChange(large);
  for (const PageRange range : ranges) BeginSweep(large.store_key, range);
}

void PageStore::SaveCleared(LargeCollection& large) {
  LoadRoot(large);
  root_.container.paging->cleared = EncodeCleared(large.cleared, large.drafts);
  root_.container.paging->type = large.type;
  if (!large.drafts.empty()) large.drafts = DecodeDrafts(root_.container.paging->cleared);
  records_.Save(root_, 0);
}

void PageStore::BeginSweep(const std::string& store_key, PageRange range) {
  records_.engine().Put(storage::Keyspace::kMeta, SweepKey(store_key), {});
  std::vector<PageRange>& ranges = sweeps_[store_key];
  std::erase_if(ranges, [range](PageRange each) { return range.Includes(each); });
  ranges.push_back(range);
}

void PageStore::Sweep(const std::string& store_key) {
  const auto sweep = sweeps_.find(store_key);
  std::vector<PageRange>& ranges = sweep->second;
  LargeCollection* const large = Find(store_key);
  for (size_t left = 4 * slice(); large != nullptr && !ranges.empty();) {
    const PageDirectory::Entry* const next = large->directory.From(ranges.back().first);
    if (next == nullptr || !next->range.Overlaps(ranges.back())) {
      ranges.pop_back();
      continue;
    }
    if (left == 0) return;
    left -=
        std::clamp<size_t>(next->bytes / (4 * page_bytes_), 1, left);  // a long item counts more
    const PageRange range = next->range;
    SweepPage(*large, range);
    range.last < ranges.back().last ? void(ranges.back().first = range.last.next())
                                    : ranges.pop_back();
  }
  records_.engine().Delete(storage::Keyspace::kMeta, SweepKey(store_key));
  sweeps_.erase(sweep);
  if (large != nullptr) Settle(*large);
}

// Removes the cleared items from one page. The page is erased if the root's cleared dots cover its
// whole context, unless it has counters: a concurrent increment must still be merged with their
// sums. The page is also saved if its number of visible items has changed, as after a draft ends.
void PageStore::SweepPage(LargeCollection& large, PageRange range) {
  StoredRecord page;
  Load(large, range, page);
  const Container& container = page.container;
  const bool goes =
      container.element_counters.empty() && large.cleared.HasAllOf(range, container.context);
  if (!goes || records_.trees().Follows(large.partition())) records_.Unpack(page);
  records_.PrepareToChange(page);
  if (goes) {
    hints_.PassOn(page.store_key, large.store_key);
    Erase(large, range, page);
  } else if (page.state == StoredRecord::State::kDamaged && !records_.ownership().alone) {
    Erase(large, range, page);  // the partition's rebuild fetches the page's remaining items
  } else if (DropCleared(page.container, large.cleared) || records_.ownership().alone ||
             CountShown(large, range, page) != large.directory.At(range.first).items) {
    Save(large, range, page);
  }
}

std::set<std::string> PageStore::LoadMarked(std::string_view prefix) {
  std::set<std::string> roots;
  const auto cursor = records_.engine().NewCursor(storage::Keyspace::kMeta);
  for (cursor->Seek(prefix); cursor->Valid() && cursor->key().starts_with(prefix); cursor->Next()) {
    const std::string_view store_key = cursor->key().substr(prefix.size());
    if (DecodeStoreKey(store_key)) roots.emplace(store_key);
  }
  return roots;
}

void PageStore::LoadMarks() {
  sweeps_.clear();
  for (const std::string& store_key : LoadMarked(kSweepsKey)) sweeps_[store_key].emplace_back();
  drafted_ = LoadMarked(kDraftsKey);
}

// ---- drafts

void PageStore::AddDrafts(LargeCollection& large, const Context& drafts) {
  if (large.drafts.Includes(drafts)) return;
  large.drafts.Join(drafts);
  SaveCleared(large);
  if (records_.ownership().alone && drafted_.insert(large.store_key).second)
    records_.engine().Put(storage::Keyspace::kMeta, DraftKey(large.store_key), {});
}

void PageStore::EndDraft(LargeCollection& large, const Context::Interval& draft) {
  ReceivedDots first;
  first.Add({draft.actor, draft.first});
  Clear(large, ClearedDots(std::move(first)), /*is_all=*/false);
}

// Only the actor that wrote a draft can finish it. So another node drops the draft only when that
// actor is closed, which means that all owners have all of its writes. Otherwise one node could
// clear the draft's items while another node finishes the draft and clears the old items.
void PageStore::DropAbandonedDrafts(LargeCollection& large) {
  const Vnode& vnode = records_.vnodes().Of(large.partition());
  const bool is_alone = records_.ownership().alone;
  ReceivedDots abandoned;
  for (const auto& [actor, first, last] : large.drafts.intervals()) {
    if (is_alone || actor == vnode.actor || vnode.received.IsClosed(actor))
      abandoned.AddAll(actor, first, last);
  }
  if (abandoned == ReceivedDots()) return;
  LoadRoot(large);
  // A new dot in the root makes the other owners notice that they lack a write, and compare.
  NoteDeletion(root_.container, records_.vnodes().Mint(large.partition()));
  records_.Save(root_, 0);
  Clear(large, ClearedDots(std::move(abandoned)), /*is_all=*/false);
}

void PageStore::ForgetDrafted(const std::string& store_key) {
  records_.engine().Delete(storage::Keyspace::kMeta, DraftKey(store_key));
  drafted_.erase(store_key);
}

void PageStore::Hide(const LargeCollection& large, StoredRecord& page) {
  if (!large.hides_any() || IsPlanted(Mutation::kShowsDrafts)) return;
  records_.Unpack(page);
  DropIf(page.container,
         [&large](Dot dot) { return large.drafts.Covers(dot) || large.eras.Hides(dot); });
}

uint32_t PageStore::CountShown(const LargeCollection& large, PageRange range,
                               const StoredRecord& page) {
  if (!large.hides_any()) return ItemsIn(page, TypeOfPage(range));
  StoredRecord shown = page;
  Hide(large, shown);
  return ItemsIn(shown, TypeOfPage(range));
}

// ---- the turn

void PageStore::Stage() {
  if (!has_any_) return;
  for (const std::string& store_key : std::exchange(distrusted_, {})) {
    LargeCollection* const large = Find(store_key);
    if (large == nullptr) continue;
    for (const PageRange range : Rebuild(*large)) FillGaps(*large, range);
    Settle(*large);
  }
  open_.Stage(records_.engine());
}

void PageStore::OnCommit(bool committed) {
  read_.reset();
  at_hand_.Trim();
  if (committed || !has_any_) return;
  open_.ForEach([this](LargeCollection& large) { open_.Close(large); });
  LoadMarks();
}

}  // namespace cartwheel::cluster
