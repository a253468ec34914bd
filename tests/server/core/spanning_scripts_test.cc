#include "server/core/spanning_scripts.h"

#include <string>

#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::spanning_scripts_test {
namespace {

// Whether the node will know of such scripts after so much more time.
bool Knows(ServerTester& node, int64_t later_us = 0) {
  return node.server().parts().scripts.spanning().AreInUse(node.now().monotonic_us + later_us);
}

TEST(SpanningScripts, AreThoseThatDeclareOrUseKeysOfSeveralSlots) {
  for (const char* script : {"EVAL \"return 1\" 2 a b", "EVAL \"redis.call('get', 'b')\" 1 a"}) {
    ClusterTester cluster(3);
    for (const char* line : {"EVAL \"redis.call('get', '{a}2')\" 1 {a}1", "MSET a 1 b 2", "MULTI",
                             "EVAL \"return 1\" 1 a", "EVAL \"return 1\" 1 b", "EXEC"})
      cluster.Run(1, line);
    EXPECT_FALSE(Knows(cluster.at(0)));
    cluster.Run(1, script);
    for (size_t node = 0; node < 3; ++node) EXPECT_TRUE(Knows(cluster.at(node))) << script;
  }
}

TEST(SpanningScripts, AreKnownAfterARestartAndForgottenAfterADay) {
  constexpr int64_t kSecond = 1'000'000;
  ClusterTester cluster(2);
  cluster.Run(0, "EVAL \"return 1\" 2 a b");
  cluster.Advance(2 * kSecond);
  cluster.LoseData(0);
  EXPECT_FALSE(Knows(cluster.at(0)));
  cluster.HealAll();
  EXPECT_TRUE(Knows(cluster.at(0), SpanningScripts::kRememberedUs - 4 * kSecond));
  EXPECT_FALSE(Knows(cluster.at(0), SpanningScripts::kRememberedUs - kSecond));
}

}  // namespace
}  // namespace cartwheel::server::spanning_scripts_test
