#include "cluster/record/small_collection.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <ranges>
#include <utility>

#include "cluster/record/eras.h"
#include "cluster/record/shown_value.h"

namespace cartwheel::cluster {
namespace {

// A command that looks for more than kFewLookups names among more than kFewItems gets an index.
constexpr size_t kFewItems = 64;
constexpr size_t kFewLookups = 4;
// To decode an item costs about as much as to pass it this often. So a command decodes all items
// only after this many walks through the packed ones.
constexpr size_t kFewWalks = 16;
// Scan returns a collection of up to this many items in one call, whatever count was asked for.
// Redis does the same with small collections.
constexpr size_t kScannedAtOnce = 512;

// An element of `copy_` gets this type to mark it as removed. No real element is a string.
constexpr Type kGap = Type::kString;

std::span<const Element> ElementsOf(const Container& container, Type type) {
  const std::span<const Element> all(container.elements.data(), container.elements.size());
  // A shortcut for the common case that all elements have this type.
  if (!all.empty() && all.front().type == type && all.back().type == type) return all;
  const auto [begin, end] = std::ranges::equal_range(all, type, {}, &Element::type);
  return {begin, end};
}

Element NewElementOf(const ElementsChange::Put& put, Type type) {
  return {.dot = {ActorId{}, put.number},
          .hlc = put.time,
          .type = type,
          .expire_at = put.expire_at,
          .order = put.order,
          .name = put.name,
          .value = put.value};
}

// Sorts the elements. Mostly only a few new elements at the end are out of order, and an insertion
// sort of those is faster than a full sort.
void SortAfterChange(std::span<Element> elements) {
  constexpr ptrdiff_t kFewNew = 8;
  const auto before = [](const Element& a, const Element& b) { return StandsBefore(a, b); };
  auto next = std::ranges::is_sorted_until(elements, before);
  if (elements.end() - next > kFewNew) return std::sort(elements.begin(), elements.end(), before);
  for (; next != elements.end(); ++next) {
    const Element element = *next;
    const auto place = std::upper_bound(elements.begin(), next, element, before);
    std::move_backward(place, next, next + 1);
    *place = element;
  }
}

}  // namespace

class SmallCollection::Index {
 public:
  explicit Index(std::span<const Element> items) {
    places_.reserve(items.size());
    for (size_t i = 0; i < items.size(); ++i) {
      if (items[i].type != kGap) places_.emplace(items[i].name, i);
    }
  }
  std::optional<size_t> Find(std::string_view name) const {
    const auto found = places_.find(name);
    return found == places_.end() ? std::nullopt : std::optional(found->second);
  }
  void Add(std::string_view name, size_t place) { places_.emplace(name, place); }
  void Remove(std::string_view name) { places_.erase(name); }

