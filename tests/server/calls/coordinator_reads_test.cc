#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/planted.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server {
namespace {

class LoneRead : public testing::Test {
 protected:
  LoneRead() {
    nodes_.Run(first_, "SET k old");
    nodes_.Run(third_, "GET k");
    nodes_.Advance(100'000);
  }
  bool ReadsAlone(std::string_view command = "GET k") {
    const size_t before = nodes_.bytes_between_nodes;
    nodes_.Run(third_, command);
    return nodes_.bytes_between_nodes == before;
  }
  int64_t TimeOfWrite(std::string_view command) {
    const int64_t began_us = nodes_.at(first_).now().monotonic_us;
    EXPECT_EQ(nodes_.Run(first_, command), "OK");
    return nodes_.at(first_).now().monotonic_us - began_us;
  }
  uint64_t CountAt(size_t node, uint64_t CallCounts::* count) {
    return nodes_.at(node).server().parts().cluster_calls->coordinator().counts().*count;
  }

  ClusterTester nodes_{4};
  const size_t first_ = nodes_.NodesFor("k")[0];
  const size_t second_ = nodes_.NodesFor("k")[1];
  const size_t third_ = nodes_.NodesFor("k")[2];
  const size_t other_ = nodes_.NodesFor("k")[3];
};

TEST_F(LoneRead, ShowsWhatWasAcknowledgedAndThenNeedsNoMessage) {
  for (const size_t node : {first_, second_, other_}) {
    nodes_.Run(node, "SET k " + std::to_string(node));
    EXPECT_EQ(nodes_.Ask(third_, "client", "GET k").text, std::to_string(node));
    EXPECT_TRUE(ReadsAlone());
  }
  EXPECT_TRUE(ReadsAlone("MGET k {k}2"));
  EXPECT_TRUE(ReadsAlone("HGETALL {k}3"));
}

TEST_F(LoneRead, OfSeveralKeysRemembersThemOnlyWhileAnOwnerMayLackThem) {
  nodes_.Run(third_, "reader", "MGET {k}none k");
  EXPECT_EQ(nodes_.at(third_).session("reader").seen.Find({0, "k"}), nullptr);
  nodes_.CutOff(second_);
  nodes_.Run(first_, "SET {k}new 1");
  nodes_.Run(third_, "GET {k}new");
  EXPECT_EQ(nodes_.at(third_).Exchange("reader", "MGET {k}new {k}none k\r\n"),
            "*3\r\n$1\r\n1\r\n$-1\r\n$3\r\nold\r\n");
  cluster::SessionContext& seen = nodes_.at(third_).session("reader").seen;
  EXPECT_NE(seen.Find({0, "{k}new"}), nullptr);
  EXPECT_EQ(seen.Find({0, "{k}none"}), nullptr);
}

TEST_F(LoneRead, OfSeveralKeysNeedsTheLeaseOfEach) {
  const uint64_t before = CountAt(third_, &CallCounts::lone_reads);
  EXPECT_EQ(nodes_.Run(third_, "EXISTS k {k}none k"), "(integer) 2");
  EXPECT_EQ(CountAt(third_, &CallCounts::lone_reads), before + 3);
  EXPECT_FALSE(ReadsAlone("EXISTS k other k"));
}

TEST(ReadOfSeveralKeys, HasOneLeaseForAllKeysOfATeam) {
  ClusterTester nodes(3);
  nodes.Run(0, "MSET often old seldom old");
  nodes.Run(1, "GET often");
  nodes.Advance(100'000);
  nodes.at(0).Receive("writer", "MSET often new seldom new\r\n");
  EXPECT_EQ(nodes.at(1).Exchange("reader", "MGET often seldom\r\n"),
            "*2\r\n$3\r\nold\r\n$3\r\nold\r\n");
  nodes.Settle();
  nodes.Run(1, "GET often");
  EXPECT_EQ(nodes.at(1).Exchange("reader", "MGET often seldom\r\n"),
            "*2\r\n$3\r\nnew\r\n$3\r\nnew\r\n");
}

TEST(ReadOfSeveralKeys, AsksEachNodeOnceForValuesAndOnceForVersions) {
  ClusterTester nodes(7);
  std::string keys;
  for (int i = 0; i < 60; ++i) {
    keys += " k" + std::to_string(i);
    if (i % 3 != 0) nodes.Run(0, "SET k" + std::to_string(i) + " " + std::to_string(i));
  }
  const Router::Hops& hops = nodes.at(1).server().parts().cluster_calls->hops();
  for (const uint64_t round : {1, 2}) {  // without leases, and with them
    const resp::Reply values = nodes.Ask(1, "client", "MGET" + keys);
    ASSERT_EQ(values.elements.size(), 60U);
    for (int i = 0; i < 60; ++i)
      EXPECT_EQ(values.elements[i].text, i % 3 == 0 ? "" : std::to_string(i));
    EXPECT_EQ(nodes.Run(1, "EXISTS k1" + keys), "(integer) 41");
    EXPECT_LE(hops.passed_on, round * 2 * 2 * 4) << "any four of six peers have all keys";
    nodes.Advance(100'000);
  }
}

TEST_F(LoneRead, AnIdleOwnerGivesItsLeaseUp) {
  nodes_.Advance(500'000);
  EXPECT_TRUE(ReadsAlone());
  nodes_.Advance(2'000'000);
  EXPECT_FALSE(ReadsAlone());
}

TEST_F(LoneRead, IsNotForStricterLevels) {
  EXPECT_FALSE(ReadsAlone("DYN.QUORUM PR 2 GET k"));
  EXPECT_FALSE(ReadsAlone("DYN.QUORUM R 3 GET k"));
}

TEST_F(LoneRead, EndsWhenTheCoordinatorTurnsItOff) {
  nodes_.Run(first_, "CONFIG SET dyn-lone-reads no");
  nodes_.Advance(300'000);
  EXPECT_FALSE(ReadsAlone());
  nodes_.Run(first_, "CONFIG SET dyn-lone-reads yes");
  nodes_.Advance(400'000);
  EXPECT_TRUE(ReadsAlone());
}

TEST_F(LoneRead, ASilentOwnerDelaysWritesUntilItsLeaseIsOver) {
  nodes_.Stall(third_);
  EXPECT_THAT(TimeOfWrite("DYN.QUORUM W 1 SET k a"),
              testing::AllOf(testing::Ge(200'000), testing::Le(280'000)));
  nodes_.Advance(100'000);
  EXPECT_EQ(TimeOfWrite("SET k c"), 0);
  nodes_.Advance(30'000);
  nodes_.Resume(third_);
  EXPECT_FALSE(ReadsAlone());
  for (int i = 0; i < 6; ++i) {
    nodes_.Advance(500'000);
    nodes_.Run(third_, "GET k");
  }
  EXPECT_TRUE(ReadsAlone());
}

TEST_F(LoneRead, IsOverAfterAPauseThoughNoTimerHasRun) {
  nodes_.at(third_).StandStill(250'000);
  EXPECT_EQ(nodes_.at(third_).Exchange("client", "GET k\r\n"), "");
}

TEST_F(LoneRead, DoesNotOvertakeAReadOfItsPipelineThatAsks) {
  const uint64_t before = CountAt(third_, &CallCounts::lone_reads);
  nodes_.at(third_).Receive("client", "DYN.QUORUM PR 2 GET k\r\nGET k\r\nGET k\r\n");
  EXPECT_EQ(CountAt(third_, &CallCounts::lone_reads), before);
  nodes_.Advance(10'000);
  EXPECT_EQ(CountAt(third_, &CallCounts::lone_reads), before + 2);
  EXPECT_EQ(nodes_.at(third_).TakeReplies("client").size(), 3U);
}

// So it is outside the home, after a decision that the home has made for the client.
TEST_F(LoneRead, ThatLacksAWriteOfItsClientIsNotOvertakenByTheNextOne) {
  for (const size_t owner : {first_, third_}) nodes_.Mute(second_, owner);
  nodes_.Run(second_, "DYN.QUORUM R 1 W 1 DYN.SET k new");
  const cluster::Seen* const seen = nodes_.at(second_).session("client").seen.Find({0, "k"});
  ASSERT_NE(seen, nullptr);
  nodes_.at(third_).session("client").seen.Learn({0, "k"}, *seen);
  nodes_.at(third_).Receive("client", "GET k\r\nSET k later\r\n");
  nodes_.Settle();
  EXPECT_EQ(nodes_.Run(first_, "DYN.QUORUM R 1 GET k"), "\"old\"");
  nodes_.Advance(2'000'000);
  EXPECT_THAT(nodes_.at(third_).Take("client"),
              testing::AnyOf(testing::StartsWith("$3\r\nnew\r\n"), testing::StartsWith("-")));
}

// It runs without and with its mutation, which random faults seldom find.
class LoneReadRule : public LoneRead, public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(IsMutated, LoneReadRule, testing::ValuesIn(WithoutAndWithFault()));

TEST_P(LoneReadRule, AnAnswerAgesFromItsQuestion) {
  const Planted planted(GetParam() ? Mutation::kAgesFromAnswer : Mutation::kNone);
  nodes_.at(third_).Advance(100'000);
  nodes_.at(third_).EndTurn();
  nodes_.Stall(third_);
  nodes_.Carry(third_, nodes_.at(third_).TakePeerOutput());
  for (const size_t node : {first_, second_, other_}) nodes_.Freeze(node);
  nodes_.Advance(200'000);
  nodes_.Resume(third_);
  nodes_.at(third_).StandStill(60'000);
  EXPECT_EQ(nodes_.at(third_).Exchange("client", "GET k\r\n").contains("old"), GetParam());
}

TEST_F(LoneRead, IsNotConfirmedByAnOwnerThatLostItsDisk) {
  nodes_.CutOff(third_);
  EXPECT_EQ(nodes_.Run(first_, "SET k new"), "OK");
  nodes_.LoseData(second_);
  nodes_.Heal(second_, third_);
  nodes_.Advance(1'100'000);   // both wait for their other links
  EXPECT_FALSE(ReadsAlone());  // the lease is wanted again
  nodes_.Advance(400'000);
  EXPECT_FALSE(ReadsAlone());
}

}  // namespace

}  // namespace cartwheel::server
