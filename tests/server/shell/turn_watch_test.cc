#include "server/shell/turn_watch.h"

#include <gtest/gtest.h>

namespace cartwheel::server::turn_watch_test {
namespace {

constexpr int64_t kBegan = 7'000'000;

TEST(TurnWatch, ATurnThatComputesIsLongWorkForAMinute) {
  TurnWatch watch;
  const auto look = [&](int64_t us) { return watch.IsAtLongWork(kBegan, kBegan + us, us); };
  EXPECT_FALSE(look(20'000));
  EXPECT_FALSE(look(40'000));
  EXPECT_TRUE(look(60'000));
  EXPECT_TRUE(look(59'000'000));
  EXPECT_FALSE(look(61'000'000));
}

TEST(TurnWatch, ATurnMayWaitForASecondAndAsLongAsRecentTurnsHaveComputed) {
  TurnWatch watch;
  watch.IsAtLongWork(kBegan, kBegan, 0);
  EXPECT_TRUE(watch.IsAtLongWork(kBegan, kBegan + 2'000'000, 2'000'000));
  constexpr int64_t kSoon = kBegan + 3'000'000;
  EXPECT_TRUE(watch.IsAtLongWork(kSoon, kSoon + 2'900'000, 2'100'000));
  EXPECT_FALSE(watch.IsAtLongWork(kSoon, kSoon + 3'100'000, 2'100'000));
  constexpr int64_t kLater = kBegan + 30'000'000;
  EXPECT_TRUE(watch.IsAtLongWork(kLater, kLater + 900'000, 2'200'000));
  EXPECT_FALSE(watch.IsAtLongWork(kLater, kLater + 1'100'000, 2'200'000));
}

}  // namespace
}  // namespace cartwheel::server::turn_watch_test
