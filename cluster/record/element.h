// An element is one version of one item of a collection, together with the item's name. It never
// changes, and is kept in the container of its key, as the versions of a string are.
//
// The elements of a container stand in order: by type, then by their ItemOrder, name and dot. So a
// sorted set, a list and the fields of a hash are stored as they are shown, and two replicas are
// merged in one pass.
#pragma once

#include <algorithm>
#include <boost/container/devector.hpp>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/context.h"
#include "cluster/record/counter.h"
#include "cluster/record/dot.h"
#include "cluster/record/hlc.h"
#include "cluster/record/item.h"
#include "cluster/record/list_position.h"
#include "cluster/record/page_range.h"
#include "cluster/record/type.h"

namespace cartwheel::cluster {

struct Element {
  Dot dot;  // the write that made this element
  Hlc hlc;  // the time of the write; 0 if no other write can give the item another value
  Type type = Type::kHash;
  ExpireAt expire_at : 56 = kNoExpiry;  // when a hash's field expires; shares 8 bytes with `type`
  // The item's sort key (item.h). An element of the type kExpiry has the time of the expiry here.
  ItemOrder order = 0;
  // The item's name, such as a field or a member. An item of a list has the rest of its position
  // here (list_position.h), which is mostly empty.
  std::string_view name{};
  std::string_view value{};

  // Returns the place that says which page holds the item. Do not call it for the type kExpiry.
  ItemPlace place() const { return ItemPlaceOf(type, name, order); }
  bool operator==(const Element&) const = default;
};

inline bool StandsBefore(const Element& a, const Element& b) {
  if (a.type != b.type) return a.type < b.type;
  if (a.order != b.order) return a.order < b.order;
  const auto by_name = a.type == Type::kList ? ComparePositions(a, b) : a.name <=> b.name;
  return by_name != 0 ? by_name < 0 : a.dot < b.dot;
}

// Whether a command or an atomic block has just put the element, so that it has no real dot yet.
inline bool IsNew(const Element& element) {
  return element.dot.actor == ActorId{};
}

inline bool Expires(const Element& element) {
  return element.expire_at != kNoExpiry;
}

// Whether every element of this type carries the time of its write, which chooses among siblings.
// Sets need no time, as a member has no value. An item of a list needs one only after LSET.
constexpr bool HasTimedItems(Type type) {
  return type >= Type::kSortedSet && type <= Type::kChunkedString;
}

// Whether other elements with the same type and name would be versions of the same item. In a list,
// that holds only for an item whose value was replaced (IsWholePath).
inline bool MayHaveSiblings(const Element& element) {
  return element.type == Type::kList ? IsWholePath(element.name) : element.type != Type::kExpiry;
}

// Elements, sorted by StandsBefore. It is a devector because lists grow and shrink at both ends.
using Elements = boost::container::devector<Element>;

// Erases the elements for which `goes(element)` is true, and returns their number.
template <typename Predicate>
size_t EraseElements(Elements& elements, const Predicate& goes) {
  const auto gone = std::remove_if(elements.begin(), elements.end(), goes);
  const auto count = static_cast<size_t>(elements.end() - gone);
  elements.erase(gone, elements.end());
  return count;
}

inline void PutInOrder(Elements& elements) {
  if (std::is_sorted(elements.begin(), elements.end(), StandsBefore)) return;
  std::sort(elements.begin(), elements.end(), StandsBefore);
}

// The `order` of a kExpiry element that means "never expires", as PERSIST writes it. It is the
// largest order, so it wins over concurrent expiries: the latest expiry is in force.
inline constexpr ItemOrder kNeverExpires = ~ItemOrder{0};

// The increments of one field of a hash or of one member of a sorted set. They are kept apart from
// the item's versions, and their sum is added to the version that is shown.
struct ElementCounter {
  Type type = Type::kHash;
  std::string name;
  Counter counter;

  ItemPlace place() const { return ItemPlaceOf(type, name); }
  bool operator==(const ElementCounter&) const = default;
};
// The counters of a container's items, sorted by type and name.
using ElementCounters = std::vector<ElementCounter>;

// Returns the counter of the item with this type and name, or nullptr if there is none.
const ElementCounter* FindCounter(const ElementCounters& counters, Type type,
                                  std::string_view name);
ElementCounter& MakeCounter(ElementCounters& counters, Type type, std::string_view name);
// Merges the counters of two containers, whose contexts are `of_a` and `of_b`. An entry is dropped
// if one container lacks it although its context covers the entry's last increment. The entry was
// then reset and forgotten in that container (docs/internals/versions.md: R10).
ElementCounters SyncCounters(const ElementCounters& a, const Context& of_a,
                             const ElementCounters& b, const Context& of_b);
// Calls Counter::Reset for each item in `seen`. Creates the item's counter if `counters` lacks it.
void ResetCounters(ElementCounters& counters, const ElementCounters& seen);
// Calls Counter::NoteResetsKnownTo on each of the counters.
inline void NoteResetsKnownTo(ElementCounters& counters, Dot write) {
  for (ElementCounter& each : counters) each.counter.NoteResetsKnownTo(write);
}
ElementCounters WithoutResets(const ElementCounters& counters);
bool IsAnyLive(const ElementCounters& counters);
// Whether an entry of a counter is completely reset, and so waits to be forgotten.
bool HasResetEntry(const ElementCounters& counters);

}  // namespace cartwheel::cluster
