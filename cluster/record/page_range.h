// Which page of a large collection holds an item. Each item has a place that never changes: two
// bits for its type, then the hash of its name or, in a list, the beginning of its position. So
// each type has a *quarter* of all places. A page holds a range of places within one quarter.
//
//   | streams : documents : lists | sets | sorted sets | hashes |
//
// Streams and JSON documents have the beginning of the lists' quarter, which a list would reach
// only after 6 trillion pushes. A page of a list may cover these places too. When such a page gets
// an item of one of those types, the page is split behind that type's last place. The place of a
// document's item is the first 15 bytes of its name.
//
// A place has 64 *coarse* bits, and then 64 *fine* ones, which only streams and documents use.
// Pages are split between coarse places wherever that is possible. Such a range is stored and sent
// as its first and its last coarse place. Any other range is the numbers 1 and
// 0, and then both parts of both places.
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

struct ItemPlace {
  uint64_t coarse = 0;
  uint64_t fine = 0;

  ItemPlace() = default;
  constexpr explicit ItemPlace(uint64_t coarse_bits, uint64_t fine_bits = 0)
      : coarse(coarse_bits), fine(fine_bits) {}

  // The last place is followed by the first.
  constexpr ItemPlace next() const {
    return ItemPlace(coarse + (fine == UINT64_MAX ? 1 : 0), fine + 1);
  }
  constexpr ItemPlace previous() const { return ItemPlace(coarse - (fine == 0 ? 1 : 0), fine - 1); }
  auto operator<=>(const ItemPlace&) const = default;
};
inline constexpr int kPlaceBitsOfItem = 62;
inline constexpr ItemPlace kFirstPlace;
inline constexpr ItemPlace kLastPlace(UINT64_MAX, UINT64_MAX);

struct PageRange {
  ItemPlace first = kFirstPlace;
  ItemPlace last = kLastPlace;

  // Returns the range of all places whose coarse bits are from `first` to `last`.
  static constexpr PageRange Coarse(uint64_t first, uint64_t last) {
    return {ItemPlace(first), ItemPlace(last, UINT64_MAX)};
  }
  constexpr bool is_coarse() const { return first.fine == 0 && last.fine == UINT64_MAX; }
  constexpr bool Has(ItemPlace place) const { return first <= place && place <= last; }
  bool Includes(PageRange other) const { return first <= other.first && other.last <= last; }
  bool Overlaps(PageRange other) const { return first <= other.last && other.first <= last; }
  auto operator<=>(const PageRange&) const = default;
};

// Encodes the range as words of 64 bits, and calls `put` with each.
inline constexpr size_t kMostRangeBytes = 6 * sizeof(uint64_t);
void PutRange(PageRange range, const auto& put) {
  const auto& [first, last] = range;
  if (range.is_coarse()) {
    for (const uint64_t word : {first.coarse, last.coarse}) put(word);
    return;
  }
  for (const uint64_t word :
       {uint64_t{1}, uint64_t{0}, first.coarse, first.fine, last.coarse, last.fine})
    put(word);
}
// Decodes the words that `take` returns. If they are ill-formed, the range ends before it begins.
PageRange TakeRange(const auto& take) {
  const uint64_t first = take();
  const uint64_t last = take();
  const PageRange coarse = PageRange::Coarse(first, last);
  if (first != 1 || last != 0) return coarse;
  const PageRange fine{ItemPlace{take(), take()}, ItemPlace{take(), take()}};
  return fine.is_coarse() ? coarse : fine;
}

using PageRanges = boost::container::small_vector<PageRange, 1>;

inline constexpr int kPlaceBitsOfStream = 59;
inline constexpr ItemPlace kFirstJsonPlace(uint64_t{1} << kPlaceBitsOfStream);
inline constexpr size_t kCoarseBytesOfJson = 7;
inline constexpr ItemPlace kFirstListPlace(kFirstJsonPlace.coarse +
                                           (uint64_t{1} << 8 * kCoarseBytesOfJson));
// The head of a stream has the last coarse place of streams.
inline constexpr ItemOrder kOrderOfStreamHead = kFirstJsonPlace.coarse - 1;
// No item has this place, since it would be an entry whose id has more than 64 bits.
inline constexpr ItemPlace kUnusedPlace(kOrderOfStreamHead - 1);
inline constexpr size_t kQuarters = 4;

// If concurrent writes gave a key several of these types, the first one in this list is shown. The
// first four entries are also the types of the four quarters, in the order of their places.
inline constexpr Type kCollectionTypes[] = {Type::kList, Type::kSet,    Type::kSortedSet,
                                            Type::kHash, Type::kStream, Type::kJson};

constexpr PageRange QuarterOf(ItemPlace place) {
  constexpr uint64_t kWithin = (uint64_t{1} << kPlaceBitsOfItem) - 1;
  return PageRange::Coarse(place.coarse & ~kWithin, place.coarse | kWithin);
}
constexpr PageRange QuarterOf(Type type) {
  if (type >= Type::kStream) type = Type::kList;
  return QuarterOf(ItemPlace((static_cast<uint64_t>(type) - 1) << kPlaceBitsOfItem));
}
constexpr Type TypeAt(ItemPlace place) {
  if (place >= kFirstListPlace) return kCollectionTypes[place.coarse >> kPlaceBitsOfItem];
  return place < kFirstJsonPlace ? Type::kStream : Type::kJson;
}
// Returns the type of the items that a stored page may have.
constexpr Type TypeOfPage(PageRange range) {
  return TypeAt(range.last);
}
constexpr bool IsPageRange(PageRange range) {
  return range.first <= range.last && QuarterOf(range.first).Has(range.last);
}

// Returns the place of an item. For an item of a list, `order` must be given. Other types
// ignore it.
ItemPlace ItemPlaceOf(Type type, std::string_view name, ItemOrder order = 0);

// The position of an item in a scan, such as HSCAN, is 1 + the first kScanBitsOfItem bits of its
// name's hash. The position 0 is reserved for the beginning of the scan.
inline constexpr int kScanBitsOfItem = 47;
ScanPlace ScanPlaceOfItem(std::string_view name);

}  // namespace cartwheel::cluster
