#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/planted.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::second_attempt_test {
namespace {

constexpr size_t kCoordinator = 0;
constexpr size_t kOther = 1;
constexpr size_t kGateway = 2;

class SecondAttempt : public testing::Test {
 protected:
  SecondAttempt() { nodes_.Run(kGateway, "MSET k old j old"); }

  // The coordinator runs the commands, and only these nodes hear of it.
  void RunHeardBy(const std::string& commands, const std::set<size_t>& hearers) {
    nodes_.at(kGateway).Exchange("client", commands + "\r\n");
    Pass(kGateway, {kCoordinator});
    Pass(kCoordinator, hearers);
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
    nodes_.Freeze(kCoordinator);
    nodes_.CutOff(kCoordinator);
    nodes_.Thaw(kCoordinator);
  }
  std::string Replies() {
    nodes_.Advance(500'000);
    return nodes_.at(kGateway).Take("client");
  }
  // No time passes for the coordinator, and it hears nothing.
  std::string ReplyWithoutCoordinator() {
    std::string reply;
    for (int step = 0; step < 200 && reply.empty(); ++step) {
      for (const size_t node : {kGateway, kOther}) nodes_.at(node).Advance(5'000);
      Pass(kGateway, {kOther});
      Pass(kOther, {kGateway});
      reply = nodes_.at(kGateway).Take("client");
    }
    return reply;
  }
  std::string AfterHealing(const std::string& read) {
    nodes_.HealAll();
    nodes_.Advance(2'000'000);
    return nodes_.Run(kCoordinator, "DYN.QUORUM R 3 " + read);
  }

  ClusterTester nodes_{3};
};

TEST_F(SecondAttempt, MakesTheSetsOfAPipelineInTheirOrder) {
  RunHeardBy("SET k a\r\nSET k b\r\nSETEX j 100 c", {});
  LoseCoordinator();
  EXPECT_EQ(Replies(), "+OK\r\n+OK\r\n+OK\r\n");
  EXPECT_EQ(AfterHealing("MGET k j"), "1) \"b\"\n2) \"c\"");
}

class SecondAttemptRule : public SecondAttempt, public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(IsMutated, SecondAttemptRule, testing::ValuesIn(WithoutAndWithFault()));

TEST_P(SecondAttemptRule, RetractsAFirstOneThatOnlyTheCoordinatorHas) {
  const Planted planted(GetParam() ? Mutation::kKeepsFirstAttempt : Mutation::kNone);
  RunHeardBy("MSET k new j new", {});
  LoseCoordinator();
  EXPECT_EQ(Replies(), "+OK\r\n");
  EXPECT_EQ(nodes_.Run(kOther, "DEL k j"), "(integer) 2");
  EXPECT_EQ(AfterHealing("EXISTS k j"), GetParam() ? "(integer) 2" : "(integer) 0");
}

// The coordinator's clock stands still here, so its window stays open.
TEST_F(SecondAttempt, IsNotReplacedByAFirstOneThatComesAfterIt) {
  nodes_.at(kGateway).Exchange("client", "MSET k new j new\r\n");
  const auto first_attempt = nodes_.at(kGateway).TakePeerOutput();
  ASSERT_EQ(ReplyWithoutCoordinator(), "+OK\r\n");
  nodes_.at(kCoordinator).Exchange("reader", "DYN.QUORUM R 2 GET j\r\n");
  Pass(kCoordinator, {kOther, kGateway});
  Pass(kOther, {kCoordinator});
  Pass(kGateway, {kCoordinator});
  ASSERT_EQ(nodes_.at(kCoordinator).Take("reader"), "$3\r\nnew\r\n");
  Deliver(kGateway, first_attempt, {kCoordinator});
  EXPECT_EQ(AfterHealing("MGET k j"), "1) \"new\"\n2) \"new\"");
}

TEST_F(SecondAttempt, DoesNotBringBackAValueThatHasComeAndWasDeleted) {
  RunHeardBy("SET k new", {kOther, kGateway});
  LoseCoordinator();
  EXPECT_EQ(nodes_.Run(kOther, "DEL k"), "(integer) 1");
  EXPECT_EQ(Replies(), "+OK\r\n");
  EXPECT_EQ(AfterHealing("GET k"), "(nil)");
}

// The other owner may have a lease from the lost coordinator.
TEST_F(SecondAttempt, PassesAFirstOneThatHasComeToTheOtherOwnerBeforeItsReply) {
  RunHeardBy("MSET k new j new", {kGateway});
  LoseCoordinator();
  EXPECT_EQ(ReplyWithoutCoordinator(), "+OK\r\n");
  ServerTester& other = nodes_.at(kOther);
  for (const std::string_view key : {"k", "j"}) {
    const auto value = other.server().parts().replica.Read({0, key}, other.now().unix_ms());
    EXPECT_EQ(value.value().value().bytes, "new");
  }
}

TEST_F(SecondAttempt, SaysOkOnlyOfAValueThatLastsIfTheGatewayHasFailedToStoreIt) {
  nodes_.at(kGateway).Exchange("client", "SET k new\r\n");
  Pass(kGateway, {kCoordinator});
  nodes_.at(kGateway).engine().FailCommits(storage::Error::Kind::kNoSpace);
  Pass(kCoordinator, {kGateway});
  LoseCoordinator();
  const std::string reply = Replies();
  EXPECT_THAT(reply, testing::AnyOf("+OK\r\n", testing::StartsWith("-UNCERTAIN")));
  EXPECT_EQ(nodes_.Run(kOther, "GET k"), reply == "+OK\r\n" ? "\"new\"" : "\"old\"");
}

TEST_F(SecondAttempt, IsUncertainIfAnotherOwnerMayHaveReplacedTheFirstOne) {
  RunHeardBy("SET k new", {kOther});
  nodes_.at(kCoordinator).Exchange("deleter", "DEL k\r\n");
  Pass(kCoordinator, {kOther});
  LoseCoordinator();
  EXPECT_THAT(Replies(), testing::StartsWith("-UNCERTAIN"));
  EXPECT_EQ(AfterHealing("GET k"), "(nil)");
}

TEST_F(SecondAttempt, IsNotForOtherWrites) {
  RunHeardBy("INCR n\r\nSET j new GET", {});
  LoseCoordinator();
  EXPECT_THAT(Replies(), testing::MatchesRegex("-UNCERTAIN[^\n]*\n-UNCERTAIN[^\n]*\n"));
}

}  // namespace
}  // namespace cartwheel::server::second_attempt_test
