// Commands whose coordinator is gone, silent or busy. Node 0 coordinates all keys.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/members/work_notice.h"
#include "server/peers/cluster_errors.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::forwarder_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr int64_t kMs = 1000;

class Forwards : public testing::Test {
 protected:
  Forwards() {
    EXPECT_EQ(cluster_.Run(1, "INCR n"), "(integer) 1");
    cluster_.Advance(500 * kMs);
  }

  const Parts& PartsOf(size_t node) { return cluster_.at(node).server().parts(); }
  void Send(const std::string& lines) {
    cluster_.at(1).Receive("c", lines + "\r\n");
    cluster_.Settle();
  }
  std::string Replies() { return cluster_.at(1).Take("c"); }

  void BeginWork(size_t node) {
    cluster_.Stall(node);
    worked_us_[node] = 0;
  }
  // Time passes, and each busy node's watchdog says so.
  void Work(int64_t length_us) {
    for (; length_us > 0; length_us -= cluster::kNoticeEveryUs) {
      cluster_.Advance(cluster::kNoticeEveryUs);
      for (auto& [node, worked_us] : worked_us_) {
        worked_us += cluster::kNoticeEveryUs;
        for (size_t other = 0; other < 3; ++other) {
          if (!worked_us_.contains(other)) Tell(node, other, worked_us);
        }
      }
    }
  }
  void EndWork(size_t node) {
    const int64_t length_us = worked_us_.extract(node).mapped();
    PartsOf(node).cluster_calls->OnLongTurn(length_us,
                                            cluster_.at(node).now().monotonic_us + length_us);
    cluster_.Resume(node);
  }

  ClusterTester cluster_{3};

 private:
  void Tell(size_t from, size_t to, int64_t worked_us) {
    cluster::Gossip& gossip = PartsOf(from).member.node().gossip();
    ServerTester& receiver = cluster_.at(to);
    gossip.TellOfWork(ClusterTester::IdOf(to), worked_us, receiver.now().monotonic_us);
    for (const auto& datagram : gossip.TakeDatagrams())
      receiver.server().ReceiveDatagram(datagram.bytes, receiver.now());
    receiver.EndTurn();
  }

  std::map<size_t, int64_t> worked_us_;
};

TEST_F(Forwards, ASetAndTheWriteBehindItLeaveTogetherAndKeepTheirOrder) {
  const uint64_t before = PartsOf(1).cluster_calls->hops().passed_on;
  cluster_.at(1).Receive("c", "SET fresh v\r\nDEL fresh\r\n");
  EXPECT_EQ(PartsOf(1).cluster_calls->hops().passed_on, before + 2);
  cluster_.Advance(10 * kMs);
  EXPECT_EQ(Replies(), "+OK\r\n:1\r\n");
}

TEST_F(Forwards, AWriteAtALostNodeIsUncertainWhenItsTimeIsOver) {
  cluster_.Freeze(0);
  Send("INCR n");
  cluster_.CutOff(0);
  EXPECT_EQ(Replies(), "")
      << "that node, or one to which it has relayed the write, may still run it";
  cluster_.Advance(310 * kMs);
  EXPECT_THAT(Replies(), StartsWith("-UNCERTAIN"));
  EXPECT_EQ(cluster_.Run(1, "INCR n"), "(integer) 2");
}

TEST_F(Forwards, AWriteBehindABrokenLinkWaitsUntilItCanRunNoMore) {
  cluster_.Freeze(0);
  Send("INCR n");
  cluster_.Cut(0, 1);
  cluster_.Advance(290 * kMs);
  EXPECT_EQ(Replies(), "");
  cluster_.Advance(20 * kMs);
  EXPECT_THAT(Replies(), StartsWith("-UNCERTAIN"));
}

TEST_F(Forwards, AWriteAtASilentCoordinatorIsUncertainSoonAndNeverRuns) {
  cluster_.Stall(0);
  Send("INCR n");
  cluster_.Advance(310 * kMs);
  EXPECT_THAT(Replies(), StartsWith("-UNCERTAIN"));
  cluster_.Resume(0);
  cluster_.Advance(1000 * kMs);
  EXPECT_EQ(cluster_.Run(0, "GET n"), "\"1\"");
}