 private:
  boost::unordered_flat_map<std::string_view, size_t> places_;
};

SmallCollection::SmallCollection(const Container* container, Type type, const Options& options)
    : container_(container), type_(type), options_(options) {
  change_.type = type;
  if (container == nullptr) return;
  if (HasMarks(*container)) [[unlikely]] {
    shown_ = std::make_unique<Container>(AsShown(*container));
    container = container_ = shown_.get();
  }
  items_ = ElementsOf(*container, type);
  size_ = items_.size();
  if (!items_.empty()) next_order_ = items_.back().order + 1;
  if (container->has_siblings) MergeSiblings();
  if (!container->element_counters.empty()) AddCounts();
}

SmallCollection::SmallCollection(const PackedElements& packed, const Options& options)
    : packed_(packed), type_(packed.type()), options_(options), size_(packed.count) {
  change_.type = type_;
}

SmallCollection::SmallCollection(SmallCollection&&) noexcept = default;
SmallCollection::~SmallCollection() = default;

// ---- reading the items

std::optional<size_t> SmallCollection::LookInPacked(std::string_view name) {
  if (looked_for_ == name) return found_rank_;
  if (++lookups_ > kFewWalks) {
    UnpackItems();
    return Look(name);
  }
  looked_for_ = name;
  // The search may begin at the bookmark only for an entry of a stream. Groups and consumers are
  // sorted by a hash, so one with a larger name may come before the bookmark.
  const bool is_behind =
      bookmark_.rank > 0 && name >= bookmark_.name && PartOfStreamItem(name) == StreamPart::kEntry;
  const Bookmark from = is_behind ? bookmark_ : Bookmark{};
  PackedWalk walk(packed_, from.at, from.rank);
  found_rank_ =
      walk.SeekName(name).transform([&from](size_t passed) { return from.rank + passed; });
  if (!found_rank_ && type_ != Type::kHash && type_ != Type::kSet) {
    is_damaged_ = is_damaged_ || walk.is_damaged();
    return std::nullopt;
  }
  NoteFound(walk);
  // Right for a new item: if the name was not found, `found_` is the last item.
  next_order_ = found_.order + 1;
  return found_rank_;
}

void SmallCollection::NoteFound(PackedWalk& walk) {
  found_ = walk.Read();
  found_at_ = walk.begin();
  is_damaged_ = is_damaged_ || walk.is_damaged();
}

// Items that cannot be read become empty elements.
void SmallCollection::UnpackItems() {
  unpacked_.reserve(packed_.count);
  PackedWalk walk(packed_);
  while (walk.Next()) unpacked_.push_back(walk.Read());
  unpacked_.resize(packed_.count);
  is_damaged_ = is_damaged_ || walk.is_damaged();
  packed_.clear();
  items_ = unpacked_;
  next_order_ = std::max(next_order_, items_.back().order + 1);
}

const Element& SmallCollection::OfRank(uint64_t rank) {
  if (!IsPacked() || ++lookups_ > kFewWalks) return Items()[rank];
  PackedWalk walk(packed_);
  walk.Advance(rank + 1);
  looked_for_.reset();
  NoteFound(walk);
  return found_;
}

Item SmallCollection::Show(const Element& element) {
  if (!siblings_.empty()) {
    if (ItemSiblings* const item = SiblingsNamed(siblings_, element.name)) item->was_shown = true;
  }
  if (type_ == Type::kList) return {.value = element.value};
  if (type_ == Type::kSortedSet) return {.name = element.name, .score = ScoreOf(element.order)};
  return {.name = element.name, .value = element.value, .expire_at = element.expire_at};
}

void SmallCollection::MergeSiblings() {
  siblings_ = FindSiblings(items_);
  CopyItems();
  for (Element& element : copy_) {
    const ItemSiblings* const item = SiblingsNamed(siblings_, element.name);
    if (item == nullptr || item->versions.front().dot == element.dot) continue;
    element.type = kGap;
    --size_;
  }
  is_untidy_ = true;
}

void SmallCollection::AddCounts() {
  const ElementCounters& counters = container_->element_counters;
  const auto is_shown = [this](const ElementCounter& each) {
    return each.type == type_ && each.counter.IsLive();
  };
  if (std::ranges::none_of(counters, is_shown)) return;
  CopyItems();
  // For each counter, the index of its item in `copy_`.
  boost::container::small_vector<std::optional<size_t>, kFewItems> places(counters.size());
  for (size_t i = 0, left = counters.size(); i < copy_.size() && left > 0; ++i) {
    const ElementCounter* const counter = FindCounter(counters, copy_[i].type, copy_[i].name);
    if (counter == nullptr) continue;
    if (!std::exchange(places[static_cast<size_t>(counter - counters.data())], i)) --left;
  }
  copy_.reserve(copy_.size() + counters.size());
  for (size_t i = 0; i < counters.size(); ++i) {
    const ElementCounter& each = counters[i];
    if (!is_shown(each)) continue;
    std::optional<size_t>& place = places[i];
    if (!place) {
      place = copy_.size();
      Append({.dot = {}, .hlc = {}, .type = type_, .order = next_order_++, .name = each.name});
      if (type_ == Type::kSortedSet) copy_.back().order = OrderOf(0);
      if (type_ == Type::kHash) copy_.back().value = "0";
    }
    Element& element = copy_[*place];
    if (type_ == Type::kSortedSet) {
      element.order = OrderOf(each.counter.SumOfScores(ScoreOf(element.order)));
      is_untidy_ = true;
    } else if (const auto base = IntegerIn(element.value)) {
      element.value = Keep(std::to_string(each.counter.Sum(*base)));
    }
  }
}

// Fills copy_ with the items, and applies the changes that so far are only in change_.
void SmallCollection::CopyItems() {
  if (is_copy_) return;
  if (!packed_.empty()) UnpackItems();
  is_copy_ = true;
  index_.reset();  // the index was built on `items_`, and lacks the changes in `change_`
  copy_.assign(items_.begin(), items_.end());
  std::vector<Dot> dropped(change_.dropped.begin(), change_.dropped.end());
  std::ranges::sort(dropped);
  for (Element& element : copy_) {
    if (dropped.empty()) break;
    if (std::ranges::binary_search(dropped, element.dot)) element.type = kGap;
  }
  for (const ElementsChange::Put& put : change_.puts) copy_.push_back(NewElementOf(put, type_));
  is_untidy_ = !change_.empty();
}

std::span<const Element> SmallCollection::UntidyItems() {
  if (!packed_.empty()) UnpackItems();
  if (!is_copy_ && !change_.empty()) CopyItems();
  return is_copy_ ? std::span<const Element>(copy_) : items_;
}

std::span<const Element> SmallCollection::Items() {
  UntidyItems();
  if (is_untidy_) {
    std::erase_if(copy_, [](const Element& element) { return element.type == kGap; });
    SortAfterChange(copy_);
    is_untidy_ = false;
    index_.reset();
    lookups_ = 0;
  }
  return is_copy_ ? std::span<const Element>(copy_) : items_;
}

std::optional<size_t> SmallCollection::Look(std::string_view name) {
  if (IsPacked()) return LookInPacked(name);
  const std::span<const Element> items = UntidyItems();
  if (index_ == nullptr && items.size() > kFewItems && ++lookups_ > kFewLookups) {
    index_ = std::make_unique<Index>(items);
  }
  if (index_ != nullptr) return index_->Find(name);
  for (size_t i = 0; i < items.size(); ++i) {
    if (items[i].name == name && items[i].type != kGap) return i;
  }
  return std::nullopt;
}

std::optional<Item> SmallCollection::Find(std::string_view name) {
  const auto place = Look(name);
  if (!place) return std::nullopt;
  return Show(Found(*place));
}

std::optional<uint64_t> SmallCollection::RankOf(std::string_view name) {
  if (!IsPacked()) Items();
  return Look(name);
}

Item SmallCollection::At(uint64_t rank) {
  return Show(OfRank(rank));
}

void SmallCollection::Range(uint64_t first, uint64_t count, const Each& each) {
  if (IsPacked()) {
    PackedWalk walk(packed_);
    walk.Advance(first);
    for (uint64_t i = 0; i < count && walk.Next(); ++i) {
      const Item item = type_ == Type::kList ? Show(walk.Read()) : walk.ReadNamed();
      if (i == 0 && type_ == Type::kStream) bookmark_ = {first, walk.begin(), item.name};
      each(item);
    }
    is_damaged_ = is_damaged_ || walk.is_damaged();
    return;
  }
  const std::span<const Element> items = Items();
  if (first >= items.size()) return;
  for (const Element& element : items.subspan(first, std::min(count, items.size() - first))) {
    each(Show(element));
  }
}

void SmallCollection::RangeBack(uint64_t first, uint64_t count, const Each& each) {
  if (first >= size_) return;
  if (IsPacked()) {
    boost::container::small_vector<Item, kFewItems> last;
    count = std::min(count, first + 1);
    Range(first + 1 - count, count, [&last](const Item& item) { last.push_back(item); });
    for (const Item& item : std::views::reverse(last)) each(item);
    return;
  }
  const std::span<const Element> items = Items();
  for (uint64_t i = first + 1; i > 0 && count > 0; --i, --count) each(Show(items[i - 1]));
}

ScanPlace SmallCollection::Scan(ScanPlace from, size_t count, const Each& each) {
  if (from == 0 && size_ <= std::max(count, kScannedAtOnce)) {
    Range(0, size_, each);
    return 0;
  }
  std::vector<std::pair<ScanPlace, const Element*>> found;
  for (const Element& element : Items()) {
    const ScanPlace place = ScanPlaceOfItem(element.name);
    if (place >= from) found.emplace_back(place, &element);
  }
  std::ranges::sort(found, {}, [](const auto& each) { return each.first; });
  size_t shown = 0;
  // Items with the same scan place are returned in one call, because the cursor cannot point
  // between them.
  while (shown < found.size() && (shown < count || found[shown].first == found[shown - 1].first)) {
    each(Show(*found[shown++].second));
  }
  return shown == found.size() ? 0 : found[shown].first;
}

uint64_t SmallCollection::CountBelow(double score, bool with_equal) {
  const std::span<const Element> items = Items();
  const ItemOrder order = OrderOf(score);
  const auto end = with_equal ? std::ranges::upper_bound(items, order, {}, &Element::order)
                              : std::ranges::lower_bound(items, order, {}, &Element::order);
  return static_cast<uint64_t>(end - items.begin());
}

uint64_t SmallCollection::CountBefore(std::string_view member, bool with_equal) {
  if (type_ == Type::kStream) return CountBeforeInStream(member, with_equal);
  const std::span<const Element> items = Items();
  const auto end = std::ranges::partition_point(items, [&](const Element& element) {
    return element.name < member || (with_equal && element.name == member);
  });
  return static_cast<uint64_t>(end - items.begin());
}

uint64_t SmallCollection::CountBeforeInStream(std::string_view name, bool with_equal) {
  const ItemOrder order = OrderOfStreamItem(name);
  const auto is_before = [&](const Element& each) {
    if (each.order != order) return each.order < order;
    return each.name < name || (with_equal && each.name == name);
  };
  if (!IsPacked()) {
    const std::span<const Element> items = Items();
    return static_cast<uint64_t>(std::ranges::partition_point(items, is_before) - items.begin());
  }
  uint64_t count = 0;
  PackedWalk walk(packed_);
  for (; walk.Next(); ++count) {
    const ItemOrder here = walk.order();
    if (here > order || (here == order && !is_before(walk.Read()))) break;
  }
  is_damaged_ = is_damaged_ || walk.is_damaged();
  return count;
}

// ---- changes

Element SmallCollection::New(ElementsChange::Put put) {
  put.number = options_.next_number++;
  put.name = Lasting(put.name);
  put.value = Lasting(put.value);
  if (IsPacked()) change_.found_at = found_at_;
  change_.puts.push_back(put);
  return NewElementOf(put, type_);
}

void SmallCollection::Append(const Element& element) {
  ++size_;
  if (!is_copy_) return;
  if (index_ != nullptr) index_->Add(element.name, copy_.size());
  is_untidy_ = is_untidy_ || (!copy_.empty() && StandsBefore(element, copy_.back()));
  copy_.push_back(element);
}

void SmallCollection::ReplaceAt(size_t place, const Element& element) {
  if (!is_copy_) return;
  is_untidy_ = is_untidy_ || copy_[place].order != element.order;
  copy_[place] = element;
}

void SmallCollection::RemoveAt(size_t place) {
  --size_;
  if (!is_copy_) return;
  if (index_ != nullptr) index_->Remove(copy_[place].name);
  copy_[place].type = kGap;
  is_untidy_ = true;
}

void SmallCollection::DropVersions(const Element& element) {
  const auto put =
      std::ranges::lower_bound(change_.puts, element.dot.number, {}, &ElementsChange::Put::number);
  const bool is_of_this =
      IsNew(element) && put != change_.puts.end() && put->number == element.dot.number;
  if (is_of_this) {
    change_.puts.erase(put);
  } else if (ItemSiblings* const item = SiblingsNamed(siblings_, element.name)) {
    item->was_replaced = true;
    for (const Element& each : item->versions) change_.Drop(each.dot, each.place());
  } else if (element.dot.number != 0) {
    if (IsPacked()) change_.found_at = found_at_;
    change_.Drop(element.dot, element.place());
  }
}

// Notes in `change_` that all versions of the item are dropped, and that its increments are reset.
void SmallCollection::NoteGone(const Element& element) {
  DropVersions(element);
  if (type_ == Type::kList) return;
  const auto is_counted = [&](const ElementsChange::Added& added) {
    return added.name == element.name;
  };
  const auto added = std::ranges::remove_if(change_.added, is_counted);
  change_.added.erase(added.begin(), added.end());
  if (container_ != nullptr &&
      FindCounter(container_->element_counters, type_, element.name) != nullptr) {
    change_.reset.push_back(Keep(std::string(element.name)));
  }
}

void SmallCollection::Put(const Item& item) {
  const auto place = Look(item.name);
  const Element before = place ? Found(*place) : Element{};
  if (place) NoteGone(before);
  const ItemOrder order = type_ == Type::kSortedSet ? OrderOf(item.score)
                          : place                   ? before.order
                          : type_ == Type::kStream  ? OrderOfStreamItem(item.name)
                                                    : next_order_++;
  const Element element =
      New({.order = order, .name = item.name, .value = item.value, .expire_at = item.expire_at});
  place ? ReplaceAt(*place, element) : Append(element);
}

void SmallCollection::Expire(std::string_view name, ExpireAt expire_at) {
  const auto place = Look(name);
  if (!place) return;
  const Element before = Found(*place);
  // The value is copied, because the store may move its bytes before the change is applied.
  const std::string_view value = Keep(std::string(WithoutCounts(before)));
  DropVersions(before);
  Element element = New({.order = before.order,
                         .name = name,
                         .value = value,
                         .expire_at = expire_at,
                         .time = before.hlc});
  element.value = before.value;
  ReplaceAt(*place, element);
}

// Returns the field's value without its increments. `shown` is the field with the increments added.
std::string_view SmallCollection::WithoutCounts(const Element& shown) const {
  const bool may_be_counted =
      !change_.added.empty() || (container_ != nullptr && !container_->element_counters.empty());
  if (!may_be_counted) return shown.value;
  const auto put = std::ranges::find(change_.puts, shown.dot.number, &ElementsChange::Put::number);
  if (IsNew(shown) && put != change_.puts.end()) return put->value;
  const auto stored = std::ranges::find(items_, shown.dot, &Element::dot);
  return stored == items_.end() ? "0" : stored->value;
}

bool SmallCollection::Remove(std::string_view name) {
  const auto place = Look(name);
  if (!place) return false;
  NoteGone(Element(Found(*place)));
  RemoveAt(*place);
  return true;
}

void SmallCollection::AddInteger(std::string_view name, int64_t delta) {
  name = Lasting(name);
  const auto item = Find(name);
  const auto base = item ? IntegerIn(item->value) : 0;
  const int64_t sum = base.value_or(0) + delta;
  Count({.name = name, .integer = delta}, {.name = name,
                                           .value = Keep(std::to_string(sum)),
                                           .expire_at = item ? item->expire_at : kNoExpiry});
}

void SmallCollection::AddScore(std::string_view name, double delta) {
  name = Lasting(name);
  const auto item = Find(name);
  Count({.name = name, .score = delta}, {.name = name, .score = (item ? item->score : 0) + delta});
}

// Notes an increment; `sum` is the item after it. The item is put with the sum as its value, and
// gets no counter, if `options_.counts` is off or this command or atomic block has put the item.
void SmallCollection::Count(const ElementsChange::Added& added, const Item& sum) {
  const auto place = Look(added.name);
  const bool is_put = place && IsNew(Found(*place)) && Found(*place).dot.number != 0;
  if (!options_.counts || is_put) return Put(sum);
  CopyItems();
  change_.added.push_back(added);
  Element element{.dot = {},
                  .hlc = {},
                  .type = type_,
                  .expire_at = sum.expire_at,
                  .order = type_ == Type::kSortedSet ? OrderOf(sum.score) : next_order_,
                  .name = added.name,
                  .value = sum.value};
  if (!place) {
    ++next_order_;
    return Append(element);
  }
  element.dot = copy_[*place].dot;
  element.hlc = copy_[*place].hlc;
  if (type_ != Type::kSortedSet) element.order = copy_[*place].order;
  ReplaceAt(*place, element);
}

void SmallCollection::Erase(uint64_t first, uint64_t count) {
  if (count == 1) {
    NoteGone(Element(OfRank(first)));
    return RemoveAt(first);
  }
  const std::span<const Element> items = Items();
  for (uint64_t i = first; i < first + count; ++i) {
    NoteGone(items[i]);
    RemoveAt(i);
  }
}

void SmallCollection::EraseEach(std::span<const uint64_t> ranks) {
  if (ranks.size() == 1) return Erase(ranks[0], 1);
  const std::span<const Element> items = Items();
  for (const uint64_t rank : ranks) {
    NoteGone(items[rank]);
    RemoveAt(rank);
  }
}

void SmallCollection::Insert(uint64_t rank, std::span<const std::string_view> values) {
  const Element before = rank == 0 ? Element{} : OfRank(rank - 1);
  PositionsBetween positions(rank == 0 ? nullptr : &before, rank == size_ ? nullptr : &OfRank(rank),
                             values.size());
  for (const std::string_view value : values) InsertAt(positions.Next(), value);
}

void SmallCollection::InsertAt(PositionsBetween::Position position, std::string_view value) {
  Append(New({.order = position.order, .name = Keep(std::move(position.name)), .value = value}));
}

void SmallCollection::Replace(uint64_t rank, std::string_view value) {
  const Element before = OfRank(rank);
  NoteGone(before);
  ReplaceAt(rank, New({.order = before.order, .name = Keep(WholePathOf(before)), .value = value}));
}

ExpireAt FieldsDue(const Container& container) {
  ExpireAt due = kNoExpiry;
  for (const Element& element : container.elements) due = EarlierOf(due, element.expire_at);
  if (due == kNoExpiry || !container.has_siblings) return due;
  due = kNoExpiry;
  SmallCollection(&container, Type::kHash, {}).ForEach([&due](const Item& field) {
    due = EarlierOf(due, field.expire_at);
  });
  return due;
}

// ---- the view of an atomic block

void MakeInView(const ElementsChange& change, Container& container) {
  if (change.replaces) container.clear();
  Drop(container, change.dropped);
  for (const std::string_view name : change.reset) ResetCount(container, change.type, name);
  Elements& elements = container.elements;
  for (const ElementsChange::Put& put : change.puts)
    elements.push_back(NewElementOf(put, change.type));
  SortAfterChange({elements.data(), elements.size()});
  if (container.has_siblings) NoteSiblings(container);
  for (const ElementsChange::Added& added : change.added) {
    Counter& counter = MakeCounter(container.element_counters, change.type, added.name).counter;
    const Dot dot{ActorId{}, counter.entries().size() + 1};
    change.type == Type::kHash ? counter.Add(dot, added.integer, dot.number)
                               : counter.AddScore(dot, added.score, dot.number);
  }
}

}  // namespace cartwheel::cluster
