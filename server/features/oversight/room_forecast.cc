#include "server/features/oversight/room_forecast.h"

#include <algorithm>
#include <ranges>

namespace cartwheel::server {

// The log takes room and gives it back at each flush. So the most room of the first third of the
// time is compared with the most room of the last third.
void RoomForecast::Add(uint64_t room_bytes, int64_t now_us) {
  constexpr int64_t kLeastUs = 600'000'000;
  constexpr int64_t kMostUs = 3'600'000'000;
  constexpr double kNeverSeconds = 1e9;
  rooms_.push_back({room_bytes, now_us});
  while (now_us - rooms_.front().at_us > kMostUs) rooms_.pop_front();
  seconds_.reset();
  const int64_t span_us = now_us - rooms_.front().at_us;
  if (span_us < kLeastUs) return;
  const auto most_in_first_third = [this](auto&& rooms) {
    return std::ranges::max(rooms | std::views::take(rooms_.size() / 3 + 1), {}, &Room::bytes)
        .bytes;
  };
  const uint64_t earlier = most_in_first_third(rooms_);
  const uint64_t later = most_in_first_third(rooms_ | std::views::reverse);
  if (later >= earlier) return;
  const double between_s = static_cast<double>(span_us) / 1e6 * 2 / 3;
  const double seconds =
      static_cast<double>(room_bytes) * between_s / static_cast<double>(earlier - later);
  seconds_ = static_cast<uint64_t>(std::clamp(seconds, 1.0, kNeverSeconds));
}

}  // namespace cartwheel::server
