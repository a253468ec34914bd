// Numbers the moments of the backups. The number grows by one in each millisecond of the monotonic
// clock, from the greatest one that this node has heard of. So no step of a wall clock changes the
// order of moments or makes one old, and two writers hardly ever draw the same number.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "server/text/now.h"

namespace cartwheel::server {

class MomentClock {
 public:
  void Hear(int64_t number, Now now) {
    if (number != 0)
      offset_ = std::max(offset_.value_or(INT64_MIN), number - now.monotonic_us / 1000);
  }
  // Returns 0 before it has heard of a number.
  int64_t NumberAt(Now now) const { return offset_ ? *offset_ + now.monotonic_us / 1000 : 0; }

 private:
  std::optional<int64_t> offset_;
};

}  // namespace cartwheel::server
