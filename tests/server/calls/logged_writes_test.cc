// Writes are entries of their team's log, and need no quorum of their own while all owners are
// well. A pipeline's writes of one key overlap at its coordinator.
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::logged_writes_test {
namespace {

using testing::StartsWith;

constexpr int64_t kMs = 1000;

// Node 0 is the coordinator. It has the term and the lease of the keys with the tag {k}.
class LoggedWrites : public testing::Test {
 protected:
  LoggedWrites() {
    for (int round = 0; round < 2; ++round) {
      for (int i = 0; i < 20; ++i) {
        cluster_.Run(1, "RPUSH {k}warm x");
        cluster_.Run(1, "LPOP {k}warm");
      }
      cluster_.Advance(300 * kMs);
    }
    before_ = NodeOf(0).statistics();
  }

  cluster::Node& NodeOf(size_t node) { return cluster_.at(node).server().parts().member.node(); }
  uint64_t WithQuorum() {
    return NodeOf(0).statistics().writes_with_quorum - before_.writes_with_quorum;
  }
  uint64_t Reads() { return NodeOf(0).statistics().reads - before_.reads; }
  uint64_t Forwarded() { return cluster_.at(1).server().parts().cluster_calls->hops().passed_on; }
  void Send(size_t node, const std::string& lines) {
    cluster_.at(node).Receive("c", lines + "\r\n");
    cluster_.Settle();
  }
  std::string Replies(size_t node) { return cluster_.at(node).Take("c"); }

  ClusterTester cluster_{3};
  cluster::NodeStatistics before_;
};

TEST_F(LoggedWrites, NoWriteOfAHealthyClusterNeedsAQuorumOrARead) {  // S6
  for (size_t node = 0; node < 3; ++node) {
    for (const std::string line :
         {"SET {k}s v", "APPEND {k}s w", "INCR {k}n", "HSET {k}h f v", "SADD {k}set m",
          "SADD {k}set m", "RPUSH {k}a x", "LMOVE {k}a {k}b LEFT LEFT", "LPOP {k}b", "LPOP {k}b",
          "SET {k}lock me NX", "SET {k}lock you NX", "DEL {k}lock"})
      EXPECT_THAT(cluster_.Run(node, line), testing::Not(StartsWith("(error)"))) << line;
  }
  EXPECT_EQ(WithQuorum(), 0U);
  EXPECT_EQ(Reads(), 0U);
  EXPECT_EQ(NodeOf(0).requests_under_way(), 0U);
}

TEST_F(LoggedWrites, AReplyWaitsBrieflyForASlowOwnerWithoutALease) {
  cluster_.Freeze(2);
  Send(0, "INCR {k}n");
  cluster_.Advance(10 * kMs);
  EXPECT_EQ(Replies(0), "");
  cluster_.Advance(15 * kMs);
  EXPECT_EQ(Replies(0), ":1\r\n");
  EXPECT_EQ(NodeOf(0).statistics().passed_over, before_.passed_over + 1);
}

TEST_F(LoggedWrites, AReplyWaitsUntilTheLeaseOfASilentOwnerIsOver) {  // E1
  cluster_.Run(2, "GET {k}n");
  cluster_.Advance(20 * kMs);
  cluster_.Freeze(2);
  Send(0, "INCR {k}n");
  cluster_.Advance(240 * kMs);
  EXPECT_EQ(Replies(0), "");
  cluster_.Advance(50 * kMs);
  EXPECT_EQ(Replies(0), ":1\r\n");
}

TEST_F(LoggedWrites, GoAroundABrokenLinkToTheOneHolder) {  // E1, E3
  cluster_.Cut(0, 1);
  cluster_.Advance(1000 * kMs);
  for (int number = 1; number <= 9; ++number)
    EXPECT_EQ(cluster_.Run(number % 3, "INCR {k}n"), "(integer) " + std::to_string(number));
  for (size_t node = 0; node < 3; ++node)
    EXPECT_THAT(cluster_.Run(node, "INFO dynamo"), testing::HasSubstr("sloppy_without_majority:0"));
}

TEST_F(LoggedWrites, WaitForAMajorityBeforeTheyAreRefused) {  // E3
  cluster_.CutOff(1);
  Send(1, "APPEND {k}s x");
  cluster_.Advance(450 * kMs);
  EXPECT_EQ(Replies(1), "");
  cluster_.HealAll();
  cluster_.Advance(100 * kMs);
  EXPECT_EQ(Replies(1), ":1\r\n");
  cluster_.CutOff(1);
  Send(1, "APPEND {k}s y");
  cluster_.Advance(550 * kMs);
  EXPECT_THAT(Replies(1), StartsWith("-NOREPLICAS"));
}

TEST_F(LoggedWrites, AnOwnerThatMissesAnAcknowledgedWriteGetsAHint) {
  cluster_.Freeze(2);
  EXPECT_EQ(cluster_.Run(0, "DYN.QUORUM W 1 SET {k}s v"), "OK");
  EXPECT_EQ(WithQuorum(), 0U);
  cluster_.Advance(400 * kMs);
  EXPECT_TRUE(NodeOf(0).hints().waiting().contains(ClusterTester::IdOf(2)));
  EXPECT_EQ(NodeOf(0).requests_under_way(), 0U);
}

TEST_F(LoggedWrites, AWriteThatNoOwnerHasStoredWhenTheLinksBreakIsUncertain) {
  cluster_.Freeze(1);
  cluster_.Freeze(2);
  Send(0, "INCR {k}n");
  cluster_.CutOff(0);
  EXPECT_THAT(Replies(0), StartsWith("-UNCERTAIN"));
  EXPECT_EQ(NodeOf(0).statistics().writes_taken_back, before_.writes_taken_back + 1);
}

TEST_F(LoggedWrites, AReplyThatChangedNothingWaitsForTheWriteThatItRestsOn) {
  cluster_.Stall(1);
  cluster_.Stall(2);
  cluster_.at(0).Receive("first", "SADD {k}set m\r\n");
  Send(0, "SADD {k}set m");
  EXPECT_EQ(Replies(0), "");
  cluster_.Resume(1);
  cluster_.Resume(2);
  EXPECT_EQ(Replies(0), ":0\r\n");
}

TEST_F(LoggedWrites, ThePopsAndPushesOfAPipelineLeaveAtOnceAndKeepTheirOrder) {
  const uint64_t before = Forwarded();
  cluster_.at(1).Receive(
      "c", "RPUSH {k}a x\r\nLMOVE {k}a {k}b LEFT LEFT\r\nRPUSH {k}b y\r\nRPOP {k}b\r\n");
  EXPECT_EQ(Forwarded(), before + 4);
  cluster_.Settle();
  EXPECT_EQ(Replies(1), ":1\r\n$1\r\nx\r\n:2\r\n$1\r\ny\r\n");
}

TEST_F(LoggedWrites, APipelineKeepsItsOrderWhileTheCoordinatorWaitsForTerms) {
  Send(1, "RPUSH a x\r\nLMOVE a b LEFT LEFT\r\nRPUSH b y\r\nLPOP b\r\nLPOP a");
  cluster_.Advance(300 * kMs);
  EXPECT_EQ(Replies(1), ":1\r\n$1\r\nx\r\n:2\r\n$1\r\nx\r\n$-1\r\n");
}

TEST_F(LoggedWrites, ARefusedDecisionIsNotTriedAgainBehindTheWriteThatFollowedIt) {
  cluster_.Freeze(0);
  Send(1, "SET {k}lock me NX\r\nDEL {k}lock");
  // The coordinator refuses the first of the two commands, and runs the second.
  const uint64_t first = DuplicateCallFilter::FirstSequence(
                             cluster_.at(1).server().parts().member.options().boot_nonce) +
                         Forwarded() - 2;
  const uint64_t sent = Forwarded();
  for (const cluster::ForwardReply& reply :
       {cluster::ForwardReply{.sequence = first,
                              .reply = "-NOREPLICAS no term\r\n",
                              .summary = ReplySummary{.status = Status::kRetry}},
        cluster::ForwardReply{.sequence = first + 1, .reply = ":0\r\n"}})
    cluster_.at(1).server().ReceiveFromPeer(ClusterTester::IdOf(0), reply, cluster_.at(1).now());
  cluster_.Advance(50 * kMs);
  EXPECT_EQ(Replies(1), "-NOREPLICAS no term\r\n:0\r\n");
  EXPECT_EQ(Forwarded(), sent);
}

TEST_F(LoggedWrites, OutputWaitsOnlyForAPeerThatOwesSeveralAnswers) {
  const cluster::NodeId peer = ClusterTester::IdOf(1);
  cluster_.Stall(1);
  Send(0, "SET {k}s v");
  EXPECT_FALSE(NodeOf(0).peers().outbox().MayHoldOutput(peer));
  for (int i = 0; i < 3; ++i) Send(0, "SET {k}s v");
  EXPECT_TRUE(NodeOf(0).peers().outbox().MayHoldOutput(peer));
  cluster_.Resume(1);
  EXPECT_FALSE(NodeOf(0).peers().outbox().MayHoldOutput(peer));
}

}  // namespace
}  // namespace cartwheel::server::logged_writes_test
