// Says when the moves of partitions begin again after a failure has halted them. They begin again
// after a pause, which doubles each time, up to a bound. The node that failed may work again by
// then. If it still fails, the new attempt delays the writes of other nodes, but only once after
// each pause.
#pragma once

#include <algorithm>
#include <cstdint>

namespace cartwheel::cluster {

class MoveBackoff {
 public:
  struct Options {
    int64_t first_us = 10'000'000;
    int64_t longest_us = 600'000'000;
  };

  explicit MoveBackoff(const Options& options) : options_(options), pause_us_(options.first_us) {}

  // Call repeatedly while the moves are halted. The first call begins the pause. Returns true when
  // the pause is over; the next call then begins a pause that is twice as long, up to the bound.
  bool IsOver(int64_t now_us) {
    if (until_us_ == 0) until_us_ = now_us + pause_us_;
    if (now_us < until_us_) return false;
    until_us_ = 0;
    pause_us_ = std::min(2 * pause_us_, options_.longest_us);
    return true;
  }
  // Cancels the current pause. Call when no failure halts the moves, or when this node is not the
  // one that drives the moves.
  void GoesOn() { until_us_ = 0; }
  // Call when all moves are done. The next pause is then the shortest one again.
  void Ended() { pause_us_ = options_.first_us; }

 private:
  Options options_;
  int64_t pause_us_;
  int64_t until_us_ = 0;  // when the current pause ends; 0 if there is no pause
};

}  // namespace cartwheel::cluster
