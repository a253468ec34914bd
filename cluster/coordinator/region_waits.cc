#include "cluster/coordinator/region_waits.h"

#include "storage/mutation.h"

namespace cartwheel::cluster {

void RegionWaits::Begin(RequestId write, size_t needed, size_t possible, int64_t until_us) {
  if (IsPlanted(Mutation::kWaitsForNoRegion)) return;
  waits_.emplace(write, Wait{static_cast<int>(needed), static_cast<int>(possible)});
  deadlines_.emplace_back(until_us, write);
}

void RegionWaits::Reached(RequestId write) {
  const auto wait = waits_.find(write);
  if (wait == waits_.end()) return;
  ++wait->second.reached;
  EndIfKnown(wait);
}

void RegionWaits::Missed(RequestId write) {
  const auto wait = waits_.find(write);
  if (wait == waits_.end()) return;
  --wait->second.possible;
  EndIfKnown(wait);
}

bool RegionWaits::Holds(RequestId write, const WriteOutcome& outcome) {
  const auto wait = waits_.find(write);
  if (wait == waits_.end()) return false;
  wait->second.here = outcome;
  EndIfKnown(wait);
  return true;
}

void RegionWaits::EndIfKnown(Waits::iterator wait) {
  const auto& [needed, possible, reached, here] = wait->second;
  if (!here) return;
  if (here->kind != WriteOutcome::Kind::kAcknowledged || reached >= needed) {
    done_.emplace_back(wait->first, *here);
  } else if (possible < needed) {
    done_.emplace_back(wait->first, WriteOutcome{WriteOutcome::Kind::kUncertain, Level::kRegions,
                                                 reached, needed});
  } else {
    return;
  }
  waits_.erase(wait);
}

void RegionWaits::OnTime(int64_t now_us) {
  for (; NextDeadline() <= now_us; deadlines_.pop_front()) {
    const auto wait = waits_.find(deadlines_.front().second);
    if (wait == waits_.end()) continue;
    wait->second.possible = 0;
    EndIfKnown(wait);
  }
}

int64_t RegionWaits::NextDeadline() const {
  return deadlines_.empty() ? INT64_MAX : deadlines_.front().first;
}

std::optional<RegionWaits::Done> RegionWaits::TakeDone() {
  if (done_.empty()) return std::nullopt;
  const Done done = done_.front();
  done_.pop_front();
  return done;
}

}  // namespace cartwheel::cluster
