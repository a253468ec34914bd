// The item that describes a layer of a Bloom filter in chunks (chunks.h). Each write to a layer
// puts its head again, so the layer is there after a concurrent deletion.
//
//   name    u32 0, u32 number of the layer's series; big-endian
//   value   varints: ordinal, expansion, capacity, bits, hashes; u64 error, u64 bits for an item;
//           for each count: u64 actor, varint items
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/record/bloom_filter.h"
#include "cluster/record/chunks.h"
#include "cluster/record/dot.h"

namespace cartwheel::cluster {

struct LayerHead {
  // Each actor counts the items that it has added, so concurrent additions add up. The count
  // without an actor has those from before the layer was in chunks, and those of earlier actors.
  struct Count {
    ActorId actor;
    uint64_t items;
  };

  SeriesNumber series = 0;
  uint64_t ordinal = 0;  // it is larger than that of each layer that its creator has seen
  uint64_t expansion = 0;
  BloomLayer layer{};                                 // its `items` are the sum of the counts
  boost::container::small_vector<Count, 2> counts{};  // the latest writer comes last

  static bool IsName(std::string_view name) { return name.size() == 8; }
  // Returns nullopt if the item is ill-formed.
  static std::optional<LayerHead> Of(const Item& item);
  std::string Name() const;
  std::string Encode() const;

  void AddItems(ActorId actor, uint64_t items);
};

// Returns the value of an item of a filter that has the bits or the counts of both siblings.
std::string UniteFilterItems(std::string_view name, std::string_view one, std::string_view other);

}  // namespace cartwheel::cluster
