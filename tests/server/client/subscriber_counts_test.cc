#include "server/client/subscriber_counts.h"

#include <string>

#include <gtest/gtest.h>

namespace cartwheel::server::subscriber_counts_test {
namespace {

using enum SubscriberCounts::Kind;

TEST(SubscriberCounts, SaysWhetherACountHasChanged) {
  SubscriberCounts counts;
  EXPECT_FALSE(counts.Set(kChannel, "news", 0));
  EXPECT_TRUE(counts.Set(kChannel, "news", 2));
  EXPECT_FALSE(counts.Set(kChannel, "news", 2));
  EXPECT_TRUE(counts.Set(kChannel, "news", 0));
  EXPECT_TRUE(counts.names(kChannel).empty());
}

TEST(SubscriberCounts, LeavesOutNamesBeyondItsLimits) {
  SubscriberCounts counts;
  const auto name = [](size_t number) {
    std::string text = std::to_string(number);
    text.resize(SubscriberCounts::kMostNameBytes);
    return text;
  };
  EXPECT_FALSE(counts.Set(kChannel, name(0) + "x", 1));
  size_t taken = 0;
  while (taken < 1000 && counts.Set(kChannel, name(taken), 1)) ++taken;
  EXPECT_EQ(taken, SubscriberCounts::kMostBytes / SubscriberCounts::kMostNameBytes - 1);
  EXPECT_TRUE(counts.Set(kChannel, name(1), 5)) << "a name that is there still counts";
  EXPECT_TRUE(counts.Set(kChannel, name(0), 0));
  EXPECT_TRUE(counts.Set(kShard, name(taken), 1));
}

}  // namespace
}  // namespace cartwheel::server::subscriber_counts_test
