// A decision whose coordinator loses its majority lasts whole or not at all, and never comes late.
#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::doubts_test {
namespace {

using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;
constexpr std::string_view kPay =
    "EVAL \"redis.call('decrby', KEYS[1], ARGV[1]) return redis.call('incrby', KEYS[2], ARGV[1])\" "
    "2 ";

class Doubts : public testing::TestWithParam<size_t> {
 protected:
  Doubts() : cluster_(GetParam()), nodes_(cluster_.NodesFor("{t}")) {
    Run(0, "MSET {t}a 100 {t}b 100 {t}c 100");
    Run(0, "RPUSH {t}todo job");
    Run(0, "RPUSH {t}work earlier");
    for (int i = 0; i < 2; ++i) {  // the coordinator gets its term and its lease
      Run(0, std::string(kPay) + "{t}a {t}b 0");
      cluster_.Advance(100'000);
    }
  }

  // Owner 0 coordinates.
  std::string Run(size_t owner, std::string_view line) { return cluster_.Run(nodes_[owner], line); }
  const cluster::Node& NodeOf(size_t owner) {
    return cluster_.at(nodes_[owner]).server().parts().member.node();
  }
  // The coordinator runs the command, and its links break before the copies leave.
  void RunAndLoseLinks(const std::string& line) {
    ServerTester& coordinator = cluster_.at(nodes_[0]);
    coordinator.Receive("unlucky", line + "\r\n");
    coordinator.EndTurn();
    coordinator.TakePeerOutput();
    cluster_.CutOff(nodes_[0]);
    cluster_.Advance(2 * kSecond);
    ASSERT_THAT(coordinator.Take("unlucky"), StartsWith("-UNCERTAIN"));
  }
  void Heal() {
    cluster_.HealAll();
    cluster_.Advance(5 * kSecond);
  }
  void ExpectEverywhere(std::string_view read, std::string_view reply) {
    for (size_t owner = 0; owner < 3; ++owner)
      EXPECT_EQ(Run(owner, "DYN.QUORUM R 1 " + std::string(read)), reply) << owner;
  }

  ClusterTester cluster_;
  std::vector<size_t> nodes_;
};

TEST_P(Doubts, AreDroppedWholeIfAnotherOwnerHasDecidedSince) {
  RunAndLoseLinks(std::string(kPay) + "{t}a {t}b 50");
  EXPECT_EQ(Run(1, std::string(kPay) + "{t}a {t}c 10"), "(integer) 110");
  Heal();
  ExpectEverywhere("MGET {t}a {t}b {t}c", "1) \"90\"\n2) \"100\"\n3) \"110\"");
  EXPECT_EQ(NodeOf(0).writes().doubt_resolver().dropped(), 2U);
  EXPECT_EQ(NodeOf(0).repair().RebuildingPartitions(), 0U);
}

TEST_P(Doubts, LastWholeIfNoOtherOwnerHasDecided) {
  RunAndLoseLinks(std::string(kPay) + "{t}a {t}b 50");
  Heal();
  ExpectEverywhere("MGET {t}a {t}b", "1) \"50\"\n2) \"150\"");
  EXPECT_EQ(NodeOf(0).writes().doubt_resolver().dropped(), 0U);
}

TEST_P(Doubts, NeedOnlyOneOtherOwnerToEnd) {
  cluster_.CutOff(nodes_[2]);
  cluster_.Advance(kSecond);
  Run(0, std::string(kPay) + "{t}a {t}b 0");
  cluster_.Advance(200'000);
  RunAndLoseLinks(std::string(kPay) + "{t}a {t}b 50");
  cluster_.Heal(nodes_[0], nodes_[1]);
  EXPECT_EQ(Run(1, std::string(kPay) + "{t}a {t}b 1"), "(integer) 151");
}

TEST_P(Doubts, DoNotBringBackAnItemThatWasMovedAgainAndRemoved) {
  RunAndLoseLinks("LMOVE {t}todo {t}work LEFT RIGHT");
  EXPECT_EQ(Run(1, "LMOVE {t}todo {t}work LEFT RIGHT"), "\"job\"");
  EXPECT_EQ(Run(1, "LREM {t}work 0 job"), "(integer) 1");
  Heal();
  ExpectEverywhere("LLEN {t}todo", "(integer) 0");
  ExpectEverywhere("LRANGE {t}work 0 -1", "1) \"earlier\"");
}

TEST_P(Doubts, KeepOnlyTheirOwnKeysFromWrites) {
  RunAndLoseLinks(std::string(kPay) + "{t}a {t}b 50");
  EXPECT_THAT(Run(0, "DYN.QUORUM W 1 SET {t}a 1"), StartsWith("(error) NOREPLICAS"));
  EXPECT_EQ(Run(0, "DYN.QUORUM W 1 SET {t}c 7"), "OK");
  EXPECT_EQ(Run(1, "GETSET {t}b 5"), "\"100\"");
  Heal();
  ExpectEverywhere("MGET {t}a {t}b {t}c", "1) \"100\"\n2) \"5\"\n3) \"7\"");
}

TEST_P(Doubts, DoNotAriseWhileAllIsWellAndNoDecisionReads) {
  const uint64_t reads = NodeOf(0).statistics().reads;
  for (size_t owner = 0; owner < 3; ++owner) {
    Run(owner, std::string(kPay) + "{t}a {t}b 1");
    EXPECT_EQ(Run(owner, "SET {t}a 1 NX"), "(nil)");
  }
  EXPECT_EQ(NodeOf(0).statistics().reads, reads);
  EXPECT_TRUE(cluster_.at(nodes_[0]).server().parts().replica.doubts().empty());
}

// The record of one key would bring the owner a part of an earlier block.
TEST_P(Doubts, AScriptThatOnlyReadsSendsNoRecordForAnOwnerThatIsAway) {
  Run(0, std::string(kPay) + "{t}a {t}b 1");
  cluster_.CutOff(nodes_[2]);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(Run(0, "EVAL \"return redis.call('get', KEYS[1])\" 1 {t}a"), "\"99\"");
    cluster_.Advance(kSecond / 2);
  }
  for (size_t other = 3; other < nodes_.size(); ++other)
    EXPECT_EQ(cluster_.at(nodes_[other]).server().parts().replica.RecordBytes({0, "{t}a"}), 0U);
}

INSTANTIATE_TEST_SUITE_P(Clusters, Doubts, testing::Values(3, 5),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace cartwheel::server::doubts_test
