#include "server/stats/hot_keys.h"

#include <algorithm>
#include <ranges>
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
    auto uses = std::ranges::to<std::vector>(std::views::values(counts));
    std::ranges::nth_element(uses, uses.begin() + kMostKeys / 2);
    boost::unordered::erase_if(
        counts, [median = uses[kMostKeys / 2]](const auto& each) { return each.second <= median; });
  }
  std::string name(1, static_cast<char>(database));
  name += key.substr(0, kMostKeyBytes);
  if (key.size() > kMostKeyBytes) name += "...";
  // A key that is seen once may have been used once.
  uint64_t& uses = counts[std::move(name)];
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
    for (const auto& [name, uses] : counts)
      all.push_back({static_cast<uint8_t>(name[0]), name.substr(1), uses});
  }
  return Hottest(std::move(all), count);
}

}  // namespace cartwheel::server
