#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server {
namespace {

int64_t LimitAt(ClusterTester& nodes, size_t node) {
  return nodes.at(node).server().parts().config.lua_time_limit;
}

TEST(SharedOptions, ANodeThatWasAwayOrIsNewGetsThem) {
  ClusterTester nodes(3);
  nodes.CutOff(2);
  ASSERT_EQ(nodes.Run(0, "CONFIG SET lua-time-limit 1234"), "OK");
  nodes.HealAll();
  EXPECT_EQ(LimitAt(nodes, 2), 1234);
  nodes.LoseData(0);
  nodes.HealAll();
  EXPECT_EQ(LimitAt(nodes, 0), 1234);
}

TEST(SharedOptions, TheyAndLibrariesGoAroundABrokenLink) {
  ClusterTester nodes(3);
  nodes.Cut(0, 1);
  ASSERT_EQ(nodes.Run(0, "CONFIG SET lua-time-limit 1234"), "OK");
  nodes.Run(0,
            R"-(FUNCTION LOAD "#!lua name=shop\nredis.register_function('f', function() end)")-");
  EXPECT_EQ(LimitAt(nodes, 1), 1234);
  EXPECT_THAT(nodes.Run(1, "FUNCTION LIST"), testing::HasSubstr("shop"));
}

}  // namespace
}  // namespace cartwheel::server
