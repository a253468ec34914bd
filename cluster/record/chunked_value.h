// A string or a Bloom filter whose bytes are the items of a collection (chunks.h), so that pages
// hold them. Commands read and write it by offsets, as they do a plain one
// (docs/internals/versions.md: R18).
//
// A string has an *anchor*, an item without a name that never changes, and the series 1. Its last
// chunk ends where the string does. A filter has a head (layer_head.h) and a series for each layer.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "cluster/record/bloom_filter.h"
#include "cluster/record/chunks.h"
#include "cluster/record/layer_head.h"

namespace cartwheel::cluster {

class ChunkedValue {
 public:
  // `items` must outlive this object, and change only by Splice. Its type IsChunked.
  explicit ChunkedValue(Collection& items);
  // Returns the collection of a string or filter after the splices, which `writer` makes.
  static ElementsChange Of(const Value& before, const Splices& splices, ActorId writer);

  // Returns the value of the key as operations see it, which points to this object.
  Value Shown(Value collection);

  uint64_t length();
  // These are as in string_bytes.h. Parts ascend.
  void Read(uint64_t offset, std::span<char> part);
  void ForEachPart(uint64_t first, uint64_t end, const EachPart& each);
  // Only for a filter. It has no layers while none of its heads has arrived.
  BloomLayout layout() const;

  // Ends the use of this object.
  void Splice(const Splices& splices, ActorId writer);

 private:
  using Heads = boost::container::small_vector<LayerHead, 4>;

  static void FollowLayout(const BloomLayout& layout, ActorId writer, Heads& heads);
  bool is_filter() const { return items_->type() == Type::kChunkedFilter; }

  Collection* items_;
  Heads heads_;  // in the order of their layers
  std::optional<uint64_t> length_;
};

// Returns all bytes of a collection whose type IsChunked.
std::string WholeBytesOf(Collection& chunks);

}  // namespace cartwheel::cluster
