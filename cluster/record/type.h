// The types of what a key holds, and the times at which keys expire.
#pragma once

#include <cstddef>
#include <cstdint>

namespace cartwheel::cluster {

// The type of a value, which is stored in four bits. If concurrent writes gave a key several types,
// the type with the smallest number is shown.
enum class Type : uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kSortedSet = 3,
  kHash = 4,
  kStream = 5,
  kJson = 6,   // a collection whose items are sorted by their names alone
  kBloom = 7,  // no collection: a Bloom filter has versions, as a string has
  // Collections that commands see as a filter and as a string (chunked_value.h).
  kChunkedFilter = 8,
  kChunkedString = 9,
  // Only of a root: chunks that are left of a deleted string. The key counts as expired.
  kRemains = 10,
  kExpiry = 15,  // marks an element that holds a collection's expiry; never the type of a key
};

constexpr bool IsCollection(Type type) {
  return type != Type::kString && type != Type::kBloom;
}

constexpr bool IsChunked(Type type) {
  return type == Type::kChunkedFilter || type == Type::kChunkedString;
}

// Returns the type that a client is told.
constexpr Type ShownType(Type type) {
  if (!IsChunked(type)) return type;
  return type == Type::kChunkedFilter ? Type::kBloom : Type::kString;
}

// Whether the items of such a collection all have the order 0.
constexpr bool IsSortedByName(Type type) {
  return type == Type::kJson || IsChunked(type);
}

// Absolute time in Unix milliseconds; 0 means "never expires". 48 bits are stored.
using ExpireAt = int64_t;
inline constexpr size_t kExpiryBytes = 6;  // as stored
inline constexpr ExpireAt kNoExpiry = 0;
inline constexpr ExpireAt kMaxExpireAt = (int64_t{1} << 48) - 1;

// As in Redis, a value has not expired yet in the millisecond `expire_at` itself.
inline bool IsExpired(ExpireAt expire_at, int64_t now_ms) {
  return expire_at != kNoExpiry && now_ms > expire_at;
}

constexpr ExpireAt EarlierOf(ExpireAt a, ExpireAt b) {
  return a == kNoExpiry || (b != kNoExpiry && b < a) ? b : a;
}

}  // namespace cartwheel::cluster
