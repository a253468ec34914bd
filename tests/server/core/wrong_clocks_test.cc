// Nodes whose clocks are wrong: keys expire for all at one time, and writes go on.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::wrong_clocks_test {
namespace {

using testing::HasSubstr;

constexpr int64_t kSecond = 1'000'000;
constexpr int64_t kMinute = 60 * kSecond;

TEST(WrongClocks, AClockThatIsAheadTakesNoKeyAwayThatHasNotExpired) {
  for (const int64_t ahead_us : {2 * kMinute, -2 * kMinute}) {
    ClusterTester cluster(3);
    cluster.at(2).JumpWall(ahead_us);
    cluster.Advance(5 * kSecond);
    EXPECT_EQ(cluster.Run(0, "SET session alice EX 60"), "OK");
    EXPECT_EQ(cluster.Run(2, "SET theirs bob EX 60"), "OK");
    for (int i = 0; i < 5; ++i) {
      cluster.Advance(10 * kSecond);
      for (size_t node = 0; node < 3; ++node) {
        EXPECT_EQ(cluster.Run(node, "MGET session theirs"), "1) \"alice\"\n2) \"bob\"") << node;
      }
    }
    cluster.Advance(12 * kSecond);
    for (size_t node = 0; node < 3; ++node) {
      EXPECT_EQ(cluster.Run(node, "MGET session theirs"), "1) (nil)\n2) (nil)") << node;
    }
  }
}

TEST(WrongClocks, ANodeWhoseClockIsWrongServesAndSaysSo) {
  for (const int64_t ahead_ms : {1'000, -1'000, 3'600'000}) {
    ClusterTester cluster(3);
    cluster.at(2).JumpWall(ahead_ms * 1000);
    EXPECT_EQ(cluster.Run(2, "SET at-once v"), "OK");
    cluster.Advance(5 * kSecond);
    EXPECT_EQ(cluster.Run(2, "SET k v"), "OK");
    EXPECT_EQ(cluster.Run(0, "SET k w"), "OK");
    EXPECT_EQ(cluster.Run(2, "GET k"), "\"w\"");
    EXPECT_THAT(cluster.Run(2, "INFO dynamo"),
                HasSubstr("clock_ahead_ms:" + std::to_string(ahead_ms)));
    EXPECT_THAT(cluster.Run(0, "INFO dynamo"), HasSubstr("clock_ahead_ms:0"));
    cluster.at(2).JumpWall(-ahead_ms * 1000);
    EXPECT_EQ(cluster.Run(2, "SET k x"), "OK");
    cluster.Advance(5 * kSecond);
    EXPECT_THAT(cluster.Run(2, "INFO dynamo"), HasSubstr("clock_ahead_ms:0"));
    EXPECT_EQ(cluster.Run(1, "GET k"), "\"x\"");
  }
}

TEST(WrongClocks, AnOwnerThatHasMissedAnIncrementLeavesItNoLifeBeyondTheExpiry) {  // E5
  ClusterTester cluster(3);
  cluster.Run(0, "SET limit 10 PX 300");
  cluster.CutOff(2);
  EXPECT_EQ(cluster.Run(0, "INCR limit"), "(integer) 11");
  cluster.Advance(5 * kSecond);
  cluster.HealAll();
  cluster.Advance(30 * kSecond);
  for (size_t node = 0; node < 3; ++node)
    EXPECT_EQ(cluster.Run(node, "GET limit"), "(nil)") << node;
}

TEST(WrongClocks, AHashThatOneClientHasFoundExpiredIsGoneAtASlowerOwnerToo) {  // E5
  ClusterTester cluster(3);
  cluster.at(1).JumpWall(200'000);
  for (const char* line : {"HSET h f 1", "PEXPIRE h 500", "HGET h f"}) cluster.Run(1, line);
  cluster.Advance(400'000);
  const bool is_gone = cluster.Run(1, "HGET h f") == "(nil)";
  EXPECT_EQ(cluster.Run(0, "EXISTS h"), is_gone ? "(integer) 0" : "(integer) 1");
}

TEST(WrongClocks, WhatMostClocksTakeForExpiredIsThereAgainUnlessAClientWasTold) {
  ClusterTester cluster(3);
  EXPECT_EQ(cluster.Run(0, "SET session alice EX 60"), "OK");
  EXPECT_EQ(cluster.Run(0, "SET read bob EX 60"), "OK");
  for (const size_t node : {1, 2}) cluster.at(node).JumpWall(5 * kMinute);
  cluster.Advance(10 * kSecond);
  EXPECT_EQ(cluster.Run(0, "GET read"), "(nil)");
  for (const size_t node : {1, 2}) cluster.at(node).JumpWall(-5 * kMinute);
  cluster.Advance(10 * kSecond);
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_EQ(cluster.Run(node, "GET session"), "\"alice\"") << node;
    EXPECT_EQ(cluster.Run(node, "GET read"), "(nil)") << node;
  }
}

}  // namespace
}  // namespace cartwheel::server::wrong_clocks_test
