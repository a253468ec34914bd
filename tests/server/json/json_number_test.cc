#include "server/json/json_number.h"

#include <cmath>

#include <gtest/gtest.h>

namespace cartwheel::server {
namespace {

TEST(JsonNumber, WhatNoDoubleHoldsIsInfiniteOrZero) {
  const std::string zeros(400, '0');
  EXPECT_EQ(JsonDoubleIn("-1E+999"), -HUGE_VAL);
  EXPECT_EQ(JsonDoubleIn("1" + zeros + "e-1"), HUGE_VAL);
  EXPECT_EQ(JsonDoubleIn("0." + zeros + "1e1"), 0);
  EXPECT_EQ(JsonDoubleIn("1e-1" + zeros), 0);
  EXPECT_EQ(JsonDoubleIn("5e-324"), 5e-324);
}

}  // namespace
}  // namespace cartwheel::server
