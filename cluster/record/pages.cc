#include "cluster/record/pages.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

size_t StoredBytesOf(const Element& element) {
  const size_t frame = element.type == Type::kList ? 4 : element.type == Type::kSet ? 7 : 11;
  return frame + element.name.size() + element.value.size();
}

size_t StoredBytesOf(const ElementCounter& counter) {
  constexpr size_t kEntry = 20;
  return counter.name.size() + kEntry * counter.counter.entries().size();
}

// Returns the element's place, of which only the coarse bits need be right if `is_coarse`. The
// place of a stream's item is dear to work out, but its order has those bits.
ItemPlace PlaceAmongCuts(const Element& element, bool is_coarse) {
  return is_coarse && element.type == Type::kStream ? ItemPlace(element.order) : element.place();
}

// Returns the elements whose types have places in the range, and perhaps others.
std::span<const Element> ElementsNear(const Elements& elements, PageRange range) {
  if (elements.empty()) return {};
  const Type type = elements.front().type;
  const bool is_elsewhere =
      type == elements.back().type && type != Type::kExpiry && !QuarterOf(type).Overlaps(range);
  return {elements.data(), is_elsewhere ? 0 : elements.size()};
}

// Returns the place at which a page can be cut between two items, if there is one.
std::optional<ItemPlace> CutBetween(ItemPlace before, ItemPlace behind) {
  if (before.coarse != behind.coarse) return ItemPlace(behind.coarse);
  if (before.fine != behind.fine) return ItemPlace(behind.coarse, behind.fine);
  return before == behind ? std::nullopt : std::optional(behind);
}

// If the newest element of a list, stream or JSON array was pushed at an end of the page, returns a
// cut between that element and the older ones. Later pushes go beside the newest element, so the
// older page needs no room to grow and can stay full. Otherwise returns no cut.
std::optional<ItemPlace> CutBesidePush(const Elements& elements, bool is_overfull) {
  if (elements.size() < 2 || elements.front().type != elements.back().type) return {};
  const bool is_stream = elements.front().type == Type::kStream;
  if (!is_stream && elements.front().type != Type::kList && elements.front().type != Type::kJson)
    return {};
  const auto newest = std::ranges::max_element(elements, {}, &Element::dot);
  // A stream's head sorts behind its entries. It goes into the same page as the newest entry.
  const auto last =
      elements.end() - (is_stream && elements.back().order == kOrderOfStreamHead ? 2 : 1);
  if (newest != last && (is_stream || newest != elements.begin())) return {};
  const auto behind = newest == elements.begin() ? newest + 1 : newest;
  // An insertion within a JSON array moves its neighbours, which may overfill a page. An object's
  // members are not in the order of their places.
  if (newest->type == Type::kJson && (is_overfull || (behind - 1)->place() > behind->place()))
    return {};
  return CutBetween((behind - 1)->place(), behind->place());
}

}  // namespace

Container AsPaged(Container container) {
  if (container.paging) return container;
  Paging& paging = container.paging.emplace();
  if (container.context.empty()) return container;
  Container& page = paging.pages.emplace_back().container;
  page.context = container.context;
  page.own_contiguous = container.own_contiguous;
  page.element_counters.swap(container.element_counters);
  page.elements.swap(container.elements);
  for (; !page.elements.empty() && page.elements.back().type == Type::kExpiry;
       page.elements.pop_back())
    container.elements.push_front(page.elements.back());
  if (std::exchange(container.has_siblings, false)) NoteSiblings(page);
  return container;
}

Container SyncPaged(Container a, Container b) {
  OptionalPaging ours = std::exchange(a.paging, {});
  OptionalPaging theirs = std::exchange(b.paging, {});
  if (ours->cleared != theirs->cleared && !theirs->cleared.empty())
    ours->cleared = JoinCleared(ours->cleared, theirs->cleared);
  std::ranges::move(theirs->pages, std::back_inserter(ours->pages));
  Container both = Sync(a, b);
  both.paging = std::move(ours);
  return both;
}

bool ShowsPages(const Container& container, int64_t now_ms) {
  if (!container.paging) return false;
  return container.versions.empty() ? !container.counter.IsLive()
                                    : Winner(container, now_ms) == nullptr;
}

