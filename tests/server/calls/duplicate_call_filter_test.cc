#include "server/calls/duplicate_call_filter.h"

#include <gtest/gtest.h>

namespace cartwheel::server::duplicate_call_filter_test {
namespace {

constexpr uint64_t kFirst = uint64_t{7} << DuplicateCallFilter::kCountBits | 1;

TEST(DuplicateCallFilter, ACallBeginsOnceInWhateverOrderItArrives) {
  DuplicateCallFilter calls;
  for (const uint64_t count : {4U, 0U, 9U, 5U}) {
    EXPECT_FALSE(calls.Has(kFirst + count));
    EXPECT_TRUE(calls.Begin(kFirst + count));
  }
  for (const uint64_t count : {0U, 4U, 5U, 9U}) {
    EXPECT_TRUE(calls.Has(kFirst + count));
    EXPECT_FALSE(calls.Begin(kFirst + count));
  }
}

TEST(DuplicateCallFilter, WhatIsTooOldCountsAsBegun) {
  DuplicateCallFilter calls;
  for (uint64_t i = 0; i <= DuplicateCallFilter::kMost; ++i) ASSERT_TRUE(calls.Begin(kFirst + i));
  EXPECT_FALSE(calls.Begin(kFirst));
  EXPECT_FALSE(calls.Begin(kFirst + 1));
  EXPECT_TRUE(calls.Begin(kFirst + DuplicateCallFilter::kMost + 1));
}

TEST(DuplicateCallFilter, AnotherStartOfTheGatewayBeginsAnew) {
  DuplicateCallFilter calls;
  EXPECT_TRUE(calls.Begin(DuplicateCallFilter::FirstSequence(1)));
  EXPECT_TRUE(calls.Begin(DuplicateCallFilter::FirstSequence(2)));
  EXPECT_FALSE(calls.Begin(DuplicateCallFilter::FirstSequence(2)));
}

}  // namespace
}  // namespace cartwheel::server::duplicate_call_filter_test
