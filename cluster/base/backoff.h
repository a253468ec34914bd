// Says how long to wait before the next attempt. The delay doubles with each attempt, up to a
// bound. A random part is taken off each delay, so that nodes which lost their links at the same
// moment do not all try again at the same moment.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

class Backoff {
 public:
  static constexpr int64_t kFirstMs = 100;
  static constexpr int64_t kLongestMs = 2000;

  explicit Backoff(uint64_t seed) : random_state_(seed) {}

  // Returns a random time between half of the current delay and all of it. Then doubles the current
  // delay, up to kLongestMs.
  int64_t NextDelayMs();
  // Call when an attempt has succeeded. The delay then begins again at kFirstMs.
  void Reset() { delay_ms_ = kFirstMs; }

 private:
  int64_t delay_ms_ = kFirstMs;
  uint64_t random_state_;
};

}  // namespace cartwheel::cluster
