// A decision whose coordinator loses its majority lasts whole or not at all, and never comes late.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/decision/own_team.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::open_entries_test {
namespace {

using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;
const std::string kPay =
    "EVAL \"redis.call('decrby', KEYS[1], ARGV[1]) return redis.call('incrby', KEYS[2], ARGV[1])\" "
    "2 ";

class OpenEntries : public testing::TestWithParam<size_t> {
 protected:
  OpenEntries() : cluster_(GetParam(), {}, WithPagesOf(128)), nodes_(cluster_.NodesFor("{t}")) {
    Run(0, "MSET {t}a 100 {t}b 100 {t}c 100");
    Run(0, "RPUSH {t}todo job");
    Run(0, "RPUSH {t}work earlier");
  }

  // Owner 0 coordinates.
  std::string Run(size_t owner, std::string_view line) { return cluster_.Run(nodes_[owner], line); }
  ServerTester& Owner(size_t owner) { return cluster_.at(nodes_[owner]); }
  cluster::Node& NodeOf(size_t owner) { return Owner(owner).server().parts().member.node(); }
  cluster::Replica& ReplicaOf(size_t owner) { return Owner(owner).server().parts().replica; }

  // The coordinator runs the command, and its entry does not leave.
  void RunUnheard(const std::string& line) {
    Owner(0).Receive("unlucky", line + "\r\n");
    Owner(0).EndTurn();
    // It may have to read or to take over first.
    for (int turn = 0; turn < 100 && ReplicaOf(0).open_keys().empty(); ++turn) {
      cluster_.Carry(nodes_[0], Owner(0).TakePeerOutput());
      Owner(0).EndTurn();
    }
    Owner(0).TakePeerOutput();
    ASSERT_FALSE(ReplicaOf(0).open_keys().empty()) << line;
  }
  void RunAndLoseLinks(const std::string& line) {
    RunUnheard(line);
    cluster_.CutOff(nodes_[0]);
    ASSERT_THAT(Owner(0).Take("unlucky"), StartsWith("-UNCERTAIN"));
  }
  void Heal() {
    cluster_.HealAll();
    cluster_.Advance(2 * kSecond);
  }
  void ExpectEverywhere(const std::string& read, std::string_view reply) {
    for (size_t owner = 0; owner < 3; ++owner)
      EXPECT_EQ(Run(owner, "DYN.QUORUM R 1 " + read), reply) << owner;
  }

