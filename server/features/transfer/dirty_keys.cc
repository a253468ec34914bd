#include "server/features/transfer/dirty_keys.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {

void DirtyKeys::Add(StoredKey key) {
  const auto [at, is_new] = keys_.insert(std::move(key));
  if (is_new) order_.push_back(&*at);
}

std::vector<StoredKey> DirtyKeys::Take(int64_t now_us, bool is_urgent) {
  const auto rested = is_urgent ? resting_.end() : resting_.upper_bound(now_us);
  for (auto at = resting_.begin(); at != rested; at = resting_.erase(at))
    order_.push_back(at->second);
  std::vector<StoredKey> taken;
  for (; !order_.empty() && taken.size() < round_; order_.pop_front()) {
    const auto rest = rest_ends_us_.find(*order_.front());
    if (!is_urgent && rest != rest_ends_us_.end() && rest->second > now_us) {
      resting_.emplace(rest->second, order_.front());
    } else {
      taken.push_back(std::move(keys_.extract(keys_.find(*order_.front())).value()));
    }
  }
  return taken;
}

// A round is held in memory whole, so large keys make the next one shorter.
void DirtyKeys::NoteCopied(std::span<const DumpedKey> keys, int64_t now_us) {
  constexpr size_t kMostInRound = 512;
  constexpr size_t kBytesInRound = 4UL << 20;
  size_t bytes = 1;
  for (const DumpedKey& each : keys) {
    bytes += each.payload.size();
    if (each.payload.size() >= kLargeBytes) Rest(each.key, each.payload.size(), 0, now_us);
  }
  round_ = std::clamp<size_t>(keys.size() * kBytesInRound / bytes, 1,
                              std::min(2 * round_, kMostInRound));
}

void DirtyKeys::Rest(const StoredKey& key, size_t bytes, int64_t more_us, int64_t now_us) {
  rest_ends_us_[key] = now_us + static_cast<int64_t>(bytes / bytes_per_us_) + more_us;
  if (rest_ends_us_.size() <= sweep_at_) return;
  boost::unordered::erase_if(rest_ends_us_,
                             [now_us](const auto& each) { return each.second <= now_us; });
  sweep_at_ = 2 * rest_ends_us_.size();
}

}  // namespace cartwheel::server
