#include "server/calls/begun_calls.h"

#include <gtest/gtest.h>

namespace cartwheel::server::begun_calls_test {
namespace {

constexpr uint64_t kFirst = uint64_t{7} << BegunCalls::kCountBits | 1;

TEST(BegunCalls, ACallBeginsOnceInWhateverOrderItArrives) {
  BegunCalls calls;
  for (const uint64_t count : {4U, 0U, 9U, 5U}) {
    EXPECT_FALSE(calls.Has(kFirst + count));
    EXPECT_TRUE(calls.Begin(kFirst + count));
  }
  for (const uint64_t count : {0U, 4U, 5U, 9U}) {
    EXPECT_TRUE(calls.Has(kFirst + count));
    EXPECT_FALSE(calls.Begin(kFirst + count));
  }
}

TEST(BegunCalls, WhatIsTooOldCountsAsBegun) {
  BegunCalls calls;
  for (uint64_t i = 0; i <= BegunCalls::kMost; ++i) ASSERT_TRUE(calls.Begin(kFirst + i));
  EXPECT_FALSE(calls.Begin(kFirst));
  EXPECT_FALSE(calls.Begin(kFirst + 1));
  EXPECT_TRUE(calls.Begin(kFirst + BegunCalls::kMost + 1));
}

TEST(BegunCalls, AnotherStartOfTheGatewayBeginsAnew) {
  BegunCalls calls;
  EXPECT_TRUE(calls.Begin(BegunCalls::FirstSequence(1)));
  EXPECT_TRUE(calls.Begin(BegunCalls::FirstSequence(2)));
  EXPECT_FALSE(calls.Begin(BegunCalls::FirstSequence(2)));
}

}  // namespace
}  // namespace cartwheel::server::begun_calls_test