TEST_F(Forwards, WritesAtABusyCoordinatorRunOnceAndInOrder) {
  BeginWork(0);
  Send("APPEND k a\r\nAPPEND k b");
  Work(100 * kMs);
  Send("APPEND k c\r\nINCR n");
  Work(3000 * kMs);
  Send("APPEND k d\r\nGETSET lock mine");  // these would be in time
  EXPECT_EQ(Replies(), "");
  EndWork(0);
  cluster_.Advance(50 * kMs);
  EXPECT_EQ(Replies(), ":1\r\n:2\r\n:3\r\n:2\r\n:4\r\n$-1\r\n");
  EXPECT_EQ(cluster_.Run(2, "GET k"), "\"abcd\"");
}

TEST_F(Forwards, AWriteDoesNotOvertakeAnEarlierOneWhoseWindowHasJustClosed) {
  BeginWork(0);
  Send("APPEND k a");
  Work(100 * kMs);
  Send("APPEND k b");
  Work(200 * kMs);
  EndWork(0);
  cluster_.Advance(50 * kMs);
  EXPECT_EQ(cluster_.Run(2, "GET k"), "\"ab\"");
}

TEST_F(Forwards, WritesThatNeverLeftGoToTheSuccessorWhenTheCoordinatorIsLost) {
  cluster_.Stall(0);
  Send("INCR n");
  cluster_.Advance(200 * kMs);
  Send("INCR m\r\nGETSET lock mine");
  cluster_.Advance(400 * kMs);
  EXPECT_EQ(Replies(), ErrorReply(kWriteOfLostCoordinator).bytes + ":1\r\n$-1\r\n");
}

TEST_F(Forwards, ACoordinatorThatStopsInItsWorkIsSilentLikeAnyOther) {
  BeginWork(0);
  Send("INCR n");
  Work(2000 * kMs);
  cluster_.Advance(400 * kMs);
  EXPECT_THAT(Replies(), StartsWith("-UNCERTAIN"));
}

TEST_F(Forwards, AWriteWaitsForBusyOwnersBeyondItsDeadline) {
  BeginWork(2);
  cluster_.Run(1, "c", "DYN.QUORUM W 3");
  Send("INCR n");
  Work(3000 * kMs);
  EXPECT_EQ(Replies(), "");
  EndWork(2);
  EXPECT_EQ(Replies(), ":2\r\n");
}

TEST_F(Forwards, AWriteNeedsOnlyTheLogWhileItsOwnersAreAtWork) {
  const cluster::NodeStatistics& statistics = PartsOf(0).member.node().statistics();
  const uint64_t before = statistics.writes_with_quorum;
  BeginWork(1);
  BeginWork(2);
  cluster_.at(0).Receive("c", "INCR n\r\n");
  Work(2000 * kMs);
  EXPECT_EQ(statistics.writes_with_quorum, before);
  EndWork(1);
  EndWork(2);
  EXPECT_EQ(cluster_.at(0).Take("c"), ":2\r\n");
}

TEST_F(Forwards, AWriteDoesNotWaitForABusyOwnerThatItDoesNotNeed) {
  BeginWork(2);
  Work(100 * kMs);
  Send("INCR n");
  Work(40 * kMs);
  EXPECT_EQ(Replies(), ":2\r\n");
}

TEST_F(Forwards, AGatewayDoesNotHoldItsOwnLongTurnAgainstItsPeers) {
  cluster_.Stall(0);
  Send("INCR n");
  cluster_.Advance(150 * kMs);
  cluster_.at(1).StandStill(3000 * kMs);
  PartsOf(1).cluster_calls->OnLongTurn(3000 * kMs, cluster_.at(1).now().monotonic_us);
  cluster_.at(1).Advance(kMs);
  EXPECT_EQ(Replies(), "");
  EXPECT_TRUE(PartsOf(1).member.node().peers().IsHealthy(ClusterTester::IdOf(0)));
  cluster_.Resume(0);
  EXPECT_EQ(Replies(), ":2\r\n");
}

TEST_F(Forwards, AGatewayThatWasBusyTooStillWaitsForItsBusyCoordinator) {
  BeginWork(0);
  Send("INCR n");
  Work(2000 * kMs);
  BeginWork(1);
  Work(2000 * kMs);
  EndWork(1);
  Work(100 * kMs);
  EXPECT_EQ(Replies(), "");
  EndWork(0);
  cluster_.Advance(50 * kMs);
  EXPECT_EQ(Replies(), ":2\r\n");
}

}  // namespace
}  // namespace cartwheel::server::forwarder_test
