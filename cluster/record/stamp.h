// A *stamp* is a time that a gateway gives to a SET before it forwards it. The gateway later knows
// the version of that SET by this time alone, so no other write of the key may have it.
//
// The clocks of two nodes often show the same time. So a HybridClock leaves the lowest bits of its
// times 0, and a stamp has a number there that no other gateway uses for the key: its *mark*.
#pragma once

#include <cstdint>

#include "cluster/record/hlc.h"
#include "storage/check.h"

namespace cartwheel::cluster {

inline constexpr uint64_t kStampMarks = 32;

inline Hlc StampAt(Hlc time, uint64_t mark) {
  storage::Check(time.bits % kStampMarks == 0 && mark > 0 && mark < kStampMarks,
                 "a stamp is no time of a clock");
  return {time.bits + mark};
}

}  // namespace cartwheel::cluster
