// Which bits of a Bloom filter's layer an item has. They are the same as in Redis.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "cluster/base/murmur_hash.h"
#include "cluster/record/bloom_filter.h"

namespace cartwheel::server {

struct BloomHash {
  static BloomHash Of(std::string_view item) {
    const uint64_t first = cluster::MurmurHash64A(item, 0xc6a4a7935bd1e995);
    return {first, cluster::MurmurHash64A(item, first)};
  }

  uint64_t first;
  uint64_t step;
};

// Gives the layer's bits (first + i * step) % bits for i = 0, 1, 2 and so on, counted from the
// filter's first byte. It divides only once, since a division takes up to 90 cycles.
class BloomProbes {
 public:
  BloomProbes(BloomHash hash, const cluster::BloomLayer& layer)
      : hash_(hash),
        bits_(layer.bits),
        reciprocal_(UINT64_MAX / layer.bits),
        first_bit_(8 * layer.bits_at()) {}

  uint64_t Next() {
    const uint64_t number = std::exchange(hash_.first, hash_.first + hash_.step);
    // The quotient is right, or too small by one.
    const auto quotient = static_cast<uint64_t>(__uint128_t{number} * reciprocal_ >> 64);
    const uint64_t rest = number - quotient * bits_;
    return first_bit_ + (rest < bits_ ? rest : rest - bits_);
  }

 private:
  BloomHash hash_;
  uint64_t bits_;
  uint64_t reciprocal_;
  uint64_t first_bit_;
};

}  // namespace cartwheel::server
