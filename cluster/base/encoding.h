// Fixed-width integers in stored bytes. Big endian where byte order must be number order (keys),
// little endian elsewhere. They are copied whole: g++ 12 keeps a loop over the bytes as a loop.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace cartwheel::cluster {

// Store and load the low `kBytes` bytes of a number at `at`.
template <size_t kBytes>
void StoreLittle(uint64_t number, char* at) {
  static_assert(kBytes <= 8);
  if constexpr (std::endian::native == std::endian::big) number = std::byteswap(number);
  std::memcpy(at, &number, kBytes);
}

template <size_t kBytes>
uint64_t LoadLittle(const char* at) {
  static_assert(kBytes <= 8);
  uint64_t number = 0;
  std::memcpy(&number, at, kBytes);
  return std::endian::native == std::endian::big ? std::byteswap(number) : number;
}

template <size_t kBytes>
void StoreBig(uint64_t number, char* at) {
  StoreLittle<kBytes>(std::byteswap(number) >> (64 - 8 * kBytes), at);
}

template <size_t kBytes>
uint64_t LoadBig(const char* at) {
  return std::byteswap(LoadLittle<kBytes>(at)) >> (64 - 8 * kBytes);
}

// Returns the end. The std::ranges::copy of g++ 12 would copy byte by byte.
inline char* PutBytes(std::string_view bytes, char* at) {
  return at + bytes.copy(at, bytes.size());
}

}  // namespace cartwheel::cluster
