// Says which keys a full node evicts. The policies are those of Redis's `maxmemory-policy`.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

enum class EvictionPolicy : uint8_t {
  kNoEviction,     // evicts no key, and refuses the commands that need room
  kVolatileTtl,    // evicts the keys that expire soonest, and none without an expiry
  kAllKeysRandom,  // evicts keys at random
  kAllKeysLru,     // evicts the keys that have not been used for the longest time
  kAllKeysLfu,     // evicts the keys that are used least often
  // The next three are like the kAllKeys policies, but evict only keys that have an expiry.
  kVolatileRandom,
  kVolatileLru,
  kVolatileLfu,
};

constexpr bool TakesOnlyWhatExpires(EvictionPolicy policy) {
  return policy == EvictionPolicy::kVolatileTtl || policy == EvictionPolicy::kVolatileRandom ||
         policy == EvictionPolicy::kVolatileLru || policy == EvictionPolicy::kVolatileLfu;
}
constexpr bool GoesByRecency(EvictionPolicy policy) {
  return policy == EvictionPolicy::kAllKeysLru || policy == EvictionPolicy::kVolatileLru;
}
constexpr bool GoesByFrequency(EvictionPolicy policy) {
  return policy == EvictionPolicy::kAllKeysLfu || policy == EvictionPolicy::kVolatileLfu;
}
constexpr bool GoesByUse(EvictionPolicy policy) {
  return GoesByRecency(policy) || GoesByFrequency(policy);
}

}  // namespace cartwheel::cluster
