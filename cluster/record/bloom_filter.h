// The bytes of a Bloom filter, and the union of its siblings. A filter that grows has several
// *layers*, and new items go into the last one. All numbers have 8 bytes.
//
//   the factor by which the layers grow, or 0
//   each layer: the fields of BloomLayer up to `bits_per_item`, and then its bits
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/record/value.h"

namespace cartwheel::cluster {

struct BloomLayer {
  static constexpr size_t kHeadBytes = 6 * sizeof(uint64_t);
  static constexpr uint64_t kMostHashes = 2048;  // enough for the least error that a double holds

  uint64_t items = 0;
  uint64_t capacity = 0;
  uint64_t bits = 0;
  uint64_t hashes = 0;
  double error = 0;
  double bits_per_item = 0;
  size_t at = 0;  // the offset of its head in the filter

  uint64_t bytes() const { return (bits + 7) / 8; }
  size_t bits_at() const { return at + kHeadBytes; }
  size_t end() const { return bits_at() + bytes(); }
  bool IsSound() const;
  void AppendHead(std::string& filter) const;
};

struct BloomLayout {
  static constexpr size_t kFirstLayerAt = sizeof(uint64_t);

  uint64_t expansion = 0;
  boost::container::small_vector<BloomLayer, 16> layers;

  BloomLayout() = default;
  // Accepts any bytes. Leaves no layers if they are ill-formed.
  explicit BloomLayout(const Value& filter);

  size_t end() const { return layers.empty() ? kFirstLayerAt : layers.back().end(); }
};

// Returns a filter that has the items of both, and grows as `ours` does. Two layers become one if
// they have the same size and hashes, unless that one would be overfull. So no item is lost, and
// the error stays near the sum of both.
std::string UniteFilters(std::string ours, std::string_view theirs);

}  // namespace cartwheel::cluster
