// Which page of a large collection holds an item. Each item has a 64-bit place that never changes:
// two bits for its type, then the hash of its name or, in a list, the beginning of its position. So
// each type has a *quarter* of all places. A page holds a range of places within one quarter.
//
//   | streams : lists | sets | sorted sets | hashes |
//
// Streams have the first eighth of the lists' quarter, which a list would reach only after 6
// trillion pushes. A page of a list may cover these places too. When such a page gets an item of a
// stream, the page is split behind kLastStreamPlace.
#pragma once

#include <boost/container/small_vector.hpp>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "cluster/base/scan_place.h"
#include "cluster/record/item.h"
#include "cluster/record/type.h"

namespace cartwheel::cluster {

using ItemPlace = uint64_t;
inline constexpr int kPlaceBitsOfItem = 62;

struct PageRange {
  ItemPlace first = 0;
  ItemPlace last = UINT64_MAX;

  bool Has(ItemPlace place) const { return first <= place && place <= last; }
  bool Overlaps(PageRange other) const { return first <= other.last && other.first <= last; }
  auto operator<=>(const PageRange&) const = default;
};

using PageRanges = boost::container::small_vector<PageRange, 1>;

inline constexpr int kPlaceBitsOfStream = 59;
inline constexpr ItemPlace kLastStreamPlace = (ItemPlace{1} << kPlaceBitsOfStream) - 1;
inline constexpr size_t kQuarters = 4;

// If concurrent writes gave a key several of these types, the first one in this list is shown. The
// first four entries are also the types of the four quarters, in the order of their places.
inline constexpr Type kCollectionTypes[] = {Type::kList, Type::kSet, Type::kSortedSet, Type::kHash,
                                            Type::kStream};

constexpr PageRange QuarterOf(ItemPlace place) {
  constexpr ItemPlace kWithin = (ItemPlace{1} << kPlaceBitsOfItem) - 1;
  return {place & ~kWithin, place | kWithin};
}
// Returns the quarter of this type. The type must not be kStream, which has no quarter of its own.
constexpr PageRange QuarterOf(Type type) {
  return QuarterOf((static_cast<ItemPlace>(type) - 1) << kPlaceBitsOfItem);
}
constexpr Type TypeAt(ItemPlace place) {
  return place <= kLastStreamPlace ? Type::kStream : kCollectionTypes[place >> kPlaceBitsOfItem];
}
// Returns the type of the items that a stored page may have.
constexpr Type TypeOfPage(PageRange range) {
  return TypeAt(range.last);
}
constexpr bool IsPageRange(PageRange range) {
  return range.first <= range.last && QuarterOf(range.first).Has(range.last);
}

// Returns the place of an item. For an item of a list, `order` must be given. For an item of a
// stream it is optional, and only saves computing it from the name. Other types ignore it.
ItemPlace ItemPlaceOf(Type type, std::string_view name, ItemOrder order = 0);

// The position of an item in a scan, such as HSCAN, is 1 + the first kScanBitsOfItem bits of its
// name's hash. The position 0 is reserved for the beginning of the scan.
inline constexpr int kScanBitsOfItem = 47;
ScanPlace ScanPlaceOfItem(std::string_view name);

}  // namespace cartwheel::cluster
