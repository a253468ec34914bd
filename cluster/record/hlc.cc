#include "cluster/record/hlc.h"

#include <algorithm>

#include "cluster/record/stamp.h"

namespace cartwheel::cluster {

Hlc HybridClock::Next(int64_t unix_ms) {
  const bool was_set_back = last_.unix_ms() > unix_ms + kMaxOffsetMs;
  const Hlc next{(last_.bits / kStampMarks + 1) * kStampMarks};
  last_ = was_set_back ? Hlc::At(unix_ms) : std::max(next, Hlc::At(unix_ms));
  return last_;
}

bool HybridClock::Observe(Hlc remote, int64_t unix_ms) {
  if (remote.unix_ms() > unix_ms + kMaxOffsetMs) return false;
  last_ = std::max(last_, remote);
  return true;
}

}  // namespace cartwheel::cluster
