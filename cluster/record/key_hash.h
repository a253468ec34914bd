// The hash of a key in tables in memory (keyed_hash.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>

#include "cluster/record/store_key.h"
#include "cluster/record/value.h"
#include "storage/keyed_hash.h"

namespace cartwheel::cluster {

struct KeyHash {
  using is_avalanching = std::true_type;
  size_t operator()(const KeyRef& ref) const {
    constexpr uint64_t kGoldenRatio = 0x9e37'79b9'7f4a'7c15;
    return storage::KeyedHash(ref.key) + ref.database * kGoldenRatio;
  }
};

// Returns the hash of the key that the record belongs to, which is the same for a root and its
// pages.
inline uint64_t HashOfKeyIn(std::string_view store_key) {
  const auto page = IsPageKey(store_key) ? DecodeStoreKey(store_key) : std::nullopt;
  if (page) return KeyHash()({page->database, page->key});
  return KeyHash()({static_cast<Database>(store_key[2]), store_key.substr(kStoreKeyPrefix)});
}

}  // namespace cartwheel::cluster
