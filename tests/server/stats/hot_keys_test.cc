#include "server/stats/hot_keys.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::server::hot_keys_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(HotKeys, ASlowNodeCountsEveryUseAndForgetsItAfterAMinute) {
  HotKeys keys;
  for (const char* const key : {"a", "b", "b"}) {
    ASSERT_TRUE(keys.IsSampled());
    keys.Note(0, key);
  }
  keys.Tick(0, 55'000'000);
  keys.Note(1, "b");
  EXPECT_THAT(keys.Top(2), ElementsAre(HotKey{0, "b", 2}, HotKey{0, "a", 1}));
  keys.Tick(0, 61'000'000);
  EXPECT_THAT(keys.Top(2), ElementsAre(HotKey{1, "b", 1}));
  keys.Tick(0, 86'400'000'000);
  EXPECT_THAT(keys.Top(2), IsEmpty());
}

TEST(HotKeys, OnePercentOfAMillionCommandsIsFoundAmongKeysThatNeverRepeat) {
  HotKeys keys;
  keys.Tick(100'000, 0);
  for (int i = 0; i < 1'000'000; ++i) {
    if (keys.IsSampled()) keys.Note(0, i % 100 == 0 ? "hot" : std::to_string(i));
  }
  EXPECT_EQ(keys.Top(1)[0].key, "hot");
  EXPECT_NEAR(static_cast<double>(keys.Top(1)[0].uses), 10'000, 3'000);
  EXPECT_LE(keys.Top(10'000).size(), 512U);
}

}  // namespace
}  // namespace cartwheel::server::hot_keys_test
