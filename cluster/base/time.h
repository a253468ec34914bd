// The time of one turn. Nothing in cluster/ reads a clock: the caller passes the time in.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

inline constexpr int64_t kSecondUs = 1'000'000;
inline constexpr int64_t kMinuteMs = 60'000;

struct Time {
  int64_t unix_ms = 0;       // the wall clock, for expiries and for the times of versions
  int64_t monotonic_us = 0;  // the monotonic clock, for deadlines; it never goes back
};

// Returns the first multiple of the period after `now_us`. Periodic jobs that are scheduled for
// such times wake the node together. That matters, since wake-ups are most of the CPU time of an
// idle node.
constexpr int64_t NextBeat(int64_t now_us, int64_t period_us) {
  return (now_us / period_us + 1) * period_us;
}

}  // namespace cartwheel::cluster
