// Integers of variable length in the format LEB128. Each byte holds seven bits of the number, the
// lowest bits first. The top bit is set in each byte except the last. The reader accepts only the
// shortest form, so that each number has only one encoding.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace cartwheel::cluster {

inline constexpr size_t kMaxVarintBytes = 10;

// Writes `number` at `at`, in at most kMaxVarintBytes. Returns the position after the last byte.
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

// Reads the varint at `at` into `number`, and returns the position after it. Returns nullptr if the
// varint is cut off by `end`, is not in its shortest form, or does not fit into 64 bits.
inline const char* TakeVarint(const char* at, const char* end, uint64_t& number) {
  constexpr int kTopBit = 63;  // the tenth byte may hold only this bit of the number
  // Most numbers take one byte or two.
  if (end - at >= 2) [[likely]] {
    const uint64_t low = static_cast<uint8_t>(at[0]);
    const uint64_t high = static_cast<uint8_t>(at[1]);
    if (low < 0x80) {
      number = low;
      return at + 1;
    }
    if (high > 0 && high < 0x80) {
      number = (low & 0x7f) | high << 7;
      return at + 2;
    }
  }
  // The bits gather in a local variable for speed. The compiler would have to assume that each
  // store to `number` may change the input bytes.
  uint64_t taken = 0;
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
