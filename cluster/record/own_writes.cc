#include "cluster/record/own_writes.h"

#include <algorithm>

namespace cartwheel::cluster {

void OwnWrites::Note(const WriteRange& range) {
  if (keeps_latest_) [[unlikely]] {
    if (latest_.size() == 2 * kMostLatest)
      latest_.erase(latest_.begin(), latest_.end() - kMostLatest);
    latest_.push_back(range);
  }
  const auto [at, is_new] = of_actor_.try_emplace(range.actor, range);
  if (!is_new) {
    at->second.first = std::min(at->second.first, range.first);
    at->second.last = std::max(at->second.last, range.last);
  } else if (of_actor_.size() > kMostRanges) {
    of_actor_.erase(at);
    complete_ = false;
  }
}

bool OwnWrites::IsAmongLatest(const Context::Interval& write) const {
  return std::ranges::any_of(latest_, [&write](const WriteRange& own) {
    return own.actor == write.actor && own.first <= write.first && write.last <= own.last;
  });
}

std::vector<WriteRange> OwnWrites::Ranges() const {
  std::vector<WriteRange> ranges;
  ranges.reserve(of_actor_.size());
  for (const auto& [actor, range] : of_actor_) ranges.push_back(range);
  std::ranges::sort(ranges);
  return ranges;
}

}  // namespace cartwheel::cluster
