#include "server/ops/blocking_timeout.h"

#include <gtest/gtest.h>

namespace cartwheel::server::blocking_timeout_test {
namespace {

TEST(BlockingTimeout, IsInSecondsAndRoundedUpToAMillisecond) {
  EXPECT_EQ(ParseBlockingTimeout("0"), 0);
  EXPECT_EQ(ParseBlockingTimeout("2"), 2000);
  EXPECT_EQ(ParseBlockingTimeout("0.5"), 500);
  EXPECT_EQ(ParseBlockingTimeout("0.0001"), 1);
}

TEST(BlockingTimeout, IsANumber) {
  for (const std::string_view text : {"", "x", "nan", " 1"}) {
    EXPECT_EQ(ParseBlockingTimeout(text).error(), "ERR timeout is not a float or out of range");
  }
}

TEST(BlockingTimeout, IsNotNegativeNorInfinite) {
  for (const std::string_view text : {"-1", "-inf"}) {
    EXPECT_EQ(ParseBlockingTimeout(text).error(), "ERR timeout is negative") << text;
  }
  for (const std::string_view text : {"inf", "1e30"})
    EXPECT_EQ(ParseBlockingTimeout(text).error(), "ERR timeout is out of range") << text;
}

TEST(BlockingTimeout, LeavesRoomForAClock) {
  EXPECT_EQ(ParseBlockingTimeout("9e15"), kLongestWaitMs);
  EXPECT_LT(kLongestWaitMs, INT64_MAX / 1000 / 2);
}

}  // namespace
}  // namespace cartwheel::server::blocking_timeout_test
