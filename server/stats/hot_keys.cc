#include "server/stats/hot_keys.h"

#include <algorithm>
#include <tuple>

#include "cluster/base/rendezvous.h"

namespace cartwheel::server {

std::vector<HotKey> Hottest(std::vector<HotKey> keys, size_t count) {
  std::ranges::sort(keys, {}, [](const HotKey& it) { return std::tie(it.database, it.key); });
  std::vector<HotKey> sums;
  for (HotKey& each : keys) {
    if (!sums.empty() && sums.back().database == each.database && sums.back().key == each.key) {
      sums.back().uses += each.uses;
    } else {
      sums.push_back(std::move(each));
    }
  }
  std::ranges::sort(sums, [](const HotKey& a, const HotKey& b) {
    return std::tie(b.uses, a.database, a.key) < std::tie(a.uses, b.database, b.key);
  });
  sums.resize(std::min(sums.size(), count));
  return sums;
}

// The gaps are random, since clients repeat their commands in fixed orders.
bool HotKeys::Sample() {
  weight_ = std::exchange(drawn_gap_, gap_);
  until_sample_ = 1 + cluster::NextRandom(random_state_) % (2 * gap_ - 1);
  return true;
}

void HotKeys::Note(uint64_t database, std::string_view key, uint64_t weight) {
  constexpr size_t kMostKeys = 512;
  Counts& counts = periods_[static_cast<size_t>(period_) % periods_.size()];
  if (counts.size() >= kMostKeys) {
    std::vector<Counts::iterator> all;
    for (auto it = counts.begin(); it != counts.end(); ++it) all.push_back(it);
    std::ranges::nth_element(all, all.begin() + kMostKeys / 2, {},
                             [](Counts::iterator it) { return it->second; });
    for (size_t i = 0; i < kMostKeys / 2; ++i) counts.erase(all[i]);
  }
  std::string name(key.substr(0, kMostKeyBytes));
  if (key.size() > kMostKeyBytes) name += "...";
  // A key that is seen once may have been used once.
  uint64_t& uses = counts[{database, std::move(name)}];
  uses += uses == 0 ? 1 : weight;
}

void HotKeys::Tick(double commands_per_second, int64_t monotonic_us) {
  constexpr double kSamplesPerSecond = 1000;
  constexpr int64_t kPeriodUs = 10'000'000;
  gap_ = std::max<uint64_t>(1, static_cast<uint64_t>(commands_per_second / kSamplesPerSecond));
  const int64_t period = monotonic_us / kPeriodUs;
  for (period_ = std::max(period_, period - std::ssize(periods_)); period_ < period;)
    periods_[static_cast<size_t>(++period_) % periods_.size()].clear();
}

std::vector<HotKey> HotKeys::Top(size_t count) const {
  std::vector<HotKey> all;
  for (const Counts& counts : periods_) {
    for (const auto& [name, uses] : counts) all.push_back({name.first, name.second, uses});
  }
  return Hottest(std::move(all), count);
}

}  // namespace cartwheel::server
