#include "storage/keyed_hash.h"

#include <xxhash.h>

#include "storage/checksum.h"

namespace cartwheel::storage {
namespace {

consteval HashKey FirstHashKey() noexcept {
  constexpr uint64_t kMultiplier = 6364136223846793005;  // Knuth's, of MMIX
  HashKey key{};
  uint64_t state = 0;
  for (uint8_t& byte : key) {
    state = state * kMultiplier + 1442695040888963407;
    byte = static_cast<uint8_t>(state >> 56);
  }
  return key;
}

alignas(64) constinit HashKey hash_key = FirstHashKey();

}  // namespace

void UseHashKey(const HashKey& key) {
  hash_key = key;
}

// The key is XXH3's whole secret. A seed would not do, since it is only added to the public one.
uint64_t KeyedHash(std::string_view bytes) {
  constexpr size_t kMostWithoutVectors = 240;  // XXH3 has other code for longer inputs
  if (bytes.size() > kMostWithoutVectors) [[unlikely]]
    return ChecksumWithSecret(bytes, hash_key);
  return XXH3_64bits_withSecret(bytes.data(), bytes.size(), hash_key.data(), hash_key.size());
}

}  // namespace cartwheel::storage
