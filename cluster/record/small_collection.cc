#include "cluster/record/small_collection.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <charconv>
#include <limits>
#include <ranges>
#include <utility>

#include "cluster/record/counter_finder.h"
#include "cluster/record/eras.h"
#include "cluster/record/layer_head.h"
#include "cluster/record/packed_search.h"
#include "cluster/record/shown_value.h"
#include "storage/keyed_hash.h"
#include "storage/mutation.h"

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

// Names of one length mostly differ at one of their ends, which saves a call of memcmp.
bool IsSameName(std::string_view a, std::string_view b) {
  return a.size() == b.size() && (a.empty() || (a.back() == b.back() && a[0] == b[0] && a == b));
}

// A command with several items mostly has a few more. Doubling would move them again and again.
void MakeRoomForOne(auto& items) {
  constexpr size_t kLeastRoom = 16;
  if (items.size() == items.capacity() && items.size() < kLeastRoom) items.reserve(kLeastRoom);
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

// Returns what an item is that has only increments, before they are added.
Element ZeroOf(Type type, std::string_view name, ItemOrder order_in_hash) {
  const bool is_field = type == Type::kHash;
  return {.dot = {},
          .hlc = {},
          .type = type,
          .order = is_field ? order_in_hash : OrderOf(0),
          .name = name,
          .value = is_field ? "0" : ""};
}

std::string_view DigitsOf(int64_t number, ElementsChange& owner) {
  char digits[std::numeric_limits<int64_t>::digits10 + 2];
  return owner.OwnCopy({digits, std::to_chars(digits, std::end(digits), number).ptr});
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

// Returns the value of a list's item, at less cost than Read. The head of such an item has only
// varints (element_codec.h). If they are as few as its flags allow, none is the length of a name.
std::string_view ReadValueInList(PackedWalk& walk) {
  const std::string_view body = walk.body();
  const auto flags = static_cast<uint8_t>(body[0]);
  const size_t head = flags & kHeadLength;
  const auto varints =
      std::ranges::count_if(body.substr(1, head), [](uint8_t byte) { return byte < 0x80; });
  const int fewest =
      1 + ((flags & kDotFollows) != 0 ? 1 : 0) + ((flags & kClockFollows) != 0 ? 1 : 0);
  return head < body.size() && varints == fewest ? body.substr(1 + head) : walk.Read().value;
}

// Returns the last `count` items of `packed` and the puts of `change` together, in their order.
// Returns none if the bytes are damaged.
auto LastWithPuts(const PackedElements& packed, const ElementsChange& change, uint64_t count) {
  boost::container::small_vector<Element, 2 * kFewLookups> last;
  PackedWalk walk(packed);
  walk.Advance(packed.count - std::min(count, packed.count));
  while (walk.Next()) last.push_back(walk.Read());
  for (const ElementsChange::Put& put : change.puts) last.push_back(NewElementOf(put, change.type));
  SortAfterChange({last.data(), last.size()});
  last.erase(last.begin(), last.end() - static_cast<ptrdiff_t>(walk.is_damaged() ? 0 : count));
  return last;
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
  boost::unordered_flat_map<std::string_view, size_t, storage::NameHash> places_;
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
  if (!container->element_counters.empty()) NoteCounters();
}

SmallCollection::SmallCollection(const PackedElements& packed, const Container* rest,
                                 const Options& options)
    : packed_(packed), type_(packed.type()), options_(options), size_(packed.count) {
  change_.type = type_;
  if (rest == nullptr || rest->element_counters.empty()) return;
  container_ = rest;
  NoteCounters();
}

SmallCollection::SmallCollection(SmallCollection&&) noexcept = default;
SmallCollection::~SmallCollection() = default;

// ---- reading the items

// Whether `count` items from the rank `first` on are packed, and have kept their ranks. They have
// if the change only touches a few items behind them, as at the other end of a queue.
bool SmallCollection::AreAsPacked(uint64_t first, uint64_t count) const {
  if (packed_.empty() || lacks_counts_) return false;
  if (change_.empty()) return true;
  PackedWalk walk(packed_);
  if (std::max(change_.dropped.size(), change_.puts.size()) > kFewChanges || count == 0 ||
      !walk.Advance(first) || !walk.Advance(count))
    return false;
  const ItemOrder last = walk.order();
  const auto is_behind = [&](ItemPlace place) {
    return type_ == Type::kList && place > ItemPlaceOf(type_, {}, last);
  };
  return std::ranges::all_of(change_.dropped_at, is_behind) &&
         std::ranges::all_of(change_.puts, [last](const auto& put) { return put.order > last; });
}

// A new item has the index that CopyItems would give it.
std::optional<size_t> SmallCollection::LookInPacked(std::string_view name) {
  const auto put = std::ranges::find(change_.puts, name, &ElementsChange::Put::name);
  if (put != change_.puts.end()) {
    has_looked_ = false;
    found_ = NewElementOf(*put, type_);
    return packed_.count + static_cast<size_t>(put - change_.puts.begin());
  }
  SeekInPacked(name);
  if (lookups_ > kFewWalks) {
    UnpackItems();
    return Look(name);
  }
  if (!found_rank_ || std::ranges::count(change_.dropped, found_.dot) == 0) return found_rank_;
  // The item is removed. If it is put again, it comes behind the last one.
  PackedWalk walk(packed_, found_at_, *found_rank_);
  if (walk.Advance(packed_.count - *found_rank_))
    next_order_ = std::max(next_order_, walk.order() + 1);
  return found_rank_ = std::nullopt;
}

void SmallCollection::SeekInPacked(std::string_view name) {
  if (has_looked_ && std::string_view(looked_for_.data(), looked_for_.size()) == name) return;
  ++lookups_;
  has_looked_ = true;
  looked_for_.assign(name.begin(), name.end());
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
    return;
  }
  NoteFound(walk);
  // Right for a new item: if the name was not found, `found_` is the last item.
  next_order_ = std::max(next_order_, found_.order + 1);
}

void SmallCollection::NoteFound(PackedWalk& walk) {
  found_ = walk.Read();
  found_at_ = walk.begin();
  is_damaged_ = is_damaged_ || walk.is_damaged();
}

// Items that cannot be read become empty elements.
[[gnu::flatten]] void SmallCollection::UnpackItems() {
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
  if (!AreAsPacked(rank, 1) || ++lookups_ > kFewWalks) return Items()[rank];
  PackedWalk walk(packed_);
  walk.Advance(rank + 1);
  has_looked_ = false;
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
    if (item == nullptr) continue;
    if (item->versions.front().dot != element.dot) {
      element.type = kGap;
      --size_;
    } else if (type_ == Type::kChunkedFilter && !IsPlanted(Mutation::kShowsOneFilter)) {
      for (const Element& hidden : item->versions | std::views::drop(1))
        element.value = Keep(UniteFilterItems(element.name, element.value, hidden.value));
    }
  }
  is_untidy_ = true;
}

