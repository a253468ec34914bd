// While all is well, a command asks other nodes only what it has to, and the commands of a pipeline
// share their round trips.
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::round_trips_test {
namespace {

using testing::Each;
using testing::ElementsAre;
using testing::SizeIs;
using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;
const std::string kCount = "EVAL \"return redis.call('incr', KEYS[1])\" 1 {t}n\r\n";

class RoundTrips : public testing::TestWithParam<size_t> {
 protected:
  RoundTrips() : cluster_(GetParam(), {}, WithPagesOf(128)), nodes_(cluster_.NodesFor("{t}")) {
    Run(0, "SET {t}first 1 NX");  // owner 0 takes over
    cluster_.Advance(kSecond);
  }

  std::string Run(size_t owner, std::string_view line) { return cluster_.Run(nodes_[owner], line); }
  ServerTester& Owner(size_t owner) { return cluster_.at(nodes_[owner]); }
  cluster::Replica& ReplicaOf(size_t owner) { return Owner(owner).server().parts().replica; }
  const cluster::NodeStatistics& StatisticsOf(size_t owner) {
    return Owner(owner).server().parts().member.node().statistics();
  }
  std::vector<std::string> Replies(size_t owner = 0) {
    std::vector<std::string> lines;
    for (const resp::Reply& reply : Owner(owner).TakeReplies("client"))
      lines.push_back(resp::ToString(reply));
    return lines;
  }
  // Returns the replies that the coordinator has for a pipeline when the followers have answered
  // once.
  std::vector<std::string> AfterOneRoundTrip(const std::string& pipeline) {
    Owner(0).Receive("client", pipeline);
    Owner(0).EndTurn();
    cluster_.Carry(nodes_[0], Owner(0).TakePeerOutput());
    Owner(0).EndTurn();
    return Replies();
  }

  ClusterTester cluster_;
  std::vector<size_t> nodes_;
};

TEST_P(RoundTrips, PipelinedScriptsOnOneKeyShareOne) {
  EXPECT_THAT(AfterOneRoundTrip(kCount + kCount + "INCR {t}n\r\n" + kCount),
              ElementsAre("(integer) 1", "(integer) 2", "(integer) 3", "(integer) 4"));
  EXPECT_EQ(Run(1, "GET {t}n"), "\"4\"");
}

TEST_P(RoundTrips, PipelinedTransactionsOnOneKeyShareOne) {
  const std::string push = "MULTI\r\nSADD {t}queues q\r\nLPUSH {t}q job\r\nEXEC\r\n";
  const std::vector<std::string> replies = AfterOneRoundTrip(push + push + push);
  ASSERT_THAT(replies, SizeIs(12));
  EXPECT_EQ(replies.back(), "1) (integer) 0\n2) (integer) 3");
}

TEST_P(RoundTrips, PipelinedScriptsWhoseEntryIsTakenBackAreAllUncertain) {
  Owner(0).Receive("client", kCount + kCount + kCount);
  Owner(0).EndTurn();
  Owner(0).TakePeerOutput();
  cluster_.CutOff(nodes_[0]);
  EXPECT_THAT(Replies(), testing::AllOf(SizeIs(3), Each(StartsWith("(error) UNCERTAIN"))));
  EXPECT_EQ(Run(1, "EVAL \"return redis.call('incr', KEYS[1])\" 1 {t}n"), "(integer) 1");
  cluster_.HealAll();
  cluster_.Advance(2 * kSecond);
  EXPECT_EQ(Run(0, "GET {t}n"), "\"1\"");
}

TEST_P(RoundTrips, TheRequestsBehindAPausedScriptWaitForIt) {
  ServerTester::command_takes_us = 1'000'000;
  Owner(0).Receive("client", "EVAL \"for i = 1, 3000000 do end return 7\" 1 {t}n\r\nPING\r\n");
  ASSERT_TRUE(Owner(0).server().parts().blocks.paused());
  ServerTester::command_takes_us = 0;
  cluster_.Advance(kSecond);
  EXPECT_THAT(Replies(), ElementsAre("(integer) 7", "PONG"));
}

TEST_P(RoundTrips, NewKeysNeedNoRead) {
  Run(0, "SET {t}plain 1");  // which makes the followers name their actors
  const uint64_t reads = StatisticsOf(0).reads;
  EXPECT_THAT(AfterOneRoundTrip("HSET {t}h f v\r\nEXPIRE {t}h 100\r\n"
                                "EVAL \"return redis.call('incr', '{t}new')\" 1 {t}h\r\n"),
              ElementsAre("(integer) 1", "(integer) 1", "(integer) 1"));
  EXPECT_EQ(StatisticsOf(0).reads, reads);
}

TEST_P(RoundTrips, AnUpdateOfSeveralKeysOfOneTeamNeedsNoRead) {
  Run(0, "SADD {t}a x y");
  const uint64_t reads = StatisticsOf(0).reads;
  EXPECT_THAT(AfterOneRoundTrip("SUNIONSTORE {t}b {t}a\r\nSDIFFSTORE {t}c {t}b {t}a\r\n"),
              ElementsAre("(integer) 2", "(integer) 0"));
  EXPECT_EQ(StatisticsOf(0).reads, reads);
}

TEST_P(RoundTrips, ASortWithoutPatternsWaitsForNoOtherCommand) {
  Run(0, "RPUSH {t}a 2 1");
  EXPECT_THAT(AfterOneRoundTrip("RPUSH {t}a 3\r\nSORT {t}a STORE {t}b\r\nRPUSH {t}b 4\r\n"),
              ElementsAre("(integer) 3", "(integer) 3", "(integer) 4"));
}

TEST_P(RoundTrips, DecisionsThatChangeNothingShareOneWithTheCommandsBehindThem) {
  Run(0, "SET {t}plain 1");
  for (int i = 0; i < 100; ++i) Run(0, "SET {t}first 1 NX");  // none is refused
  EXPECT_THAT(AfterOneRoundTrip("LPOP {t}q\r\nLPOP {t}q\r\nRPUSH {t}q a\r\nLPOP {t}q\r\n"),
              ElementsAre("(nil)", "(nil)", "(integer) 1", "\"a\""));
}

TEST_P(RoundTrips, ADecisionThatChangedNothingDoesNotRunAgainBehindALaterWrite) {
  for (int i = 0; i < 100; ++i) Run(0, "SET {t}first 1 NX");
  Owner(0).Receive("client", "LPOP {t}q\r\nRPUSH {t}q a\r\n");
  Owner(0).EndTurn();
  Owner(0).TakePeerOutput();
  cluster_.CutOff(nodes_[0]);
  cluster_.HealAll();
  cluster_.Advance(2 * kSecond);
  EXPECT_THAT(Replies(), ElementsAre(StartsWith("(error)"), testing::_));
  EXPECT_EQ(Run(1, "LLEN {t}q"), "(integer) 1");
}

TEST_P(RoundTrips, ReadsBehindADecisionShareOneWithItAndWithTheWritesBehindThem) {
  Run(0, "RPUSH {t}q a b");
  Run(0, "RPUSH {t}large" + NumberedItems(0, 2000));
  for (int i = 0; i < 100; ++i) Run(0, "SET {t}first 1 NX");  // none is refused
  EXPECT_THAT(AfterOneRoundTrip("LPOP {t}q\r\nLLEN {t}q\r\nLINDEX {t}q 0\r\nRPUSH {t}q c\r\n"
                                "LLEN {t}q\r\nLPOP {t}q 2\r\nEXISTS {t}q {t}first\r\n"),
              ElementsAre("\"a\"", "(integer) 1", "\"b\"", "(integer) 2", "(integer) 2",
                          "1) \"b\"\n2) \"c\"", "(integer) 1"));
  EXPECT_THAT(AfterOneRoundTrip("LPOP {t}large\r\nLLEN {t}large\r\nRPUSH {t}large a\r\n"),
              ElementsAre(testing::_, "(integer) 1999", "(integer) 2000"));
  EXPECT_THAT(AfterOneRoundTrip(kCount + "GET {t}n\r\nLLEN {t}n\r\nINCR {t}n\r\n"),
              ElementsAre("(integer) 1", "\"1\"", StartsWith("(error) WRONGTYPE"), "(integer) 2"));
}

TEST_P(RoundTrips, NoReadShowsADecisionThatIsTakenBack) {
  Run(0, "RPUSH {t}q a b");
  for (int i = 0; i < 100; ++i) Run(0, "SET {t}first 1 NX");
  Owner(0).Receive("client", "LPOP {t}q\r\nLLEN {t}q\r\nRPUSH {t}q c d\r\n");
  Owner(0).EndTurn();
  Owner(0).TakePeerOutput();
  cluster_.CutOff(nodes_[0]);
  EXPECT_THAT(Replies(), testing::AllOf(SizeIs(3), Each(StartsWith("(error)"))));
  EXPECT_EQ(Run(1, "LLEN {t}q"), "(integer) 2");
}

TEST_P(RoundTrips, AReadBehindTheDecisionOfAnotherClientOutlivesIt) {
  Run(0, "RPUSH {t}q a b");
  for (int i = 0; i < 100; ++i) Run(0, "SET {t}first 1 NX");
  Owner(0).Receive("other", "LPOP {t}q\r\n");
  Owner(0).Receive("client", "DYN.QUORUM R 1\r\nLLEN {t}q\r\nLLEN {t}q\r\n");
  Owner(0).EndTurn();
  Owner(0).TakePeerOutput();
  cluster_.CutOff(nodes_[0]);
  cluster_.Advance(2 * kSecond);
  EXPECT_THAT(Replies(), ElementsAre("OK", "(integer) 2", "(integer) 2"));
}

TEST_P(RoundTrips, AnUpdateThatChangesNothingNeedsNoneUnderALease) {
  Run(0, "SADD {t}s a");
  Run(0, "SADD {t}s a");  // which asks for the lease
  cluster_.Advance(200'000);
  EXPECT_EQ(Owner(0).Exchange("client", "SADD {t}s a\r\n"), ":0\r\n");
  // Only this node has the member so far.
  ASSERT_EQ(Owner(0).Exchange("other", "SADD {t}s b\r\n"), "");
  EXPECT_EQ(Owner(0).Exchange("client", "SADD {t}s b\r\n"), "");
  cluster_.Settle();
  EXPECT_THAT(Replies(), ElementsAre("(integer) 0"));
  cluster_.Stall(nodes_[1]);
  cluster_.Stall(nodes_[2]);
  Owner(0).Advance(240'000);  // the lease ends, and the owners still count as well
  EXPECT_EQ(Owner(0).Exchange("client", "SADD {t}s a\r\n"), "");
}

TEST_P(RoundTrips, AReadThatWasForwardedOrHasWaitedAsksNoReplicaUnderALease) {
  const auto read = [this] {
    EXPECT_EQ(Run(nodes_.size() - 1, "LLEN {t}none"), "(integer) 0");
    Owner(0).Receive("client", "RPUSH {t}q a b\r\nLPOP {t}q 2\r\nLLEN {t}q\r\n");
    cluster_.Settle();
    EXPECT_EQ(Replies().at(2), "(integer) 0");
  };
  const auto reads = [this] {
    return StatisticsOf(0).reads + StatisticsOf(1).reads + StatisticsOf(2).reads;
  };
  read();  // which asks for the leases
  cluster_.Advance(200'000);
  const uint64_t before = reads();
  read();
  EXPECT_EQ(reads(), before);
}

TEST_P(RoundTrips, AChangeOfManyPagesIsMadeInPlace) {
  Run(0, "SADD {t}s" + NumberedItems(0, 2000));
  const uint64_t in_place = StatisticsOf(1).changes_in_place;
  Run(0, "SADD {t}s" + NumberedItems(2000, 2010));
  EXPECT_EQ(StatisticsOf(1).changes_in_place, in_place + 1);
  EXPECT_EQ(Run(1, "DYN.QUORUM R 1 SCARD {t}s"), "(integer) 2010");
}

TEST_P(RoundTrips, AFollowerNotesEachDotOfAChangeOfManyPagesOnce) {
  Run(0, "SADD {t}s" + NumberedItems(0, 2000));
  const uint64_t receipts = ReplicaOf(1).vnodes().receipts();
  Run(0, "SADD {t}s" + NumberedItems(2000, 2050));
  EXPECT_EQ(ReplicaOf(1).vnodes().receipts(), receipts + 50);
}

TEST_P(RoundTrips, AnIncrementThatSplitsItsPageIsMadeInPlace) {
  for (int i = 0; i < 300; ++i) Run(0, fmt::format("ZADD {{t}}z {0} m{0}", i));
  const auto pages = [this](size_t owner) {
    return ReplicaOf(owner).pages().Find(cluster::KeyRef{0, "{t}z"})->directory.pages();
  };
  const uint64_t pages_before = pages(0);
  const uint64_t in_place = StatisticsOf(1).changes_in_place;
  for (int i = 0; i < 300; ++i) Run(0, fmt::format("ZINCRBY {{t}}z {} m{}", 1000 - 2 * i, i));
  ASSERT_GT(pages(0), pages_before);
  EXPECT_EQ(StatisticsOf(1).changes_in_place, in_place + 300);
  EXPECT_EQ(Run(0, "ZRANK {t}z m0"), "(integer) 299");
  const std::string all = "DYN.QUORUM R 1 ZRANGE {t}z 0 -1 WITHSCORES";
  for (const size_t follower : {1, 2}) {
    EXPECT_EQ(pages(follower), pages(0));
    EXPECT_EQ(Run(follower, all), Run(0, all));
  }
}

TEST_P(RoundTrips, CountersThatComeAndGoAreChangedInPlace) {
  const auto come_and_go = [this](int first, int end) {
    for (int i = first; i < end; ++i) {
      Run(0, fmt::format("HINCRBY {{t}}h f{} 1", i));
      Run(0, fmt::format("HDEL {{t}}h f{}", i - 2));
    }
  };
  come_and_go(0, 300);
  const uint64_t in_place = StatisticsOf(1).changes_in_place;
  come_and_go(300, 400);
  EXPECT_EQ(StatisticsOf(1).changes_in_place, in_place + 200);
  for (size_t owner = 0; owner < 3; ++owner)
    EXPECT_EQ(Run(owner, "DYN.QUORUM R 1 HMGET {t}h f397 f398 f399"),
              "1) (nil)\n2) \"1\"\n3) \"1\"");
}

INSTANTIATE_TEST_SUITE_P(Nodes, RoundTrips, testing::Values(3, 5),
                         testing::PrintToStringParamName());

class LocalListing : public testing::Test {
 protected:
  LocalListing() : nodes_(cluster_.NodesFor("a")) {
    cluster_.Run(nodes_[1], "MSET a 1 b 2");
    cluster_.Run(nodes_[1], "DBSIZE");  // which asks for the lease
    cluster_.Advance(200'000);
  }
  // Returns the reply that the follower gives without a word to another node, or "".
  std::string AtOnce(const std::string& line) {
    return cluster_.at(nodes_[1]).Exchange("client", line + "\r\n");
  }

  ClusterTester cluster_{3, {}, WithPagesOf(32)};
  std::vector<size_t> nodes_;
};

TEST_F(LocalListing, NeedsNoOtherNodeUnderALease) {
  cluster_.Run(nodes_[2], "SET c 3");
  EXPECT_EQ(AtOnce("DBSIZE"), ":3\r\n");
  EXPECT_EQ(AtOnce("KEYS c*"), "*1\r\n$1\r\nc\r\n");
  EXPECT_EQ(AtOnce("SCAN 0 MATCH a COUNT 100000"), "*2\r\n$1\r\n0\r\n*1\r\n$1\r\na\r\n");
}

TEST_F(LocalListing, IsLikeReadsOfSeveralKeys) {
  cluster_.Run(nodes_[0], "SADD s x y");
  cluster_.Run(nodes_[0], "SADD t y z");
  cluster_.Advance(100'000);  // until the keys are clean
  EXPECT_EQ(AtOnce("SINTER s t"), "*1\r\n$1\r\ny\r\n");
  EXPECT_EQ(AtOnce("OBJECT ENCODING a"), "$3\r\nint\r\n");
  EXPECT_EQ(AtOnce("SINTER s a").substr(0, 10), "-WRONGTYPE");
  for (const size_t other : {nodes_[0], nodes_[2]}) cluster_.Mute(other, nodes_[1]);
  cluster_.Run(nodes_[0], "SADD t x");
  EXPECT_EQ(AtOnce("SINTER s t"), "");
}

TEST_F(LocalListing, IsLikeWatchAndReadOnlyScripts) {
  const std::string get = "EVAL_RO \"return redis.call('get', KEYS[1])\" 1 a";
  EXPECT_EQ(AtOnce(get + "\r\n" + get), "$1\r\n1\r\n$1\r\n1\r\n");
  EXPECT_EQ(AtOnce("WATCH a"), "+OK\r\n");
  cluster_.Run(nodes_[0], "SET a 2");
  for (const char* line : {"MULTI", "GET a"}) cluster_.Run(nodes_[1], line);
  EXPECT_EQ(cluster_.Run(nodes_[1], "EXEC"), "(nil array)");
  EXPECT_EQ(AtOnce("WATCH a"), "+OK\r\n");
  for (const char* line : {"MULTI", "GET a"}) cluster_.Run(nodes_[1], line);
  EXPECT_EQ(cluster_.Run(nodes_[1], "EXEC"), "1) \"2\"");
  cluster_.Mute(nodes_[0], nodes_[1]);
  cluster_.Run(nodes_[0], "SET a 3");
  cluster_.Advance(300'000);
  EXPECT_THAT(AtOnce(get), testing::AnyOf("", "$1\r\n3\r\n"));
}

TEST_F(LocalListing, EndsWithTheLease) {
  cluster_.Mute(nodes_[0], nodes_[1]);
  cluster_.Run(nodes_[0], "SET c 3");
  cluster_.Advance(300'000);
  EXPECT_THAT(AtOnce("KEYS c*"), testing::AnyOf("", "*1\r\n$1\r\nc\r\n"));
}

TEST_F(LocalListing, ShowsNoDeletedCollectionWhileItsPagesGo) {
  cluster_.Run(nodes_[0], "RPUSH large" + NumberedItems(0, 2000));
  ASSERT_EQ(AtOnce("KEYS l*"), "*1\r\n$5\r\nlarge\r\n");
  ASSERT_EQ(cluster_.Run(nodes_[0], "DEL large"), "(integer) 1");
  ASSERT_TRUE(cluster_.at(nodes_[1]).server().parts().replica.pages().has_sweeps());
  std::string reply = AtOnce("KEYS l*");
  cluster_.Advance(kSecond);
  reply += cluster_.at(nodes_[1]).Take("client");
  EXPECT_EQ(reply, "*0\r\n");
}

TEST_F(LocalListing, ShowsNoKeyOfAnOpenEntry) {
  ServerTester& coordinator = cluster_.at(nodes_[0]);
  cluster_.Run(nodes_[0], "SET first 1 NX");
  cluster_.Run(nodes_[0], "DBSIZE");
  cluster_.Advance(200'000);
  ASSERT_EQ(coordinator.Exchange("client", "KEYS c*\r\n"), "*0\r\n");
  ASSERT_EQ(coordinator.Exchange("other", "SET c 3 NX\r\n"), "");
  EXPECT_EQ(coordinator.Exchange("client", "KEYS c*\r\n"), "");
}

}  // namespace
}  // namespace cartwheel::server::round_trips_test
