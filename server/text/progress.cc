#include "server/text/progress.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "server/text/log.h"
#include "server/text/process_usage.h"

namespace cartwheel::server {

Progress::~Progress() {
  if (drawn_us_) ShowBar("");
}

void Progress::Update(uint64_t done, uint64_t total, int64_t now_us) {
  constexpr int64_t kLineUs = 5'000'000;
  constexpr int64_t kBarUs = 500'000;
  constexpr size_t kWidth = 20;
  share_ = Ratio(std::min(done, total), total);
  now_us_ = now_us;
  if (now_us - drawn_us_.value_or(began_us_) < kBarUs) return;
  drawn_us_ = now_us;
  const std::string filled(static_cast<size_t>(share_ * kWidth), '#');
  if (ShowBar(fmt::format("[{:.<{}}] {}", filled, kWidth, Line())) || now_us - logged_us_ < kLineUs)
    return;
  logged_us_ = now_us;
  LogProgress(Line());
}

std::optional<int64_t> Progress::SecondsLeft() const {
  constexpr double kLeastShare = 1e-6;
  if (share_ < kLeastShare) return std::nullopt;
  return static_cast<int64_t>(
      std::ceil(static_cast<double>(now_us_ - began_us_) / 1e6 * (1 - share_) / share_));
}

std::string Progress::Line() const {
  std::string line = fmt::format("{}: {} %", what_, static_cast<int>(100 * share_));
  const auto left = SecondsLeft();
  if (!left) return line;
  if (*left < 60) return fmt::format("{}, {} s left", line, *left);
  return fmt::format("{}, {} min {} s left", line, *left / 60, *left % 60);
}

}  // namespace cartwheel::server
