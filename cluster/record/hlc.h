// A hybrid logical clock gives times to writes, so that concurrent writes have an order. It stays
// close to the wall clock (Kulkarni et al., "Logical Physical Clocks", OPODIS 2014).
//
// The times only choose which of several concurrent versions is shown, never which is kept.
#pragma once

#include <compare>
#include <cstdint>

namespace cartwheel::cluster {

// 48 bits of Unix milliseconds, 16 of a counter within the millisecond.
struct Hlc {
  uint64_t bits = 0;

  static constexpr int kLogicalBits = 16;
  static constexpr Hlc At(int64_t unix_ms) {
    return {static_cast<uint64_t>(unix_ms) << kLogicalBits};
  }
  constexpr int64_t unix_ms() const { return static_cast<int64_t>(bits >> kLogicalBits); }

  auto operator<=>(const Hlc&) const = default;
};

class HybridClock {
 public:
  // How far the time of a remote write may be ahead of this node's wall clock. Later times are
  // ignored. Otherwise one node with a broken clock would set the clocks of all others wrong.
  static constexpr int64_t kMaxOffsetMs = 500;

  // Returns a time that is larger than all times returned or observed before, and not below the
  // wall clock `unix_ms`. The counter within a millisecond overflows into the next millisecond.
  // There is one exception: if the wall clock is more than kMaxOffsetMs behind the last time, the
  // result goes back to the wall clock. Otherwise all times would lie in the future until the wall
  // clock has caught up.
  Hlc Next(int64_t unix_ms);

  // Advances the clock to the time of a remote write, if that time is later. Returns false and
  // changes nothing if `remote` is beyond unix_ms + kMaxOffsetMs.
  bool Observe(Hlc remote, int64_t unix_ms);

  Hlc last() const { return last_; }

 private:
  Hlc last_;
};

}  // namespace cartwheel::cluster