// Adds to `size_` the items that have nothing but increments.
void SmallCollection::NoteCounters() {
  const ElementCounters& counters = container_->element_counters;
  CounterFinder finder(counters, type_);
  if (finder.size() == 0) return;
  lacks_counts_ = true;
  if (is_copy_) return AddCounts();
  if (size_ == 0) return void(size_ = finder.size());
  if (finder.size() <= kFewLookups) {
    for (const ElementCounter& each : counters)
      size_ += each.type == type_ && each.counter.IsLive() && FindStored(each.name) == nullptr;
    lookups_ = 0;
    return;
  }
  size_t left = finder.size();
  PackedWalk walk(packed_);
  while (left > 0 && walk.Next()) left -= finder.Find(walk.ReadName()).has_value();
  for (size_t i = 0; left > 0 && i < items_.size(); ++i)
    left -= finder.Find(items_[i].name).has_value();
  is_damaged_ = is_damaged_ || walk.is_damaged();
  size_ += left;
}

// Returns the item's element as it is stored, or nullptr if it has none.
const Element* SmallCollection::FindStored(std::string_view name) {
  if (!packed_.empty()) {
    SeekInPacked(name);
    return found_rank_ ? &found_ : nullptr;
  }
  ++lookups_;
  const auto found = std::ranges::find(items_, name, &Element::name);
  return found == items_.end() ? nullptr : &*found;
}

// As Find, while the items lack their counts.
std::optional<Item> SmallCollection::FindAndCount(std::string_view name) {
  const Element* const stored = FindStored(name);
  const ElementCounter* counted =
      container_ == nullptr ? nullptr : FindCounter(container_->element_counters, type_, name);
  if (counted != nullptr && !counted->counter.IsLive()) counted = nullptr;
  const auto added = std::ranges::find(change_.added, name, &ElementsChange::Added::name);
  if (stored == nullptr && counted == nullptr && added == change_.added.end()) return std::nullopt;
  Element element = stored != nullptr
                        ? *stored
                        : ZeroOf(type_, counted != nullptr ? counted->name : added->name, 0);
  if (counted != nullptr) AddSum(counted->counter, element);
  Item item = Show(element);
  for (const ElementsChange::Added& each : std::ranges::subrange(added, change_.added.end())) {
    if (each.name != name) continue;
    item.score += each.score;
    if (type_ == Type::kHash)
      item.value = DigitsOf(IntegerIn(item.value).value_or(0) + each.integer, change_);
  }
  return item;
}