  ClusterTester cluster_;
  std::vector<size_t> nodes_;
};

TEST_P(OpenEntries, AreDroppedWholeIfAnotherOwnerHasTakenOver) {
  RunAndLoseLinks(kPay + "{t}a {t}b 50");
  EXPECT_EQ(Run(1, kPay + "{t}a {t}c 10"), "(integer) 110");
  Heal();
  ExpectEverywhere("MGET {t}a {t}b {t}c", "1) \"90\"\n2) \"100\"\n3) \"110\"");
  EXPECT_EQ(NodeOf(0).statistics().writes_taken_back, 2U);
  EXPECT_EQ(NodeOf(0).repair().RebuildingPartitions(), 0U);
}

TEST_P(OpenEntries, LastWholeIfTheirOwnerTakesPartInTheNextTerm) {
  cluster_.CutOff(nodes_[2]);
  RunAndLoseLinks(kPay + "{t}a {t}b 50");
  EXPECT_EQ(Run(0, "DYN.QUORUM R 1 MGET {t}a {t}b"), "1) \"100\"\n2) \"100\"");
  cluster_.Heal(nodes_[0], nodes_[1]);
  EXPECT_EQ(Run(1, kPay + "{t}a {t}b 1"), "(integer) 151");
  Heal();
  ExpectEverywhere("MGET {t}a {t}b", "1) \"49\"\n2) \"151\"");
}

TEST_P(OpenEntries, LastIfOneFollowerHasThemThoughTheCoordinatorNeverHearsOfIt) {
  Owner(0).Exchange("unlucky", kPay + "{t}a {t}b 50\r\n");
  auto said = Owner(0).TakePeerOutput();
  said.erase(ClusterTester::IdOf(nodes_[1]));
  cluster_.Freeze(nodes_[0]);
  cluster_.Carry(nodes_[0], said);
  cluster_.CutOff(nodes_[0]);
  cluster_.Thaw(nodes_[0]);
  EXPECT_THAT(Owner(0).Take("unlucky"), StartsWith("-UNCERTAIN"));
  EXPECT_EQ(Run(1, kPay + "{t}a {t}c 1"), "(integer) 101");
  EXPECT_EQ(Run(1, "DYN.QUORUM R 1 MGET {t}a {t}b"), "1) \"49\"\n2) \"150\"");
}

TEST_P(OpenEntries, DoNotBringBackAnItemThatWasMovedAgainAndRemoved) {
  RunAndLoseLinks("LMOVE {t}todo {t}work LEFT RIGHT");
  EXPECT_EQ(Run(1, "LMOVE {t}todo {t}work LEFT RIGHT"), "\"job\"");
  EXPECT_EQ(Run(1, "LREM {t}work 0 job"), "(integer) 1");
  Heal();
  ExpectEverywhere("LLEN {t}todo", "(integer) 0");
  ExpectEverywhere("LRANGE {t}work 0 -1", "1) \"earlier\"");
}

TEST_P(OpenEntries, ThatAreTakenBackKeepNoKeyFromPlainWrites) {
  RunAndLoseLinks(kPay + "{t}a {t}b 50");
  EXPECT_EQ(Run(0, "DYN.QUORUM W 1 INCR {t}a"), "(integer) 101");
  EXPECT_EQ(Run(1, "GETSET {t}b 5"), "\"100\"");
  Heal();
  ExpectEverywhere("MGET {t}a {t}b", "1) \"101\"\n2) \"5\"");
}

TEST_P(OpenEntries, TakeAlongAPlainWriteThatBuildsOnThem) {
  RunUnheard("LMOVE {t}todo {t}work LEFT RIGHT");
  Owner(0).Exchange("plain", "RPUSH {t}work later\r\n");
  Owner(0).Exchange("beside", "DYN.QUORUM W 1 SET {t}c 7\r\n");
  Owner(0).TakePeerOutput();
  cluster_.CutOff(nodes_[0]);
  EXPECT_THAT(Owner(0).Take("plain"), StartsWith("-UNCERTAIN"));
  EXPECT_EQ(Run(0, "DYN.QUORUM R 1 LRANGE {t}work 0 -1"), "1) \"earlier\"");
  EXPECT_THAT(Owner(0).Take("beside"), StartsWith("-UNCERTAIN"));
  EXPECT_EQ(Run(0, "DYN.QUORUM R 1 GET {t}c"), "\"100\"");
}

TEST_P(OpenEntries, AreShownToNoReader) {
  RunUnheard(kPay + "{t}a {t}b 50");
  EXPECT_EQ(Owner(0).Exchange("reader", "DYN.QUORUM R 1 GET {t}a\r\n"), "");
  Owner(0).TakePeerOutput();
  cluster_.CutOff(nodes_[0]);
  cluster_.Advance(10'000);
  EXPECT_EQ(Owner(0).Take("reader"), "$3\r\n100\r\n");
}

// The answer to one batch of hints would set off the next one.
TEST_P(OpenEntries, AreShownInNoHint) {
  const auto set_all = [](const std::string& value) {
    return "EVAL \"for i = 1, 1000 do redis.call('set', '{t}' .. i, ARGV[1]) end\" 1 {t}a " + value;
  };
  cluster_.CutOff(nodes_[2]);
  Run(0, set_all("chosen"));
  cluster_.Advance(kSecond);
  cluster_.Stall(nodes_[2]);
  cluster_.Heal(nodes_[0], nodes_[2]);
  cluster_.Advance(150'000);
  RunUnheard(set_all("open"));
  cluster_.Freeze(nodes_[1]);
  cluster_.Resume(nodes_[2]);
  cluster_.Thaw(nodes_[1]);
  Heal();
  EXPECT_THAT(Run(0, "CLUSTER VERIFY"), testing::HasSubstr("all owners of each"));
}

TEST_P(OpenEntries, AreSentAgainIfTheirMessageIsLost) {
  RunUnheard(kPay + "{t}a {t}b 50");
  cluster_.Advance(kSecond / 2);
  EXPECT_EQ(Owner(0).Take("unlucky"), ":150\r\n");
  ExpectEverywhere("MGET {t}a {t}b", "1) \"50\"\n2) \"150\"");
}

// Each script cuts, fills, clears or replaces pages, or makes the first ones.
TEST_P(OpenEntries, LeaveLargeCollectionsAsTheyWere) {
  Run(0, "ZADD {t}z" + NumberedItems(0, 400, true));
  Run(0, "RPUSH {t}l" + NumberedItems(0, 400));
  Run(0, "PEXPIRE {t}l 1000000");
  Run(0, "SADD {t}s a b");
  const auto shown = [this] {
    std::string all;
    for (const std::string read :
         {"ZRANGE {t}z 0 -1 WITHSCORES", "ZRANK {t}z m399", "LRANGE {t}l 0 -1", "LLEN {t}l",
          "PEXPIRETIME {t}l", "SCARD {t}s", "EXISTS {t}new"})
      all += Run(0, "DYN.QUORUM R 1 " + read);
    return all + std::to_string(ReplicaOf(0).counts(0).keys);
  };
  const std::string before = shown();
  for (const std::string script :
       {"for i = 1, 300 do redis.call('zadd', '{t}z', -i, 'n' .. i) end",
        "redis.call('zpopmin', '{t}z', 350) redis.call('lpop', '{t}l', 399)",
        "redis.call('del', '{t}z', '{t}l')",
        "redis.call('set', '{t}z', 'v') redis.call('persist', '{t}l')",
        "for i = 1, 300 do redis.call('sadd', '{t}s', i) redis.call('rpush', '{t}new', i) end"}) {
    RunAndLoseLinks("EVAL \"" + script + "\" 4 {t}z {t}l {t}s {t}new");
    EXPECT_EQ(shown(), before) << script;
    Run(1, "GETSET {t}a 1");
    Heal();
  }
  EXPECT_THAT(Run(0, "CLUSTER VERIFY"), testing::HasSubstr("all owners of each"));
}

TEST_P(OpenEntries, AFollowerTakesAllDeltasOfABlockOrNone) {
  Run(0, "HSET {t}g f 1");
  Run(0, "HSET {t}h f 1");
  cluster_.Freeze(nodes_[2]);
  Run(0, "HSET {t}h missed 1");
  cluster_.Thaw(nodes_[2]);
  Owner(0).Exchange("client",
                    "EVAL \"redis.call('hset', KEYS[1], 'x', 1) redis.call('hset', KEYS[2], 'x', "
                    "1)\" 2 {t}g {t}h\r\n");
  const uint64_t in_place = NodeOf(1).statistics().changes_in_place;
  cluster_.Carry(nodes_[0], Owner(0).TakePeerOutput());
  EXPECT_EQ(NodeOf(1).statistics().changes_in_place, in_place + 2);
  EXPECT_EQ(Owner(2).Run("reader", "DYN.QUORUM R 1 HLEN {t}g"), "(integer) 1");
  cluster_.Advance(kSecond / 2);
  EXPECT_EQ(Owner(0).Take("client"), "$-1\r\n");
  ExpectEverywhere("HLEN {t}g", "(integer) 2");
  ExpectEverywhere("HLEN {t}h", "(integer) 3");
}

TEST_P(OpenEntries, NeedNoReadWhileAllIsWellAndLeaveNothingBehind) {
  const uint64_t reads = NodeOf(0).statistics().reads;
  for (size_t owner = 0; owner < 3; ++owner) {
    Run(owner, kPay + "{t}a {t}b 1");
    EXPECT_EQ(Run(owner, "SET {t}a 1 NX"), "(nil)");
  }
  EXPECT_EQ(NodeOf(0).statistics().reads, reads);
  cluster_.Advance(kSecond / 2);
  for (size_t owner = 0; owner < 3; ++owner) {
    const cluster::OwnTeam& team = *NodeOf(owner).teams().TeamOf(cluster::PartitionOfKey("{t}"));
    EXPECT_TRUE(team.replica().log().state().log.entries.empty()) << owner;
    EXPECT_TRUE(ReplicaOf(owner).open_keys().empty()) << owner;
  }
}

// The record of one key would bring the owner a part of an earlier block.
TEST_P(OpenEntries, AScriptThatOnlyReadsSendsNoRecordForAnOwnerThatIsAway) {
  Run(0, kPay + "{t}a {t}b 1");
  cluster_.CutOff(nodes_[2]);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(Run(0, "EVAL \"return redis.call('get', KEYS[1])\" 1 {t}a"), "\"99\"");
    cluster_.Advance(kSecond / 2);
  }
  for (size_t other = 3; other < nodes_.size(); ++other)
    EXPECT_EQ(ReplicaOf(other).RecordBytes({0, "{t}a"}), 0U);
}

INSTANTIATE_TEST_SUITE_P(Clusters, OpenEntries, testing::Values(3, 5),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace cartwheel::server::open_entries_test
