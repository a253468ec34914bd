// One version of one item of a collection: a version with a name. It is immutable, and lives in the
// container of its key like the versions of a string.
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
  Dot dot;  // of the write
  Hlc hlc;  // of the write; 0 where no other write can give the item another value
  Type type = Type::kHash;
  ExpireAt expire_at : 56 = kNoExpiry;  // of a field; it fills the bytes beside `type`
  // The item's sort key (item.h). In an element of the type kExpiry it is the time.
  ItemOrder order = 0;
  // Of an item of a list: the rest of its position (list_position.h), which is mostly empty.
  std::string_view name{};
  std::string_view value{};

  ItemPlace place() const { return ItemPlaceOf(type, name, order); }  // not for the type kExpiry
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

// Whether all items of the type have the time of their write. A member of a set has no other
// value, and neither has an item of a list until it is set anew.
constexpr bool HasTimedItems(Type type) {
  return type == Type::kHash || type == Type::kSortedSet || type == Type::kStream;
}

// Whether elements with its type and name are versions of one item.
inline bool MayHaveSiblings(const Element& element) {
  return element.type == Type::kList ? IsWholePath(element.name) : element.type != Type::kExpiry;
}

// In their order. Lists grow and shrink at both ends.
using Elements = boost::container::devector<Element>;

// Returns how many went.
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

// The ItemOrder of an expiry that never comes, as PERSIST leaves it: the longest one is in force.
inline constexpr ItemOrder kNeverExpires = ~ItemOrder{0};

// What was counted in one field of a hash or for one member of a sorted set, besides its versions.
struct ElementCounter {
  Type type = Type::kHash;
  std::string name;
  Counter counter;

  ItemPlace place() const { return ItemPlaceOf(type, name); }
  bool operator==(const ElementCounter&) const = default;
};
// By type and name.
using ElementCounters = std::vector<ElementCounter>;

// nullptr: none.
const ElementCounter* FindCounter(const ElementCounters& counters, Type type,
                                  std::string_view name);
ElementCounter& MakeCounter(ElementCounters& counters, Type type, std::string_view name);
// Merges two lists of counters. An entry goes if one side lacks it although that side's context
// covers it: the entry was reset and forgotten there (docs/versions.md: R10).
ElementCounters SyncCounters(const ElementCounters& a, const Context& of_a,
                             const ElementCounters& b, const Context& of_b);
// As Counter::Reset, of each.
void ResetCounters(ElementCounters& counters, const ElementCounters& seen);
// As Counter::NoteResetsKnownTo, of each.
inline void NoteResetsKnownTo(ElementCounters& counters, Dot write) {
  for (ElementCounter& each : counters) each.counter.NoteResetsKnownTo(write);
}
ElementCounters WithoutResets(const ElementCounters& counters);
bool IsAnyLive(const ElementCounters& counters);

}  // namespace cartwheel::cluster
