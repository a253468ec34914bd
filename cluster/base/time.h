// The time of one turn, handed in by whoever drives the node. Nothing in cluster/ reads a clock.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

inline constexpr int64_t kSecondUs = 1'000'000;
inline constexpr int64_t kMinuteMs = 60'000;

struct Time {
  int64_t unix_ms = 0;       // wall clock: expiry, hybrid clocks
  int64_t monotonic_us = 0;  // deadlines; never goes back
};

// Returns the next multiple of the period. Periodic work that is due at such times shares its
// wake-ups, which are most of what an idle node costs.
constexpr int64_t NextBeat(int64_t now_us, int64_t period_us) {
  return (now_us / period_us + 1) * period_us;
}

}  // namespace cartwheel::cluster