std::vector<Page> Cut(const Container& page, PageRange range, std::span<const ItemPlace> cuts) {
  std::vector<Page> parts(cuts.size() + 1);
  const auto index_at = [cuts](ItemPlace place) {
    return static_cast<size_t>(std::ranges::upper_bound(cuts, place) - cuts.begin());
  };
  const auto is_coarse = [](ItemPlace border) { return border == ItemPlace(border.coarse); };
  const bool are_coarse = is_coarse(range.first) && is_coarse(range.last.next()) &&
                          std::ranges::all_of(cuts, is_coarse);
  std::vector<std::pair<const Element*, size_t>> placed;
  const std::span<const Element> elements = ElementsNear(page.elements, range);
  placed.reserve(elements.size());
  std::vector<size_t> counts(parts.size());
  for (const Element& element : elements) {
    if (element.type == Type::kExpiry) continue;
    const ItemPlace place = PlaceAmongCuts(element, are_coarse);
    if (range.Has(place)) ++counts[placed.emplace_back(&element, index_at(place)).second];
  }
  for (size_t i = 0; i < parts.size(); ++i) parts[i].container.elements.reserve(counts[i]);
  for (const auto& [element, part] : placed) parts[part].container.elements.push_back(*element);
  for (const ElementCounter& counter : page.element_counters) {
    const ItemPlace place = counter.place();
    if (range.Has(place)) parts[index_at(place)].container.element_counters.push_back(counter);
  }
  for (size_t i = 0; i < parts.size(); ++i) {
    parts[i].range = {i == 0 ? range.first : cuts[i - 1],
                      i == cuts.size() ? range.last : cuts[i].previous()};
    Container& part = parts[i].container;
    if (IsPlanted(Mutation::kSplitsWithoutContext) && StoredBytesOfItems(part) == 0) continue;
    part.context = page.context;
    part.own_contiguous = page.own_contiguous;
    if (page.has_siblings) NoteSiblings(part);
  }
  return parts;
}

bool AreCutsOf(PageRange range, std::span<const ItemPlace> cuts) {
  ItemPlace before = range.first;
  return std::ranges::all_of(
      cuts, [&](ItemPlace cut) { return std::exchange(before, cut) < cut && cut <= range.last; });
}

Container PartOf(const Container& page, PageRange range) {
  return std::move(Cut(page, range, {}).front().container);
}

void JoinPages(Container& page, const Container& other) {
  page.elements.insert(page.elements.end(), other.elements.begin(), other.elements.end());
  PutInOrder(page.elements);
  for (const ElementCounter& each : other.element_counters)
    MakeCounter(page.element_counters, each.type, each.name).counter = each.counter;
  page.has_siblings |= other.has_siblings;
  page.context.Join(other.context);
  page.own_contiguous = false;
}

std::vector<ItemPlace> CutsOf(const Container& page, size_t page_bytes) {
  const size_t total = StoredBytesOfItems(page);
  if (total <= page_bytes) return {};
  std::vector<ItemPlace> cuts;
  const size_t parts = total / (page_bytes - page_bytes / 4) + 1;
  const bool is_overfull = 5 * total > 7 * page_bytes;
  if (const auto cut = parts == 2 ? CutBesidePush(page.elements, is_overfull) : std::nullopt)
    return {*cut};
  std::vector<std::pair<ItemPlace, size_t>> items;
  items.reserve(page.elements.size() + page.element_counters.size());
  for (const Element& each : page.elements) items.emplace_back(each.place(), StoredBytesOf(each));
  for (const ElementCounter& each : page.element_counters)
    items.emplace_back(each.place(), StoredBytesOf(each));
  if (!std::ranges::is_sorted(items)) std::ranges::sort(items);
  size_t filled = items.front().second;
  for (size_t i = 1; i < items.size(); ++i) {
    const auto [place, bytes] = items[i];
    const bool is_full = filled >= total / parts || filled + bytes > page_bytes;
    if (const auto cut = is_full ? CutBetween(items[i - 1].first, place) : std::nullopt) {
      cuts.push_back(*cut);
      filled = 0;
    }
    filled += bytes;
  }
  return cuts;
}

size_t StoredBytesOfItems(const Container& container) {
  size_t bytes = 0;
  for (const Element& each : container.elements) bytes += StoredBytesOf(each);
  for (const ElementCounter& each : container.element_counters) bytes += StoredBytesOf(each);
  return bytes;
}

DotList LiveDotsOfItems(const Container& page) {
  DotList dots;
  dots.reserve(page.elements.size());
  for (const Element& element : page.elements) dots.push_back(element.dot);
  for (const ElementCounter& each : page.element_counters) {
    for (const Counter::Entry& entry : each.counter.entries()) {
      if (entry.IsLive()) dots.push_back(entry.last());
    }
  }
  return dots;
}

// Trims are of lists and streams, which have no counters.
bool DropCleared(Container& page, const ClearedDots& cleared) {
  const auto is_trimmed = [&cleared](const Element& each) { return cleared.HasTrimmed(each); };
  const bool has_trimmed = cleared.trims() > 0 && EraseElements(page.elements, is_trimmed) > 0;
  if (has_trimmed && page.has_siblings) NoteSiblings(page);
  return DropIf(page, [&cleared](Dot dot) { return cleared.everywhere().Has(dot); }) || has_trimmed;
}

bool DropIf(Container& page, const std::function<bool(Dot)>& goes) {
  bool any = EraseElements(page.elements, [&](const Element& each) { return goes(each.dot); }) > 0;
  if (any && page.has_siblings) NoteSiblings(page);
  for (ElementCounter& each : page.element_counters) {
    each.counter.ResetIf([&](const Counter::Entry& entry) {
      const bool is_reset = goes(entry.last());
      any |= is_reset;
      return is_reset;
    });
  }
  return any;
}

}  // namespace cartwheel::cluster
