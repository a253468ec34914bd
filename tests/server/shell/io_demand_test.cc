#include "server/shell/io_demand.h"

#include <gtest/gtest.h>

namespace cartwheel::server {
namespace {

// Returns whether the demand is high after so many tenths of a second with this load.
bool IsHighAfter(IoDemand& demand, int tenths, int64_t percent, size_t clients) {
  for (int i = 0; i < tenths; ++i) demand.Note({100'000, percent * 1000, clients});
  return demand.is_high();
}

TEST(IoDemand, ManyClientsThatKeepTheMainThreadBusyRaiseItAtOnce) {
  IoDemand demand;
  EXPECT_TRUE(IsHighAfter(demand, 1, 90, 50));
}

TEST(IoDemand, OneBusyClientOrManyLightOnesDoNotRaiseIt) {
  IoDemand demand;
  EXPECT_FALSE(IsHighAfter(demand, 100, 100, 1));
  EXPECT_FALSE(IsHighAfter(demand, 100, 50, 1000));
}

TEST(IoDemand, ItLastsThroughALighterLoadAndShortPauses) {
  IoDemand demand;
  ASSERT_TRUE(IsHighAfter(demand, 1, 90, 50));
  for (int round = 0; round < 3; ++round) {
    EXPECT_TRUE(IsHighAfter(demand, 100, 50, 50));
    EXPECT_TRUE(IsHighAfter(demand, 29, 0, 0));
  }
}

TEST(IoDemand, ItEndsAfterThreeSecondsOfLittleWorkOrOfOneClient) {
  IoDemand demand;
  ASSERT_TRUE(IsHighAfter(demand, 1, 90, 50));
  EXPECT_FALSE(IsHighAfter(demand, 30, 20, 50));
  ASSERT_TRUE(IsHighAfter(demand, 1, 90, 50));
  EXPECT_FALSE(IsHighAfter(demand, 30, 150, 1));
}

}  // namespace
}  // namespace cartwheel::server
