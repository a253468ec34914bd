// Whether the loop is at work in a long turn, judged from outside by its thread's CPU time.
//
// A turn that hangs in a system call is no work: the other members should take over from a node
// whose disk is stuck. But a sound disk makes a turn wait too, most of all after large writes. So a
// turn may wait for a second, and for as long again as the long turns before have computed.
#pragma once

#include <algorithm>
#include <cstdint>

#include "cluster/members/work_notice.h"

namespace cartwheel::server {

class TurnWatch {
 public:
  // Called regularly while a turn runs. `began_us` tells the turns apart.
  bool IsAtLongWork(int64_t began_us, int64_t now_us, int64_t cpu_us) {
    constexpr int64_t kFreeWaitUs = 1'000'000;
    constexpr int64_t kMostEarnedUs = 10'000'000;
    if (began_us != began_us_) {
      computed_at_us_ = began_us;
      if (began_us - worked_at_us_ > kMostEarnedUs) earned_us_ = 0;
    } else if (cpu_us != cpu_us_) {
      computed_at_us_ = now_us;
      earned_us_ = std::min(earned_us_ + cpu_us - cpu_us_, kMostEarnedUs);
    }
    began_us_ = began_us;
    cpu_us_ = cpu_us;
    const int64_t length_us = now_us - began_us;
    if (length_us < cluster::kLongWorkUs) return false;
    worked_at_us_ = now_us;
    return length_us < cluster::kLongestWorkUs &&
           now_us - computed_at_us_ < kFreeWaitUs + earned_us_;
  }

 private:
  int64_t began_us_ = 0;
  int64_t cpu_us_ = 0;
  int64_t computed_at_us_ = 0;
  int64_t worked_at_us_ = 0;
  int64_t earned_us_ = 0;
};

}  // namespace cartwheel::server
