// Tests and adds the items of a Bloom filter (cluster/record/bloom_filter.h). Sizes and hashes are
// those of Redis, so a filter that moves in or out answers alike.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/bloom_filter.h"
#include "cluster/record/value.h"
#include "server/ops/bloom.h"
#include "server/ops/bloom_hash.h"

namespace cartwheel::server {

class BloomEditor {
 public:
  struct Limits {
    uint64_t most_bytes = 0;
    uint64_t longest_plain = UINT64_MAX;  // a longer filter is only spliced, never copied
  };
  // The value's bytes must outlive this object.
  BloomEditor(const cluster::Value& value, Limits limits)
      : value_(value), layout_(value), limits_(limits) {}
  BloomEditor(const BloomEditor&) = delete;
  BloomEditor& operator=(const BloomEditor&) = delete;

  // Makes an empty value a filter. Returns the error reply, or "".
  std::string_view Create(const BloomShape& shape);
  // The same, with layers in which no bit is set.
  void Create(const cluster::BloomLayout& layout);
  // The other functions need a layer.
  const cluster::BloomLayout& layout() const { return layout_; }
  uint64_t Items() const;

  bool MayHave(std::string_view item) const;
  // Returns whether the item is new, or the error reply.
  std::expected<bool, std::string_view> Add(std::string_view item);
  void Write(uint64_t offset, std::string_view bytes);
  cluster::Change TakeChange();

 private:
  struct Bit {
    uint64_t number;
    uint8_t byte;  // the one that holds the bit
  };
  using Bits = boost::container::small_vector<Bit, 32>;

  bool IsInAny(std::span<const cluster::BloomLayer> layers, BloomHash hash) const;
  void FindUnset(BloomHash hash, Bits& unset) const;
  bool IsSet(uint64_t bit) const;
  void Set(Bits& bits);
  std::string_view AddLayer(uint64_t capacity, double error);
  void AppendLayer(cluster::BloomLayer layer);
  uint8_t ByteAt(uint64_t offset) const;
  bool StaysPlain() const;
  void CopyWhole();

  cluster::Value value_;
  cluster::BloomLayout layout_;
  Limits limits_;
  // The changes are in one of these two. `value_` shows the copy, if there is one.
  cluster::Splices splices_;
  std::string copy_;
  uint64_t added_ = 0;
};

}  // namespace cartwheel::server
