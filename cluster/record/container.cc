#include "cluster/record/container.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <tuple>
#include <utility>

#include "cluster/record/pages.h"
#include "cluster/record/plain_key.h"
#include "cluster/record/retraction.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

bool DotBefore(const Version& version, Dot dot) {
  return version.dot < dot;
}

// Adds the dot of a new write of this replica to the context. Returns the first number of the dot's
// interval: from that number on, the actor has seen all of its own writes to the key.
uint64_t Note(Container& container, Dot dot) {
  uint64_t since = dot.number;
  if (container.own_contiguous) {
    since = container.context.Extend(dot);
  } else {
    container.context.Append(dot);
    container.own_contiguous = true;
  }
  return since;
}

// Returns `since` for Counter::Add, raised beyond the actor's entries that are fully reset. The
// increment then begins a new entry, and the reset ones can be forgotten
// (docs/internals/versions.md: R10).
uint64_t SinceOfItem(const Counter& counter, Dot dot, uint64_t since) {
  if (IsPlanted(Mutation::kContinuesResetCounts)) return since;
  for (const Counter::Entry& entry : counter.entries()) {
    if (entry.first.actor != dot.actor || entry.IsLive()) continue;
    since = std::max(since, entry.first.number + 1);
  }
  return since;
}

// Puts into `both` the elements of `a` and `b` that neither side has replaced or removed.
void SyncElements(const Container& a, const Container& b, Container& both) {
  const bool merges_all = IsPlanted(Mutation::kMergesAllItems);
  auto ours = a.elements.begin();
  auto theirs = b.elements.begin();
  bool is_all_of_a = true;
  bool is_all_of_b = true;
  both.elements.reserve(std::max(a.elements.size(), b.elements.size()));
  while (ours != a.elements.end() || theirs != b.elements.end()) {
    const bool ends = theirs == b.elements.end();
    if (ends || (ours != a.elements.end() && StandsBefore(*ours, *theirs))) {
      if (merges_all || !b.context.Covers(ours->dot)) {
        both.elements.push_back(*ours);
        is_all_of_b = false;
      }
      ++ours;
    } else if (ours == a.elements.end() || StandsBefore(*theirs, *ours)) {
      if (merges_all || !a.context.Covers(theirs->dot)) {
        both.elements.push_back(*theirs);
        is_all_of_a = false;
      }
      ++theirs;
    } else {
      both.elements.push_back(*ours);
      ++ours;
      ++theirs;
    }
  }
  // The search for siblings can be skipped if one side has all merged elements and has no siblings.
  const bool has_none = (is_all_of_a && !a.has_siblings) || (is_all_of_b && !b.has_siblings);
  if (!has_none) NoteSiblings(both);
}

auto Precedence(const Version& version) {
  const ExpireAt expire_at =
      version.expire_at == kNoExpiry ? std::numeric_limits<ExpireAt>::max() : version.expire_at;
  return std::tuple(version.hlc, version.value_dot, expire_at, version.dot);
}

// Returns the dot that ContainerOf has stored in `pages` (Seen::in_pages), or Dot{} if `pages` is
// empty. Returns nullopt if the pages hold anything else than one such dot.
std::optional<Dot> WriteInPages(std::span<const Page> pages) {
  if (pages.empty()) return Dot{};
  const auto intervals = pages[0].container.context.intervals();
  if (pages.size() != 1 || intervals.size() != 1) return std::nullopt;
  const Dot write{intervals[0].actor, intervals[0].last};
  Page expected;
  expected.container.context.Append(write);
  return pages[0] == expected ? std::optional(write) : std::nullopt;
}

}  // namespace

Paging& OptionalPaging::emplace() {
  paging_.reset(new Paging());
  return *paging_;
}

void OptionalPaging::CopyFrom(const OptionalPaging& other) {
  emplace() = *other.paging_;
}

void OptionalPaging::Delete::operator()(Paging* paging) const {
  delete paging;
}

bool OptionalPaging::operator==(const OptionalPaging& other) const {
  return *this && other ? *paging_ == *other.paging_ : !*this && !other;
}

