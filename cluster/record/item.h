// One item of a collection as commands see it, and ItemOrder, the number by which items are sorted.
//
// The order of a sorted set's member comes from its score. In a list, a push takes the next order
// at its end of the list, at a distance that leaves room for later insertions. The fields of a hash
// and the members of a set are numbered as they were added. The order of a stream's item follows
// from its name (stream_item.h). All items of a JSON document, and all chunks, have the order 0.
#pragma once

#include <bit>
#include <cstdint>
#include <string_view>

#include "cluster/record/type.h"

namespace cartwheel::cluster {

struct Item {
  std::string_view name{};   // a field, a member or a stream item's name; empty in a list
  std::string_view value{};  // not used in a set or a sorted set
  double score = 0;          // used only in a sorted set
  // When a hash's field expires. A Collection still returns the field after that time.
  ExpireAt expire_at = kNoExpiry;

  bool operator==(const Item&) const = default;
};

using ItemOrder = uint64_t;

// The first item of a list gets the order kMiddlePlace, and each push goes kPlaceStep further up or
// down. There is room for 2^43 pushes at either end (27 years of ten thousand a second), and
// insertions can halve the gap between two pushed items twenty times.
inline constexpr ItemOrder kMiddlePlace = ItemOrder{1} << 63;
inline constexpr ItemOrder kPlaceStep = ItemOrder{1} << 20;

// Maps a score to an order, so that a larger score has a larger order. The score must not be NaN.
// -0 gets the same order as 0.
constexpr ItemOrder OrderOf(double score) {
  constexpr uint64_t kSign = uint64_t{1} << 63;
  const auto bits = std::bit_cast<uint64_t>(score + 0.0);
  return (bits & kSign) != 0 ? ~bits : bits | kSign;
}
constexpr double ScoreOf(ItemOrder order) {
  constexpr uint64_t kSign = uint64_t{1} << 63;
  return std::bit_cast<double>((order & kSign) != 0 ? order ^ kSign : ~order);
}

}  // namespace cartwheel::cluster
