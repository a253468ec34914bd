// Which page of a large collection holds an item. Each item has a place that never changes: two
// bits of its type, then the hash of its name or, in a list, the beginning of its position. A page
// holds a range of places.
#pragma once

#include <compare>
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
  auto operator<=>(const PageRange&) const = default;
};

inline constexpr Type kCollectionTypes[] = {Type::kList, Type::kSet, Type::kSortedSet, Type::kHash};

constexpr PageRange RangeOfType(Type type) {
  const ItemPlace first = (static_cast<uint64_t>(type) - 1) << kPlaceBitsOfItem;
  return {first, first + ((uint64_t{1} << kPlaceBitsOfItem) - 1)};
}
constexpr Type TypeAt(ItemPlace place) {
  return kCollectionTypes[place >> kPlaceBitsOfItem];
}

// `order` counts only in a list.
ItemPlace ItemPlaceOf(Type type, std::string_view name, ItemOrder order = 0);

// Where a scan meets the item: 1 + the first bits of its hash. 0 is the beginning.
inline constexpr int kScanBitsOfItem = 47;
ScanPlace ScanPlaceOfItem(std::string_view name);

}  // namespace cartwheel::cluster