// The elements of a root are expiries. An expiry alone counts as a collection here, since the pages
// with the items may not have arrived yet.
bool Container::HoldsPagedCollection() const {
  return paging->type != Type::kString || !elements.empty() ||
         std::ranges::any_of(paging->pages, &Container::HoldsCollection, &Page::container);
}

bool Container::HoldsChunkedString() const {
  return paging ? paging->type == Type::kChunkedString
                : !elements.empty() && elements.front().type == Type::kChunkedString;
}

const Version* Container::Find(Dot dot) const {
  const auto at = std::lower_bound(versions.begin(), versions.end(), dot, DotBefore);
  return at == versions.end() || at->dot != dot ? nullptr : &*at;
}

bool Container::Has(const Element& element) const {
  return std::binary_search(elements.begin(), elements.end(), element, StandsBefore);
}

bool Container::IsConsistent() const {
  // Mostly one actor has written all elements, so the context is one interval.
  const Context::Interval first =
      context.empty() ? Context::Interval{{}, 1, 0} : context.intervals()[0];
  const auto is_covered = [&](Dot dot) {
    return (dot.actor == first.actor && first.first <= dot.number && dot.number <= first.last) ||
           context.Covers(dot);
  };
  for (size_t i = 0; i < elements.size(); ++i) {
    if (i > 0 && !StandsBefore(elements[i - 1], elements[i])) return false;
    if (!is_covered(elements[i].dot)) return false;
  }
  const auto covers = [&](const Counter::Entry& entry) {
    return is_covered(entry.first) && is_covered(entry.last());
  };
  for (const ElementCounter& each : element_counters) {
    if (!std::ranges::all_of(each.counter.entries(), covers)) return false;
  }
  for (size_t i = 0; i < versions.size(); ++i) {
    if (i > 0 && !(versions[i - 1].dot < versions[i].dot)) return false;
    if (!context.Covers(versions[i].dot)) return false;
    if (versions[i].is_decided()) {
      if (versions[i].value_dot.number == 0 || versions[i].value_dot.number > decision)
        return false;
    } else if (versions[i].value_dot != versions[i].dot && !context.Covers(versions[i].value_dot)) {
      return false;
    }
  }
  return std::ranges::all_of(counter.entries(), covers);
}

void Container::clear() {
  versions.clear();
  counter.clear();
  elements.clear();
  element_counters.clear();
  has_siblings = false;
  context.clear();
  own_contiguous = false;
  paging.reset();
  decision = 0;
}

void Seen::Join(const Seen& other) {
  if (other.in_pages && (!in_pages || *other.in_pages != Dot{})) in_pages = other.in_pages;
  if (in_pages) {
    element_counters.clear();
  } else if (!element_counters.empty() || !other.element_counters.empty()) {
    element_counters =
        SyncCounters(element_counters, context, other.element_counters, other.context);
  }
  context.Join(other.context);
  counter.Join(other.counter);
}

void Seen::Assign(const Container& container) {
  context = container.context;
  counter = container.counter;
  counter.DropResets();
  in_pages = container.paging ? std::optional(Dot{}) : std::nullopt;
  element_counters.clear();
  if (!in_pages && !container.element_counters.empty())
    element_counters = WithoutResets(container.element_counters);
}

void Seen::Assign(const PlainKey& key) {
  clear();
  if (!key.empty()) context.AppendInterval(key.writes);
  if (key.count) counter.AppendEntry({key.count->first, key.count->total, {}});
}

void Seen::clear() {
  context.clear();
  counter.clear();
  element_counters.clear();
  in_pages.reset();
}

Seen SeenOf(const Container& container) {
  Seen seen;
  seen.Assign(container);
  return seen;
}

Container ContainerOf(const Seen& seen) {
  Container container;
  container.context = seen.context;
  container.counter = seen.counter;
  container.element_counters = seen.element_counters;
  if (!seen.in_pages) return container;
  Paging& paging = container.paging.emplace();
  if (*seen.in_pages != Dot{}) paging.pages.emplace_back().container.context.Append(*seen.in_pages);
  return container;
}

