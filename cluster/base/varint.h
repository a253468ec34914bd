// LEB128: seven bits a byte, the lowest first, the top bit set on all but the last. Only the
// shortest form is read, so that each number has only one encoding.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace cartwheel::cluster {

inline constexpr size_t kMaxVarintBytes = 10;

// Writes at most kMaxVarintBytes. Returns the end.
inline char* PutVarint(uint64_t number, char* at) {
  while (number >= 0x80) {
    *at++ = static_cast<char>(number | 0x80);
    number >>= 7;
  }
  *at++ = static_cast<char>(number);
  return at;
}

inline void AppendVarint(uint64_t number, std::string& out) {
  char bytes[kMaxVarintBytes];
  out.append(bytes, PutVarint(number, bytes));
}

// Returns the end, or nullptr when there is no varint in its shortest form before `end`.
inline const char* TakeVarint(const char* at, const char* end, uint64_t& number) {
  constexpr int kTopBit = 63;  // the tenth byte holds it alone
  uint64_t taken = 0;  // a store to `number` might change the bytes, for all a compiler knows
  for (int shift = 0; at != end; shift += 7) {
    const uint64_t byte = static_cast<uint8_t>(*at++);
    taken |= (byte & 0x7f) << shift;
    if (byte < 0x80) {
      number = taken;
      return (byte == 0 && shift > 0) || (shift == kTopBit && byte > 1) ? nullptr : at;
    }
    if (shift == kTopBit) break;
  }
  number = 0;
  return nullptr;
}

}  // namespace cartwheel::cluster
