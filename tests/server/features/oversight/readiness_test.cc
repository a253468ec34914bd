#include "server/features/oversight/readiness.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/features/oversight/oversight.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::readiness_test {
namespace {

using testing::HasSubstr;

std::string WhyNotReady(ClusterTester& cluster, size_t node) {
  return std::string(cluster.at(node).server().parts().oversight.readiness.WhyNot());
}

TEST(Readiness, OneDeadNodeLeavesTheOthersReadyAndTwoDoNot) {
  ClusterTester cluster(3);
  cluster.CutOff(2);
  cluster.Advance(1'000'000);
  EXPECT_EQ(WhyNotReady(cluster, 0), "");
  cluster.CutOff(1);
  EXPECT_THAT(WhyNotReady(cluster, 0), HasSubstr("too few nodes"));
}

TEST(Readiness, KeysWithoutAnOwnerLeaveTheOtherNodesReady) {
  ClusterTester cluster(5);
  cluster.Advance(1'000'000);
  for (const size_t node : {2, 3, 4}) cluster.CutOff(node);
  cluster.Advance(1'000'000);
  EXPECT_THAT(cluster.Run(0, "CLUSTER INFO"), HasSubstr("cluster_state:fail"));
  EXPECT_EQ(WhyNotReady(cluster, 0), "");
}

TEST(Readiness, ANodeThatHasStartedIsReadyOnlyWithAllItsData) {
  ClusterTester cluster(3);
  cluster.LoseData(2);
  ASSERT_EQ(cluster.Run(0, "SET k v"), "OK");
  cluster.Heal(1, 2);
  cluster.Advance(3'000'000);
  EXPECT_NE(WhyNotReady(cluster, 2), "") << "it can serve, but one member has not been heard";
  cluster.HealAll();
  for (int i = 0; i < 200 && !WhyNotReady(cluster, 2).empty(); ++i) cluster.Advance(50'000);
  EXPECT_EQ(WhyNotReady(cluster, 2), "");
  EXPECT_EQ(cluster.at(2).server().parts().replica.counts(0).keys, 1U);
}

}  // namespace
}  // namespace cartwheel::server::readiness_test