std::optional<Seen> SeenIn(Container container) {
  const auto has_resets = [](const Counter& counter) {
    return std::ranges::any_of(counter.entries(),
                               [](const Counter::Entry& entry) { return entry.reset.number != 0; });
  };
  if (!container.versions.empty() || !container.elements.empty() || container.decision != 0 ||
      has_resets(container.counter) ||
      std::ranges::any_of(container.element_counters, has_resets, &ElementCounter::counter)) {
    return std::nullopt;
  }
  if (container.paging) {
    const std::optional<Dot> in_pages = WriteInPages(container.paging->pages);
    if (!in_pages || !container.paging->cleared.empty() || !container.element_counters.empty())
      return std::nullopt;
    return Seen{std::move(container.context), std::move(container.counter), {}, in_pages};
  }
  return Seen{std::move(container.context), std::move(container.counter),
              std::move(container.element_counters)};
}

Container Sync(const Container& a, const Container& b) {
  Container both;
  if (a.paging || b.paging) [[unlikely]] {
    both = SyncPaged(AsPaged(a), AsPaged(b));
    return both;
  }
  if (!a.elements.empty() || !b.elements.empty()) SyncElements(a, b, both);
  if (!a.element_counters.empty() || !b.element_counters.empty()) {
    both.element_counters =
        SyncCounters(a.element_counters, a.context, b.element_counters, b.context);
  }
  auto ours = a.versions.begin();
  auto theirs = b.versions.begin();
  while (ours != a.versions.end() || theirs != b.versions.end()) {
    if (theirs == b.versions.end() || (ours != a.versions.end() && ours->dot < theirs->dot)) {
      if (!b.context.Covers(ours->dot)) both.versions.push_back(*ours);
      ++ours;
    } else if (ours == a.versions.end() || theirs->dot < ours->dot) {
      if (!a.context.Covers(theirs->dot)) both.versions.push_back(*theirs);
      ++theirs;
    } else {
      both.versions.push_back(*ours);
      ++ours;
      ++theirs;
    }
  }
  both.counter = a.counter;
  both.counter.Join(b.counter);
  both.context = a.context;
  both.context.Join(b.context);
  both.own_contiguous = a.own_contiguous || b.own_contiguous;
  NoteDecision(both, std::max(a.decision, b.decision));
  DropRetracted(both);
  return both;
}

void NoteDecision(Container& container, DecisionNumber decision) {
  container.decision = std::max(container.decision, decision);
  if (container.decision == 0 || IsPlanted(Mutation::kKeepsForks)) return;
  const auto is_outdated = [&](const Version& each) {
    return IsOutdated(each, container.decision);
  };
  auto& versions = container.versions;
  versions.erase(std::remove_if(versions.begin(), versions.end(), is_outdated), versions.end());
}

void Discard(Container& container, const Seen& seen) {
  const auto gone =
      std::remove_if(container.versions.begin(), container.versions.end(),
                     [&seen](const Version& version) { return seen.context.Covers(version.dot); });
  container.versions.erase(gone, container.versions.end());
  container.counter.Reset(seen.counter);
  EraseElements(container.elements,
                [&seen](const Element& element) { return seen.context.Covers(element.dot); });
  if (!container.paging) ResetCounters(container.element_counters, seen.element_counters);
  if (container.has_siblings) NoteSiblings(container);
  container.context.Join(seen.context);
}

void DiscardAll(Container& container) {
  container.versions.clear();
  container.counter.ResetAll();
  container.elements.clear();
  for (ElementCounter& each : container.element_counters) each.counter.ResetAll();
  container.has_siblings = false;
}

void Put(Container& container, const Version& version) {
  Note(container, version.dot);
  const auto at = std::lower_bound(container.versions.begin(), container.versions.end(),
                                   version.dot, DotBefore);
  container.versions.insert(at, version);
}

void NoteDeletion(Container& container, Dot dot) {
  Note(container, dot);
}

void Increment(Container& container, Dot dot, int64_t delta) {
  const uint64_t since = Note(container, dot);
  container.counter.Add(dot, delta, since);
}

