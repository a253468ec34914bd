// Lengths in the log and in patches: LEB128, of at most 35 bits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace cartwheel::storage {

inline constexpr int kVarintBits = 7;
inline constexpr uint8_t kVarintGoesOn = 0x80;

inline constexpr size_t kMostVarintBytes = 10;  // that PutVarint writes of any number

// Returns the end.
inline char* PutVarint(uint64_t value, char* at) {
  for (; value >= kVarintGoesOn; value >>= kVarintBits)
    *at++ = static_cast<char>(value | kVarintGoesOn);
  *at++ = static_cast<char>(value);
  return at;
}

inline std::optional<uint64_t> TakeVarint(std::string_view& from) {
  uint64_t value = 0;
  for (int shift = 0; shift < 35; shift += kVarintBits) {
    if (from.empty()) return std::nullopt;
    const auto byte = static_cast<uint8_t>(from.front());
    from.remove_prefix(1);
    value |= uint64_t{byte & (kVarintGoesOn - 1U)} << shift;
    if ((byte & kVarintGoesOn) == 0) return value;
  }
  return std::nullopt;
}

inline std::optional<std::string_view> TakeBytes(std::string_view& from, uint64_t size) {
  if (size > from.size()) return std::nullopt;
  const std::string_view bytes = from.substr(0, size);
  from.remove_prefix(size);
  return bytes;
}

}  // namespace cartwheel::storage
