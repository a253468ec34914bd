#include "server/features/oversight/pulse.h"

#include <gtest/gtest.h>

#include "server/features/oversight/oversight.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::pulse_test {
namespace {

TEST(Pulse, EachNodeKeepsTheSamplesOfAnotherOneAfterItsDeath) {
  ClusterTester cluster(3);
  for (const char* const line : {"SET k v", "GET k", "GET none", "NOSUCH"}) cluster.Run(2, line);
  cluster.Advance(2 * Pulse::kPeriodUs);
  cluster.CutOff(2);
  cluster.Advance(2 * Pulse::kPeriodUs);
  const auto& history = cluster.at(0).server().parts().oversight.pulse.history();
  EXPECT_EQ(history.at(ClusterTester::IdOf(1)).size(), 4U);
  const auto& points = history.at(ClusterTester::IdOf(2));
  ASSERT_EQ(points.size(), 2U);
  EXPECT_EQ(points[0].sample.commands, 3U);
  EXPECT_EQ(points[0].sample.errors, 1U);
  EXPECT_EQ(points[0].sample.hits, 1U);
  EXPECT_EQ(points[0].sample.misses, 1U);
  EXPECT_EQ(points[1].sample.commands, 0U);
}

TEST(Pulse, AnHourIsKept) {
  ServerTester redis;
  for (int i = 0; i < 800; ++i) redis.Advance(Pulse::kPeriodUs);
  EXPECT_EQ(redis.server().parts().oversight.pulse.history().at(cluster::kNoNode).size(), 720U);
}

}  // namespace
}  // namespace cartwheel::server::pulse_test
