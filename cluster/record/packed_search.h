// A search by order in packed items. They can only be walked from the front, but to pass an item
// costs far less than to read it. So the search goes in strides that get shorter.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>

#include "cluster/record/packed_elements.h"

namespace cartwheel::cluster {

struct PackedPoint {
  uint64_t rank = 0;
  size_t at = 0;            // the byte offset
  bool is_damaged = false;  // the search has met damaged bytes, and so means nothing
};

// As std::partition_point: returns where the first item is for whose PackedWalk `is_before` is
// false.
template <typename IsBefore>
PackedPoint PartitionPointOf(const PackedElements& packed, const IsBefore& is_before) {
  PackedPoint point;
  for (const uint64_t stride : {24, 5, 1}) {
    PackedWalk walk(packed, point.at, point.rank);
    while (point.rank + stride <= packed.count && walk.Advance(stride) && is_before(walk))
      point = {point.rank + stride, walk.end()};
    if (walk.is_damaged()) return {.is_damaged = true};
  }
  return point;
}

}  // namespace cartwheel::cluster
