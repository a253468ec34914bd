#include "server/features/oversight/room_forecast.h"

#include <gtest/gtest.h>

namespace cartwheel::server {
namespace {

constexpr uint64_t kGigabyte = 1'000'000'000;

// Returns the forecast after so many seconds, with a log that grows to 200 MB every two minutes.
std::optional<uint64_t> ForecastAfter(uint64_t seconds, uint64_t bytes_a_second) {
  RoomForecast forecast;
  for (uint64_t at = 0; at <= seconds; at += 5)
    forecast.Add(100 * kGigabyte - at * bytes_a_second - at % 120 * kGigabyte / 600,
                 static_cast<int64_t>(at) * 1'000'000);
  return forecast.SecondsUntilFull();
}

TEST(RoomForecast, FollowsTheDataAndNotTheLog) {
  EXPECT_EQ(ForecastAfter(7200, 0), std::nullopt);
  EXPECT_EQ(ForecastAfter(300, 2'000'000), std::nullopt);
  EXPECT_NEAR(static_cast<double>(ForecastAfter(7200, 2'000'000).value_or(0)), 42'800, 2000);
}

}  // namespace
}  // namespace cartwheel::server
