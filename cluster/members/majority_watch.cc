#include "cluster/members/majority_watch.h"

#include <utility>

namespace cartwheel::cluster {

void MajorityWatch::MissMajority(Remedy remedy, size_t rank, int64_t now_us) {
  if (!since_us_) since_us_ = now_us;
  if (std::exchange(remedy_, remedy) == remedy) return;
  const int64_t turn_us = kMissedUs * static_cast<int64_t>(rank + 1);
  due_us_ = now_us + (remedy == Remedy::kRecover ? turn_us : kLongMissedUs);
}

bool MajorityWatch::TakeWarning(int64_t now_us) {
  return since_us_ && now_us - *since_us_ >= kLongMissedUs && !std::exchange(has_warned_, true);
}

MajorityWatch::Remedy MajorityWatch::TakeDue(int64_t now_us) {
  if (now_us < NextDeadline()) return Remedy::kNone;
  return std::exchange(*this, MajorityWatch()).remedy_;
}

}  // namespace cartwheel::cluster