[[gnu::flatten]] void SmallCollection::AddSum(const Counter& counter, Element& element) {
  if (type_ == Type::kSortedSet) {
    element.order = OrderOf(counter.SumOfScores(ScoreOf(element.order)));
  } else if (const auto base = IntegerIn(element.value)) {
    element.value = DigitsOf(counter.Sum(*base), change_);
  }
}

// Adds the stored increments to the items in `copy_`, and then makes those of `change_` again.
void SmallCollection::AddCounts() {
  lacks_counts_ = false;
  const auto increments = std::exchange(change_.added, {});
  const ElementCounters none;
  const ElementCounters& counters = container_ == nullptr ? none : container_->element_counters;
  if (!is_copy_) size_ = packed_.empty() ? items_.size() : packed_.count;
  CounterFinder finder(counters, type_);
  copy_.reserve(size_ + finder.size() + 1);
  CopyItems();
  boost::container::small_vector<bool, kFewItems> has_element(counters.size());
  for (size_t i = 0, left = finder.size(); i < copy_.size() && left > 0; ++i) {
    const auto counter = copy_[i].type == kGap ? std::nullopt : finder.Find(copy_[i].name);
    if (!counter || std::exchange(has_element[*counter], true)) continue;
    AddSum(counters[*counter].counter, copy_[i]);
    --left;
  }
  for (size_t i = 0; i < counters.size(); ++i) {
    const ElementCounter& each = counters[i];
    if (has_element[i] || each.type != type_ || !each.counter.IsLive()) continue;
    AddSum(each.counter, copy_.emplace_back(ZeroOf(type_, each.name, next_order_++)));
    ++size_;
  }
  is_untidy_ |= type_ == Type::kSortedSet;
  for (const ElementsChange::Added& each : increments)
    type_ == Type::kHash ? AddInteger(each.name, each.integer) : AddScore(each.name, each.score);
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
  if (lacks_counts_) AddCounts();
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
  if (lacks_counts_) AddCounts();
  if (!packed_.empty()) return LookInPacked(name);
  const std::span<const Element> items = UntidyItems();
  if (index_ == nullptr && items.size() > kFewItems && ++lookups_ > kFewLookups) {
    index_ = std::make_unique<Index>(items);
  }
  if (index_ != nullptr) return index_->Find(name);
  for (size_t i = 0; i < items.size(); ++i) {
    if (IsSameName(items[i].name, name) && items[i].type != kGap) return i;
  }
  return std::nullopt;
}

std::optional<Item> SmallCollection::Find(std::string_view name) {
  if (lacks_counts_ && lookups_ < kFewWalks && change_.added.size() < kFewChanges)
    return FindAndCount(name);
  const auto place = Look(name);
  if (!place) return std::nullopt;
  return Show(Found(*place));
}

void SmallCollection::ForEachHidden(std::string_view name, const Each& each) {
  const ItemSiblings* const item = SiblingsNamed(siblings_, name);
  for (size_t i = 1; item != nullptr && !item->was_replaced && i < item->versions.size(); ++i)
    each(Show(item->versions[i]));
}

std::optional<uint64_t> SmallCollection::RankOf(std::string_view name) {
  if (!IsPacked()) Items();
  return Look(name);
}

Item SmallCollection::At(uint64_t rank) {
  return Show(OfRank(rank));
}

