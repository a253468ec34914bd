// The hash of all tables in memory whose keys a client may choose. It has a secret key, so no
// client can make names that share a bucket, or bytes that share a hash.
//
// The key differs from one run to the next. So neither a hash nor the order of a table may be
// stored or reach an output.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>

namespace cartwheel::storage {

using HashKey = std::array<uint8_t, 192>;

// Call it while no table has entries. Until the first call, the key is the same in each run.
void UseHashKey(const HashKey& key);
uint64_t KeyedHash(std::string_view bytes);

// KeyedHash for the tables of the standard library and of Boost.
struct NameHash {
  using is_avalanching = std::true_type;
  size_t operator()(std::string_view name) const { return KeyedHash(name); }
};

}  // namespace cartwheel::storage
