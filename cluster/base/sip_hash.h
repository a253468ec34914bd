// SipHash-1-3 (Aumasson and Bernstein, 2012) with a key of zeros. Unlike XXH3, it has no known way
// to make many names with one hash. OpenSSL's takes ten times as long for a short name.
#pragma once

#include <bit>
#include <cstdint>
#include <string_view>

#include "cluster/base/encoding.h"

namespace cartwheel::cluster {

inline uint64_t SipHash13(std::string_view bytes) {
  uint64_t v0 = 0x736f6d6570736575;
  uint64_t v1 = 0x646f72616e646f6d;
  uint64_t v2 = 0x6c7967656e657261;
  uint64_t v3 = 0x7465646279746573;
  const auto add = [&](uint64_t word) {
    v3 ^= word;
    v1 = std::rotl(v1, 13) ^ (v0 += v1);
    v3 = std::rotl(v3, 16) ^ (v2 += v3);
    v3 = std::rotl(v3, 21) ^ (v0 = std::rotl(v0, 32) + v3);
    v1 = std::rotl(v1, 17) ^ (v2 += v1);
    v2 = std::rotl(v2, 32);
    v0 ^= word;
  };
  uint64_t last = uint64_t{bytes.size()} << 56;
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) add(LoadLittle<8>(bytes.data()));
  for (size_t i = 0; i < bytes.size(); ++i)
    last |= uint64_t{static_cast<uint8_t>(bytes[i])} << 8 * i;
  add(last);
  v2 ^= 0xff;
  for (int round = 0; round < 3; ++round) add(0);
  return v0 ^ v1 ^ v2 ^ v3;
}

}  // namespace cartwheel::cluster
