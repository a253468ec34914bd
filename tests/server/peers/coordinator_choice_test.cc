// All nodes choose the same coordinator, and it changes without an error.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::coordinator_choice_test {
namespace {

using testing::Each;
using testing::StartsWith;

class ChoiceOfCoordinator : public testing::Test {
 protected:
  cluster::Node& NodeAt(size_t at) { return nodes_.at(at).server().parts().member.node(); }
  std::vector<size_t> ChosenBy(const std::vector<size_t>& choosers) {
    std::vector<size_t> chosen;
    for (const size_t at : choosers)
      chosen.push_back(static_cast<size_t>(NodeAt(at).routing().CoordinatorOf({0, "k"})) - 1);
    return chosen;
  }

  ClusterTester nodes_{3};
};

TEST_F(ChoiceOfCoordinator, AvoidsBothEndsOfABrokenLink) {
  nodes_.Cut(0, 1);
  EXPECT_THAT(ChosenBy({0, 1, 2}), Each(2));
  const uint64_t take_overs = NodeAt(2).statistics().take_overs;
  for (int i = 1; i <= 9; ++i) {
    EXPECT_EQ(nodes_.Run(i % 3, "EVAL \"return redis.call('incr', KEYS[1])\" 1 k"),
              "(integer) " + std::to_string(i));
    nodes_.Advance(300'000);
  }
  EXPECT_LE(NodeAt(2).statistics().take_overs, take_overs + 1);
}

TEST_F(ChoiceOfCoordinator, LeavesACoordinatorThatOnlyTheOtherEndOfASilentLinkMisses) {
  nodes_.Mute(0, 1);
  nodes_.Mute(1, 0);
  EXPECT_THAT(nodes_.Run(1, "INCR k"), StartsWith("(error) UNCERTAIN"));
  EXPECT_THAT(ChosenBy({0, 1, 2}), Each(2));
}

TEST_F(ChoiceOfCoordinator, LeavesACoordinatorThatIsHeardButDoesNotHear) {
  nodes_.Mute(1, 0);
  nodes_.at(1).Receive("gateway", "INCR k\r\n");
  for (int i = 0; i < 32; ++i) {
    nodes_.at(0).Receive("writer", "SET other v\r\n");
    nodes_.Advance(10'000);
  }
  EXPECT_THAT(nodes_.at(1).Take("gateway"), StartsWith("-UNCERTAIN"));
  EXPECT_THAT(ChosenBy({0, 1, 2}), Each(2));
}

TEST_F(ChoiceOfCoordinator, DoesNotFollowAStandingThatComesLate) {
  const cluster::Standing late{.sequence = 1, .unreached = {ClusterTester::IdOf(0)}};
  nodes_.at(2).server().ReceiveFromPeer(ClusterTester::IdOf(1), late, nodes_.at(2).now());
  nodes_.Settle();
  EXPECT_THAT(ChosenBy({0, 1, 2}), Each(0));
}

TEST_F(ChoiceOfCoordinator, StaysWithTheStandInUntilTheFirstOwnerHasItsHints) {
  nodes_.CutOff(0);
  EXPECT_EQ(nodes_.Run(2, "INCR k"), "(integer) 1");

  nodes_.Freeze(0);
  nodes_.HealAll();
  EXPECT_THAT(ChosenBy({1, 2}), Each(1));

  nodes_.Thaw(0);

  nodes_.Advance(2'000'000);
  EXPECT_THAT(ChosenBy({0, 1, 2}), Each(0));
  EXPECT_EQ(nodes_.Run(2, "INCR k"), "(integer) 2");
}

TEST_F(ChoiceOfCoordinator, AnOwnerThatLostItsDiskVotesAgainOnceAllHavePromisedANewTerm) {
  nodes_.Run(0, "SET k a NX");
  nodes_.LoseData(2);
  nodes_.HealAll();
  nodes_.Advance(5'000'000);
  nodes_.CutOff(0);
  EXPECT_EQ(nodes_.Run(2, "GETSET k b"), "\"a\"");
}

TEST_F(ChoiceOfCoordinator, LearnsOfAWriteOfAnotherNodeFromItsFollower) {
  nodes_.Run(1, "DYN.SET {k}first v");  // so node 1 learns the actors of the others
  nodes_.Run(0, "SET k old");
  const cluster::Partition partition = cluster::PartitionOfKey("k");
  EXPECT_TRUE(NodeAt(0).teams().IsCurrent(partition, {}));
  const std::string context =
      nodes_.Ask(1, "client", "DYN.QUORUM R 3 DYN.GET k").elements.at(0).text;
  nodes_.at(1).Exchange("writer", "DYN.QUORUM R 1 DYN.SET k new CONTEXT " + context + "\r\n");
  auto copies = nodes_.at(1).TakePeerOutput();
  copies.erase(ClusterTester::IdOf(0));
  nodes_.Carry(1, copies);
  EXPECT_FALSE(NodeAt(0).teams().IsCurrent(partition, {}));
  EXPECT_EQ(nodes_.Run(0, "APPEND k er"), "(integer) 5");
  EXPECT_EQ(nodes_.Run(0, "GET k"), "\"newer\"");
}

}  // namespace
}  // namespace cartwheel::server::coordinator_choice_test
