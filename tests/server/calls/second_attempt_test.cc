#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/planted.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::second_attempt_test {
namespace {

class SecondAttempt : public testing::Test {
 protected:
  explicit SecondAttempt(size_t nodes = 3) : nodes_(nodes) {
    nodes_.Run(gateway_, "MSET k old j old");
  }

  // The coordinator runs the commands, and only these nodes hear of it.
  void RunHeardBy(const std::string& commands, const std::set<size_t>& hearers) {
    nodes_.at(gateway_).Exchange("client", commands + "\r\n");
    Pass(gateway_, {coordinator_});
    Pass(coordinator_, hearers);
  }
  void Pass(size_t from, const std::set<size_t>& hearers) {
    Deliver(from, nodes_.at(from).TakePeerOutput(), hearers);
  }
  void Deliver(size_t from, const auto& output, const std::set<size_t>& hearers) {
    for (const auto& [to, bytes] : output) {
      const size_t node = static_cast<size_t>(to) - 1;
      if (!hearers.contains(node)) continue;
      for (const cluster::Frame& frame : cluster::FramesOf({bytes})) {
        nodes_.at(node).server().ReceiveFromPeer(
            ClusterTester::IdOf(from), *cluster::DecodeMessage(frame), nodes_.at(node).now());
      }
      nodes_.at(node).EndTurn();
    }
  }
  void LoseCoordinator() {
    nodes_.Freeze(coordinator_);
    nodes_.CutOff(coordinator_);
    nodes_.Thaw(coordinator_);
  }
  std::string Replies() {
    nodes_.Advance(500'000);
    return nodes_.at(gateway_).Take("client");
  }
  // No time passes for the coordinator, and it hears nothing.
  std::string ReplyWithoutCoordinator() {
    std::string reply;
    for (int step = 0; step < 200 && reply.empty(); ++step) {
      for (const size_t node : {gateway_, other_}) nodes_.at(node).Advance(5'000);
      Pass(gateway_, {other_});
      Pass(other_, {gateway_});
      reply = nodes_.at(gateway_).Take("client");
    }
    return reply;
  }
  std::string AfterHealing(const std::string& read) {
    nodes_.HealAll();
    nodes_.Advance(2'000'000);
    return nodes_.Run(coordinator_, "DYN.QUORUM R 3 " + read);
  }

  ClusterTester nodes_;
  // The owners of k.
  const size_t coordinator_ = nodes_.NodesFor("k")[0];
  const size_t other_ = nodes_.NodesFor("k")[1];
  const size_t gateway_ = nodes_.NodesFor("k")[2];
};

TEST_F(SecondAttempt, MakesTheSetsOfAPipelineInTheirOrder) {
  RunHeardBy("SET k a\r\nSET k b\r\nSETEX j 100 c", {});
  LoseCoordinator();
  EXPECT_EQ(Replies(), "+OK\r\n+OK\r\n+OK\r\n");
  EXPECT_EQ(AfterHealing("MGET k j"), "1) \"b\"\n2) \"c\"");
}

TEST_F(SecondAttempt, LeavesNothingOfAFirstOneThatOnlyTheCoordinatorHas) {
  RunHeardBy("MSET k new j new", {});
  LoseCoordinator();
  EXPECT_EQ(Replies(), "+OK\r\n");
  EXPECT_EQ(nodes_.Run(other_, "DEL k j"), "(integer) 2");
  EXPECT_EQ(AfterHealing("EXISTS k j"), "(integer) 0");
}

class SecondAttemptRule : public SecondAttempt, public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(IsMutated, SecondAttemptRule, testing::ValuesIn(WithoutAndWithFault()));

TEST_P(SecondAttemptRule, DoesNotBringBackAValueThatHasComeAndWasDeleted) {
  const Planted planted(GetParam() ? Mutation::kKeepsFirstAttempt : Mutation::kNone);
  RunHeardBy("SET k new", {other_, gateway_});
  LoseCoordinator();
  EXPECT_EQ(nodes_.Run(other_, "DEL k"), "(integer) 1");
  EXPECT_EQ(Replies(), "+OK\r\n");
  EXPECT_EQ(AfterHealing("GET k"), GetParam() ? "\"new\"" : "(nil)");
}

class SecondAttemptAtAnySize : public SecondAttempt, public testing::WithParamInterface<size_t> {
 protected:
  SecondAttemptAtAnySize() : SecondAttempt(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(Nodes, SecondAttemptAtAnySize, testing::Values(3, 5));

// The coordinator's clock stands still here, so its window stays open.
TEST_P(SecondAttemptAtAnySize, IsNotReplacedByAFirstOneThatComesAfterIt) {
  nodes_.Run(gateway_, "MSET {k}i old {k}j old");
  nodes_.at(gateway_).Exchange("client", "MSET {k}i new {k}j new\r\n");
  const auto first_attempt = nodes_.at(gateway_).TakePeerOutput();
  ASSERT_EQ(ReplyWithoutCoordinator(), "+OK\r\n");
  nodes_.at(gateway_).Exchange("client", "SET {k}j later\r\n");
  ASSERT_EQ(ReplyWithoutCoordinator(), "+OK\r\n");
  Deliver(gateway_, first_attempt, {coordinator_});
  EXPECT_EQ(AfterHealing("MGET {k}i {k}j"), "1) \"new\"\n2) \"later\"");
}

// The other owner may have a lease from the lost coordinator.
TEST_F(SecondAttempt, PassesAFirstOneThatHasComeToTheOtherOwnerBeforeItsReply) {
  RunHeardBy("MSET k new j new", {gateway_});
  LoseCoordinator();
  EXPECT_EQ(ReplyWithoutCoordinator(), "+OK\r\n");
  ServerTester& other = nodes_.at(other_);
  for (const std::string_view key : {"k", "j"}) {
    const auto value = other.server().parts().replica.Read({0, key}, other.now().unix_ms());
    EXPECT_EQ(value.value().value().bytes, "new");
  }
}

TEST_F(SecondAttempt, SaysOkOnlyOfAValueThatLastsIfTheGatewayHasFailedToStoreIt) {
  nodes_.at(gateway_).Exchange("client", "SET k new\r\n");
  Pass(gateway_, {coordinator_});
  nodes_.at(gateway_).engine().FailCommits(storage::Error::Kind::kNoSpace);
  Pass(coordinator_, {gateway_});
  LoseCoordinator();
  const std::string reply = Replies();
  EXPECT_THAT(reply, testing::AnyOf("+OK\r\n", testing::StartsWith("-UNCERTAIN")));
  EXPECT_EQ(nodes_.Run(other_, "GET k"), reply == "+OK\r\n" ? "\"new\"" : "\"old\"");
}

TEST_F(SecondAttempt, IsUncertainIfAnotherOwnerMayHaveReplacedTheFirstOne) {
  RunHeardBy("SET k new", {other_});
  nodes_.at(coordinator_).Exchange("deleter", "DEL k\r\n");
  Pass(coordinator_, {other_});
  LoseCoordinator();
  EXPECT_THAT(Replies(), testing::StartsWith("-UNCERTAIN"));
  EXPECT_EQ(AfterHealing("GET k"), "(nil)");
}

// All clocks show the same time here.
TEST_F(SecondAttempt, DoesNotTakeTheSetOfAnotherGatewayForTheFirstOne) {
  nodes_.at(gateway_).Exchange("client", "SET k mine\r\n");
  nodes_.at(gateway_).TakePeerOutput();
  nodes_.at(other_).Exchange("rival", "SET k theirs\r\n");
  Pass(other_, {coordinator_});
  Pass(coordinator_, {other_, gateway_});
  LoseCoordinator();
  EXPECT_EQ(Replies(), "+OK\r\n");
  EXPECT_EQ(AfterHealing("GET k"), "\"mine\"");
}

TEST_F(SecondAttempt, IsNotForOtherWrites) {
  RunHeardBy("INCR n\r\nSET j new GET", {});
  LoseCoordinator();
  EXPECT_THAT(Replies(), testing::MatchesRegex("-UNCERTAIN[^\n]*\n-UNCERTAIN[^\n]*\n"));
}

}  // namespace
}  // namespace cartwheel::server::second_attempt_test
