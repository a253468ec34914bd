// DYN.CONFIG, DYN.HOTKEYS and DYN.SLOWLOG.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::all_nodes_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class AllNodes : public testing::Test {
 protected:
  ClusterTester cluster_{3, {}, ServerTester::InMemory(), {{"a", 1}, {"b", 2}, {"c", 3}}};
};

TEST_F(AllNodes, AnOptionIsSetEverywhereOrRefusedBeforeAnyNodeHasIt) {
  EXPECT_EQ(cluster_.Run(0, "DYN.CONFIG SET timeout 77"), "OK");
  EXPECT_THAT(cluster_.Run(1, "DYN.CONFIG SET timeout 5 dyn-w 4"), HasSubstr("between 1 and N=3"));
  EXPECT_THAT(cluster_.Run(1, "DYN.CONFIG SET requirepass x"), HasSubstr("as plain text"));
  for (size_t node = 0; node < 3; ++node)
    EXPECT_THAT(cluster_.Run(node, "CONFIG GET timeout"), HasSubstr("77"));
  EXPECT_THAT(cluster_.Run(0, "DYN.CONFIG GET timeout requirepass"),
              AllOf(HasSubstr("a:1"), HasSubstr("77"), Not(HasSubstr("requirepass"))));
}

TEST_F(AllNodes, ANodeThatMissedAnOptionIsNamedAndThenShownToDiffer) {
  cluster_.Freeze(2);
  EXPECT_EQ(cluster_.Run(0, "DYN.CONFIG SET maxmemory-policy allkeys-lru"),
            "(error) ERR done at 2 of 3 nodes; 3: does not answer");
  cluster_.CutOff(2);
  cluster_.Thaw(2);
  cluster_.HealAll();
  cluster_.Advance(2'000'000);
  EXPECT_THAT(cluster_.Run(1, "DYN.CONFIG DIFF"),
              AllOf(HasSubstr("maxmemory-policy"), HasSubstr("noeviction")));
  EXPECT_THAT(cluster_.Run(2, "INFO dynamo"), HasSubstr("options_that_differ:1"));
  EXPECT_EQ(cluster_.Run(0, "DYN.CONFIG SET maxmemory-policy allkeys-lru"), "OK");
  EXPECT_EQ(cluster_.Run(0, "DYN.CONFIG DIFF"), "(empty array)");
}

TEST_F(AllNodes, AnotherWHoldsForOpenConnectionsAtEveryNode) {
  EXPECT_EQ(cluster_.Run(1, "SET k 1"), "OK");
  EXPECT_EQ(cluster_.Run(1, "own", "DYN.QUORUM W 1"), "OK");
  EXPECT_EQ(cluster_.Run(0, "CONFIG SET dyn-w 3"), "OK");
  cluster_.CutOff(2);
  EXPECT_THAT(cluster_.Run(1, "SET k 2"), StartsWith("(error) NOREPLICAS"));
  EXPECT_EQ(cluster_.Run(1, "own", "SET k 3"), "OK");
  EXPECT_EQ(cluster_.Run(0, "CONFIG SET dyn-w 2"), "OK");
  EXPECT_EQ(cluster_.Run(1, "SET k 4"), "OK");
}

TEST_F(AllNodes, AUserWithoutConfigCannotGoAround) {
  EXPECT_EQ(cluster_.Run(0, "ACL SETUSER app on nopass +@all -config -slowlog"), "OK");
  EXPECT_EQ(cluster_.Run(0, "AUTH app any"), "OK");
  for (const char* const line : {"DYN.CONFIG SET timeout 1", "DYN.CONFIG GET *", "DYN.CONFIG DIFF",
                                 "DYN.CONFIG REWRITE", "DYN.SLOWLOG"})
    EXPECT_THAT(cluster_.Run(0, line), StartsWith("(error) NOPERM")) << line;
}

TEST_F(AllNodes, TheUsesOfAKeyAtAllNodesAreAddedUpOnce) {
  for (size_t node = 0; node < 3; ++node) {
    cluster_.Run(node, "INCR hot");
    cluster_.Run(node, "GET hot");
    cluster_.Run(node, "EVAL \"return redis.call('get', KEYS[1])\" 1 hot");
  }
  for (int i = 0; i < 5; ++i) cluster_.Run(0, "GET warm");
  const resp::Reply top = cluster_.Ask(0, "client", "DYN.HOTKEYS 1");
  EXPECT_THAT(resp::ToString(top),
              AllOf(HasSubstr("\"hot\""), HasSubstr("(integer) 9"), Not(HasSubstr("warm"))));
}

TEST_F(AllNodes, TheSlowestCommandIsFoundAtAnotherNode) {
  cluster_.Run(2, "CONFIG SET slowlog-log-slower-than 100");
  ServerTester::command_takes_us = 300;
  cluster_.Run(2, "ECHO slow");
  ServerTester::command_takes_us = 0;
  EXPECT_THAT(cluster_.Run(0, "DYN.SLOWLOG"),
              AllOf(HasSubstr("\"slow\""), HasSubstr("(integer) 300")));
}

TEST(OneNode, AnswersForItselfInTheOrderOfAPipeline) {
  ServerTester redis;
  redis.Receive("client", "DYN.CONFIG SET timeout 9\r\nECHO a\r\nDYN.SLOWLOG\r\nDYN.HOTKEYS 0\r\n");
  redis.Advance(1000);
  redis.Advance(1000);
  EXPECT_EQ(redis.Take("client"),
            "+OK\r\n$1\r\na\r\n*0\r\n-ERR the count is a number from 1 to 100\r\n");
}

}  // namespace
}  // namespace cartwheel::server::all_nodes_test