void SmallCollection::Range(uint64_t first, uint64_t count, const Each& each) {
  if (AreAsPacked(first, count)) {
    PackedWalk walk(packed_);
    walk.Advance(first);
    for (uint64_t i = 0; i < count && walk.Next(); ++i) {
      const Item item =
          type_ == Type::kList ? Item{.value = ReadValueInList(walk)} : walk.ReadNamed();
      if (i == 0 && type_ == Type::kStream) bookmark_ = {first, walk.begin(), item.name};
      each(item);
    }
    is_damaged_ = is_damaged_ || walk.is_damaged();
    return;
  }
  // Each XADD of a block looks at the end of its stream.
  if (!packed_.empty() && !lacks_counts_ && change_.dropped.empty() && first < size_ &&
      count == size_ - first && std::max<size_t>(count, change_.puts.size()) <= kFewLookups) {
    const auto last = LastWithPuts(packed_, change_, count);
    is_damaged_ = is_damaged_ || last.empty();
    for (const Element& element : last) each(Show(element));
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
  if (AreAsPacked(first, 1)) {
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

// Returns how many packed items come before the first one for whose walk `is_before` is false.
template <typename IsBefore>
uint64_t SmallCollection::CountInPacked(const IsBefore& is_before) {
  const PackedPoint point = PartitionPointOf(packed_, is_before);
  is_damaged_ = is_damaged_ || point.is_damaged;
  return point.rank;
}

uint64_t SmallCollection::CountBelow(double score, bool with_equal) {
  const ItemOrder order = OrderOf(score);
  if (IsPacked())
    return CountInPacked(
        [=](PackedWalk& at) { return with_equal ? at.order() <= order : at.order() < order; });
  const std::span<const Element> items = Items();
  const auto end = with_equal ? std::ranges::upper_bound(items, order, {}, &Element::order)
                              : std::ranges::lower_bound(items, order, {}, &Element::order);
  return static_cast<uint64_t>(end - items.begin());
}

uint64_t SmallCollection::CountBefore(std::string_view member, bool with_equal) {
  if (type_ == Type::kStream) return CountBeforeInStream(member, with_equal);
  const auto is_before = [=](std::string_view name) {
    return with_equal ? name <= member : name < member;
  };
  if (IsPacked()) return CountInPacked([&](PackedWalk& at) { return is_before(at.ReadName()); });
  const std::span<const Element> items = Items();
  const auto end = std::ranges::partition_point(items, is_before, &Element::name);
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
  return CountInPacked([&](PackedWalk& at) {
    const ItemOrder here = at.order();
    return here < order || (here == order && is_before(at.Read()));
  });
}

// ---- changes

Element SmallCollection::New(ElementsChange::Put put) {
  put.number = options_.next_number++;
  put.name = Lasting(put.name);
  put.value = Lasting(put.value);
  if (IsPacked()) change_.found_at = found_at_;
  MakeRoomForOne(change_.puts);
  change_.puts.push_back(put);
  return NewElementOf(put, type_);
}

void SmallCollection::Append(const Element& element) {
  ++size_;
  if (!is_copy_) return;
  if (index_ != nullptr) index_->Add(element.name, copy_.size());
  is_untidy_ = is_untidy_ || (!copy_.empty() && StandsBefore(element, copy_.back()));
  MakeRoomForOne(copy_);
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
                          : IsSortedByName(type_)   ? 0
                                                    : next_order_++;
  const Element element =
      New({.order = order, .name = item.name, .value = item.value, .expire_at = item.expire_at});
  place ? ReplaceAt(*place, element) : Append(element);
}

void SmallCollection::PutOwned(std::string_view name, std::string value, bool lasts) {
  constexpr size_t kShortValue = 64;  // a longer string keeps its address when it is moved
  const bool was_lasting = std::exchange(options_.lasts, false);
  if (lasts && value.size() > kShortValue) {
    if (!owned_values_) owned_values_ = std::make_unique<decltype(owned_values_)::element_type>();
    std::string& kept = (*owned_values_)[std::string(name)];
    kept.swap(value);
    Put({.name = change_.OwnCopy(name), .value = kept});
  } else {
    const std::string_view both = Keep(std::move(value.append(name)));
    Put({.name = both.substr(both.size() - name.size()),
         .value = both.substr(0, both.size() - name.size())});
  }
  options_.lasts = was_lasting;
}

ElementsChange SmallCollection::TakeChange() {
  if (owned_values_) {
    for (auto& [name, value] : *owned_values_) change_.Own(std::move(value));
    owned_values_.reset();
  }
  return std::move(change_);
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
  if (!may_be_counted || !packed_.empty()) return shown.value;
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
  Count({.name = name, .integer = delta},
        {.name = name,
         .value = DigitsOf(base.value_or(0) + delta, change_),
         .expire_at = item ? item->expire_at : kNoExpiry},
        /*is_new=*/!item);
}

void SmallCollection::AddScore(std::string_view name, double delta) {
  name = Lasting(name);
  const auto item = Find(name);
  Count({.name = name, .score = delta}, {.name = name, .score = (item ? item->score : 0) + delta},
        /*is_new=*/!item);
}

// Notes an increment; `sum` is the item after it. The item is put with the sum as its value, and
// gets no counter, if `options_.counts` is off or this command or atomic block has put the item.
void SmallCollection::Count(const ElementsChange::Added& added, const Item& sum, bool is_new) {
  const auto was_not_put = [&] {
    const Element* const element = packed_.empty() ? FindStored(added.name) : nullptr;
    return element == nullptr || !IsNew(*element);
  };
  if (options_.counts && !is_copy_ && (lacks_counts_ || change_.empty()) && was_not_put()) {
    lacks_counts_ = true;
    size_ += is_new ? 1 : 0;
    return change_.added.push_back(added);
  }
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
  if (AreAsPacked(first, count)) {
    PackedWalk walk(packed_);
    walk.Advance(first);
    has_looked_ = false;
    for (uint64_t i = 0; i < count && walk.Next(); ++i) {
      NoteFound(walk);
      NoteGone(found_);
    }
    is_damaged_ = is_damaged_ || walk.is_damaged();
    size_ -= count;
    return;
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