void Put(Container& container, const Element& element) {
  Note(container, element.dot);
  Elements& elements = container.elements;
  // Most new elements sort after all existing ones, so that case is checked first.
  const bool at_end = elements.empty() || StandsBefore(elements.back(), element);
  if (at_end) {
    elements.push_back(element);
  } else if (elements.size() == 1) {
    // In Boost 1.81, insert() before the only element trips a wrong assertion. This avoids it.
    const Element last = elements.front();
    elements.front() = element;
    elements.push_back(last);
  } else {
    elements.insert(std::lower_bound(elements.begin(), elements.end(), element, StandsBefore),
                    element);
  }
}

[[gnu::flatten]] void PutAll(Container& container, std::span<const Element> elements) {
  constexpr size_t kFew = 8;
  if (elements.size() <= kFew) {
    for (const Element& element : elements) Put(container, element);
    return;
  }
  // The last dot extends the interval of the first over all others.
  Note(container, elements.front().dot);
  Note(container, elements.back().dot);
  Elements& all = container.elements;
  const auto kept = std::ssize(all);
  all.insert(all.end(), elements.begin(), elements.end());
  const auto added = all.begin() + kept;
  const auto before = [](const Element& a, const Element& b) { return StandsBefore(a, b); };
  if (!std::is_sorted(added, all.end(), before)) std::sort(added, all.end(), before);
  if (kept == 0 || StandsBefore(*std::prev(added), *added)) return;
  Elements merged;
  merged.reserve_back(all.size());
  std::merge(all.begin(), added, added, all.end(), std::back_inserter(merged), before);
  all = std::move(merged);
}

void Drop(Container& container, std::span<const Dot> dots) {
  if (dots.empty()) return;
  DotList sorted(dots.begin(), dots.end());
  std::ranges::sort(sorted);
  EraseElements(container.elements,
                [&](const Element& each) { return std::ranges::binary_search(sorted, each.dot); });
}

void ResetCount(Container& container, Type type, std::string_view name) {
  if (FindCounter(container.element_counters, type, name) == nullptr) return;
  MakeCounter(container.element_counters, type, name).counter.ResetAll();
}

void IncrementField(Container& container, std::string_view field, Dot dot, int64_t delta) {
  const uint64_t since = Note(container, dot);
  Counter& counter = MakeCounter(container.element_counters, Type::kHash, field).counter;
  counter.Add(dot, delta, SinceOfItem(counter, dot, since));
}

void IncrementScore(Container& container, std::string_view member, Dot dot, double delta) {
  const uint64_t since = Note(container, dot);
  Counter& counter = MakeCounter(container.element_counters, Type::kSortedSet, member).counter;
  counter.AddScore(dot, delta, SinceOfItem(counter, dot, since));
}

void NoteSiblings(Container& container) {
  std::vector<std::pair<Type, std::string_view>> names;
  for (const Element& element : container.elements) {
    if (MayHaveSiblings(element)) names.emplace_back(element.type, element.name);
  }
  std::ranges::sort(names);
  container.has_siblings = std::ranges::adjacent_find(names) != names.end();
}

ExpireAt ExpiryOfCollection(const Container& container) {
  constexpr ExpireAt kLongAgo = 1;
  if (container.paging && container.paging->type == Type::kRemains) return kLongAgo;
  if (container.elements.empty() || container.elements.back().type != Type::kExpiry) {
    return kNoExpiry;
  }
  const ItemOrder last = container.elements.back().order;
  return last == kNeverExpires ? kNoExpiry : static_cast<ExpireAt>(last);
}

bool IsShownBefore(const Version& a, const Version& b) {
  return Precedence(b) < Precedence(a);
}

const Version* Winner(const Container& container, int64_t now_ms) {
  const Version* winner = nullptr;
  for (const Version& version : container.versions) {
    if (IsExpired(version.expire_at, now_ms)) continue;
    if (winner == nullptr || IsShownBefore(version, *winner)) winner = &version;
  }
  return winner;
}

size_t BytesOf(const Container& container) {
  size_t bytes = 0;
  for (const Version& version : container.versions) bytes += version.bytes.size();
  for (const Element& element : container.elements) {
    bytes += element.name.size() + element.value.size();
  }
  for (const ElementCounter& each : container.element_counters) bytes += each.name.size();
  if (!container.paging) return bytes;
  for (const Page& page : container.paging->pages) bytes += BytesOf(page.container);
  return bytes;
}

}  // namespace cartwheel::cluster
