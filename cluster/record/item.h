// One item of a collection as commands see it, and the number by which it is stored in order.
//
// A sorted set stands in the order of scores. An item of a list has a place: pushes take the next
// one at their end, at a distance that leaves room for what is inserted between. The fields of a
// hash and the members of a set are numbered as they were added. The items of a stream stand as
// their names say (stream_item.h).
#pragma once

#include <bit>
#include <cstdint>
#include <string_view>

#include "cluster/record/type.h"

namespace cartwheel::cluster {

struct Item {
  std::string_view name{};         // a field or member; none in a list
  std::string_view value{};        // in a hash, a list or a stream
  double score = 0;                // in a sorted set
  ExpireAt expire_at = kNoExpiry;  // of a field, which a collection shows also after that time

  bool operator==(const Item&) const = default;
};

using ItemOrder = uint64_t;

// A list begins in the middle, and each push goes one step further. There is room for 2^43 pushes
// at either end (27 years of ten thousand a second), and insertions can halve a step twenty times.
inline constexpr ItemOrder kMiddlePlace = ItemOrder{1} << 63;
inline constexpr ItemOrder kPlaceStep = ItemOrder{1} << 20;

// Ascending with the score. The score is a number; -0 becomes 0.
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
