// Which page of a large collection holds an item. Each item has a place that never changes: two
// bits for its type, then the hash of its name or, in a list, the beginning of its position. So
// each type has a *quarter* of all places. A page holds a range of places within one quarter.
//
//   | streams : documents : filters : strings : lists | sets | sorted sets | hashes |
//
// Four more types have the beginning of the lists' quarter, which a list would reach only after 6
// trillion pushes. A page of a list may cover these places too. When such a page gets an item of
// one of those types, the page is split behind that type's last place. The place of such an item
// is the beginning of its name, except in a stream.
//
// A place has 64 *coarse* bits, then 64 *fine* ones, and then a *tiebreak*. A client can choose
// many names with one coarse place. So a second hash, which it cannot steer, is the fine bits of a
// field or member, and the tiebreak of a member in a document.
//
// Pages are split between coarse places wherever that is possible. Such a range is stored and sent
// as its first and its last coarse place. Any other range is the number 1, or 2 if it needs the
// tiebreaks; then 0; and then these parts of both places.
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
  uint64_t tiebreak = 0;

  ItemPlace() = default;
  constexpr explicit ItemPlace(uint64_t coarse_bits, uint64_t fine_bits = 0,
                               uint64_t tiebreak_bits = 0)
      : coarse(coarse_bits), fine(fine_bits), tiebreak(tiebreak_bits) {}

  // The last place is followed by the first.
  constexpr ItemPlace next() const {
    if (tiebreak != UINT64_MAX) return ItemPlace(coarse, fine, tiebreak + 1);
    return ItemPlace(coarse + (fine == UINT64_MAX ? 1 : 0), fine + 1);
  }
  constexpr ItemPlace previous() const {
    if (tiebreak != 0) return ItemPlace(coarse, fine, tiebreak - 1);
    return ItemPlace(coarse - (fine == 0 ? 1 : 0), fine - 1, UINT64_MAX);
  }
  auto operator<=>(const ItemPlace&) const = default;
};
inline constexpr int kPlaceBitsOfItem = 62;
inline constexpr ItemPlace kFirstPlace;
inline constexpr ItemPlace kLastPlace = kFirstPlace.previous();

struct PageRange {
  ItemPlace first = kFirstPlace;
  ItemPlace last = kLastPlace;

  // Returns the range of all places whose coarse bits are from `first` to `last`.
  static constexpr PageRange Coarse(uint64_t first, uint64_t last) {
    return {ItemPlace(first), ItemPlace(last, UINT64_MAX, UINT64_MAX)};
  }
  constexpr bool needs_tiebreaks() const {
    return first.tiebreak != 0 || last.tiebreak != UINT64_MAX;
  }
  constexpr bool is_coarse() const {
    return first.fine == 0 && last.fine == UINT64_MAX && !needs_tiebreaks();
  }
  constexpr bool Has(ItemPlace place) const { return first <= place && place <= last; }
  bool Includes(PageRange other) const { return first <= other.first && other.last <= last; }
  bool Overlaps(PageRange other) const { return first <= other.last && other.first <= last; }
  auto operator<=>(const PageRange&) const = default;
};

// Encodes the range as words of 64 bits, and calls `put` with each.
inline constexpr size_t kMostRangeBytes = 8 * sizeof(uint64_t);
void PutRange(PageRange range, const auto& put) {
  if (range.is_coarse()) {
    for (const uint64_t word : {range.first.coarse, range.last.coarse}) put(word);
    return;
  }
  put(range.needs_tiebreaks() ? 2 : 1);
  put(0);
  for (const ItemPlace place : {range.first, range.last}) {
    put(place.coarse);
    put(place.fine);
    if (range.needs_tiebreaks()) put(place.tiebreak);
  }
}
// Decodes the words that `take` returns. If they are ill-formed, the range ends before it begins.
PageRange TakeRange(const auto& take) {
  const uint64_t first = take();
  const uint64_t last = take();
  const PageRange coarse = PageRange::Coarse(first, last);
  if ((first != 1 && first != 2) || last != 0) return coarse;
  const bool has_tiebreaks = first == 2;
  const PageRange fine{ItemPlace{take(), take(), has_tiebreaks ? take() : 0},
                       ItemPlace{take(), take(), has_tiebreaks ? take() : UINT64_MAX}};
  return fine.is_coarse() || fine.needs_tiebreaks() != has_tiebreaks ? coarse : fine;
}

using PageRanges = boost::container::small_vector<PageRange, 1>;

inline constexpr int kPlaceBitsOfStream = 59;
inline constexpr ItemPlace kFirstJsonPlace(uint64_t{1} << kPlaceBitsOfStream);
inline constexpr size_t kCoarseBytesOfJson = 7;
inline constexpr uint64_t kPlacesOfNames = uint64_t{1} << 8 * kCoarseBytesOfJson;
inline constexpr ItemPlace kFirstFilterPlace(kFirstJsonPlace.coarse + kPlacesOfNames);
// The anchor of a string has this place, and a page of its own.
inline constexpr ItemPlace kFirstStringPlace(kFirstFilterPlace.coarse + kPlacesOfNames);
inline constexpr ItemPlace kBehindAnchor(kFirstStringPlace.coarse + 1);
inline constexpr ItemPlace kFirstListPlace(kFirstStringPlace.coarse + kPlacesOfNames);
// The head of a stream has the last coarse place of streams.
inline constexpr ItemOrder kOrderOfStreamHead = kFirstJsonPlace.coarse - 1;
// No item has this place, since it would be an entry whose id has more than 64 bits.
inline constexpr ItemPlace kUnusedPlace(kOrderOfStreamHead - 1);
inline constexpr size_t kQuarters = 4;

// If concurrent writes gave a key several of these types, the first one in this list is shown. The
// first four entries are also the types of the four quarters, in the order of their places.
inline constexpr Type kCollectionTypes[] = {
    Type::kList,   Type::kSet,  Type::kSortedSet,     Type::kHash,
    Type::kStream, Type::kJson, Type::kChunkedFilter, Type::kChunkedString};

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
  if (place < kFirstFilterPlace) return place < kFirstJsonPlace ? Type::kStream : Type::kJson;
  return place < kFirstStringPlace ? Type::kChunkedFilter : Type::kChunkedString;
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
