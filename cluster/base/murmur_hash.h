// Appleby's MurmurHash64A, which Redis uses for HyperLogLogs and Bloom filters.
#pragma once

#include <cstdint>
#include <string_view>

#include "cluster/base/encoding.h"

namespace cartwheel::cluster {

inline uint64_t MurmurHash64A(std::string_view bytes, uint64_t seed) {
  constexpr uint64_t kFactor = 0xc6a4a7935bd1e995;
  constexpr int kShift = 47;
  uint64_t hash = seed ^ (bytes.size() * kFactor);
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    const uint64_t word = LoadLittle<8>(bytes.data()) * kFactor;
    hash = (hash ^ ((word ^ word >> kShift) * kFactor)) * kFactor;
  }
  for (size_t i = 0; i < bytes.size(); ++i)
    hash ^= uint64_t{static_cast<uint8_t>(bytes[i])} << (8 * i);
  if (!bytes.empty()) hash *= kFactor;
  hash = (hash ^ hash >> kShift) * kFactor;
  return hash ^ hash >> kShift;
}

}  // namespace cartwheel::cluster
