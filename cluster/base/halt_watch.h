// Says when moves of partitions begin again after a failure has halted them: after a pause that
// doubles each time, up to a bound. The node that failed may be well by then. If it is not, it
// holds up the writes of other nodes only once for each pause.
#pragma once

#include <algorithm>
#include <cstdint>

namespace cartwheel::cluster {

class HaltWatch {
 public:
  struct Options {
    int64_t first_us = 10'000'000;
    int64_t longest_us = 600'000'000;
  };

  explicit HaltWatch(const Options& options) : options_(options), pause_us_(options.first_us) {}

  // Call while the moves are halted. The first call begins the pause. Returns true when it is over.
  bool IsOver(int64_t now_us) {
    if (until_us_ == 0) until_us_ = now_us + pause_us_;
    if (now_us < until_us_) return false;
    until_us_ = 0;
    pause_us_ = std::min(2 * pause_us_, options_.longest_us);
    return true;
  }
  // No failure halts the moves, or this node does not drive them. Ends the pause.
  void GoesOn() { until_us_ = 0; }
  // All moves are done, so the next pause is the shortest again.
  void Ended() { pause_us_ = options_.first_us; }

 private:
  Options options_;
  int64_t pause_us_;
  int64_t until_us_ = 0;  // 0: no pause
};

}  // namespace cartwheel::cluster
