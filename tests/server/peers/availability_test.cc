// A node that starts is passed no commands too early, and one that stops ends those under way.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::availability_test {
namespace {

using testing::HasSubstr;

constexpr int64_t kMillisecond = 1'000;

TEST(Zones, AReadStaysInTheZoneOfItsGatewayWhileAnOwnerIsUpThere) {
  ClusterTester cluster(6, {}, ServerTester::InMemory(), {}, /*zones=*/3);
  const cluster::Routing& routing = cluster.at(0).server().parts().member.node().routing();
  std::string of_neighbour;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    const std::string key(1, letter);
    const cluster::NodeId reader = routing.ReaderOf({0, key});
    EXPECT_THAT(reader, testing::AnyOf(ClusterTester::IdOf(0), ClusterTester::IdOf(3))) << key;
    if (reader == ClusterTester::IdOf(3)) of_neighbour = key;
  }
  ASSERT_EQ(cluster.Run(0, "SET " + of_neighbour + " v"), "OK");
  cluster.CutOff(3);
  EXPECT_EQ(cluster.Run(0, "GET " + of_neighbour), "\"v\"");
}

// Five nodes. The first owner of "k" has started anew, and is linked with the gateway alone.
class Starting : public testing::Test {
 protected:
  Starting() {
    EXPECT_EQ(cluster_.Run(gateway_, "SET k v"), "OK");
    cluster_.LoseData(starts_, /*waits_for_links=*/true);
    cluster_.Heal(starts_, gateway_);
    cluster_.Settle();
  }
  cluster::NodeId Coordinator() {
    return cluster_.at(gateway_).server().parts().member.node().routing().NearestOwnerOf({0, "k"});
  }

  // An owner that rebuilds is chosen last even then.
  bool Serves() {
    return cluster_.at(gateway_).server().parts().member.node().routing().Serves(
        ClusterTester::IdOf(starts_));
  }

  testing::Matcher<cluster::NodeId> IsAnotherOwner() const {
    return testing::AnyOf(ClusterTester::IdOf(nodes_[1]), ClusterTester::IdOf(nodes_[2]));
  }

  ClusterTester cluster_{5};
  const std::vector<size_t> nodes_ = cluster_.NodesFor("k");
  const size_t starts_ = nodes_[0];
  const size_t gateway_ = nodes_[4];
};

TEST_F(Starting, CommandsGoToOtherOwnersUntilTheNodeHasAllItsLinks) {
  EXPECT_THAT(Coordinator(), IsAnotherOwner());
  EXPECT_EQ(cluster_.Run(gateway_, "GET k"), "\"v\"");
  EXPECT_FALSE(Serves());
  cluster_.HealAll();
  EXPECT_TRUE(Serves());
  cluster_.Advance(10'000 * kMillisecond);
  EXPECT_EQ(Coordinator(), ClusterTester::IdOf(starts_));
}

TEST_F(Starting, AMemberThatIsAwayHoldsItUpForOneSecond) {
  cluster_.Advance(900 * kMillisecond);
  EXPECT_FALSE(Serves());
  cluster_.Advance(200 * kMillisecond);
  EXPECT_TRUE(Serves());
}

TEST_F(Starting, TheNodeIsChosenIfNoOtherOwnerAnswers) {
  cluster_.CutOff(nodes_[1]);
  cluster_.CutOff(nodes_[2]);
  EXPECT_EQ(Coordinator(), ClusterTester::IdOf(starts_));
}

TEST_F(Starting, APeerThatMissedStartedHearsItAgain) {
  cluster_.HealAll();
  cluster_.at(gateway_).server().PeerUp(ClusterTester::IdOf(starts_), cluster_.at(gateway_).now());
  EXPECT_FALSE(Serves());
  cluster_.Advance(600 * kMillisecond);
  EXPECT_TRUE(Serves());
}

enum class Absence : uint8_t { kStandstill, kCut };

// Five nodes. An owner of "k" is absent while the key is deleted. When it is back, its only link is
// that to a blank stand-in, which reaches no other node either.
class Returning : public testing::TestWithParam<Absence> {
 protected:
  Returning() {
    EXPECT_EQ(cluster_.Run(nodes_[1], "SET k v"), "OK");
    cluster_.Advance(100 * kMillisecond);
    GetParam() == Absence::kCut ? cluster_.CutOff(back_) : cluster_.Stall(back_);
    cluster_.Advance(4000 * kMillisecond);
    EXPECT_EQ(cluster_.Run(nodes_[1], "DYN.QUORUM PW 2 DEL k"), "(integer) 1");
    // The other fallback may have stood in for the deletion.
    blank_ = nodes_[HasHints(nodes_[3]) ? 4 : 3];
    for (const size_t node : nodes_) {
      if (node != blank_) cluster_.Cut(back_, node);
      if (node != back_) cluster_.Cut(blank_, node);
    }
    GetParam() == Absence::kCut ? cluster_.Heal(back_, blank_) : cluster_.Resume(back_);
  }
  bool HasHints(size_t node) {
    return !cluster_.at(node).server().parts().member.node().hints().waiting().empty();
  }

  ClusterTester cluster_{5};
  const std::vector<size_t> nodes_ = cluster_.NodesFor("k");
  const size_t back_ = nodes_[2];
  size_t blank_ = 0;
};
INSTANTIATE_TEST_SUITE_P(After, Returning, testing::Values(Absence::kStandstill, Absence::kCut),
                         [](const auto& info) {
                           return info.param == Absence::kCut ? "ACut" : "AStandstill";
                         });

// A real link can take five seconds to come back.
TEST_P(Returning, ANodeShowsNoDeletedKeyBeforeItsLinksAreBack) {
  for (int second = 0; second < 6; ++second) {
    for (const char* const read : {"EXISTS k", "GET k", "KEYS *"}) {
      const std::string reply = cluster_.Run(back_, read);
      EXPECT_TRUE(reply.starts_with("(error) CLUSTERDOWN"))
          << read << " in second " << second << ": " << reply;
    }
    cluster_.Advance(1000 * kMillisecond);
  }
  cluster_.HealAll();
  EXPECT_EQ(cluster_.Run(back_, "EXISTS k"), "(integer) 0");
}

TEST_P(Returning, NoClientSeesADeletedKeyOnceTheStandInRelays) {
  for (const size_t node : nodes_) {
    if (node != blank_) cluster_.Heal(blank_, node);
  }
  for (const size_t node : nodes_) EXPECT_EQ(cluster_.Run(node, "EXISTS k"), "(integer) 0") << node;
}

TEST_P(Returning, ANodeTakesWritesThatMerge) {
  EXPECT_EQ(cluster_.Run(back_, "SADD {k}set a"), "(integer) 1");
  EXPECT_EQ(cluster_.Run(back_, "INCR {k}count"), "(integer) 1");
  EXPECT_EQ(cluster_.Run(back_, "SET k new"), "OK");
}

TEST_P(Returning, ANodeThatStaysCutOffShowsWhatItsSideKnowsInTheEnd) {
  cluster_.Advance(cluster::PeersNotYetReached::kLinksReturnWithinUs + 500 * kMillisecond);
  EXPECT_EQ(cluster_.Run(back_, "EXISTS k"), "(integer) 1");
}

TEST(Standstill, AStandInStillCountsForOwnersThatWereLostBefore) {
  ClusterTester cluster(5);
  const std::vector<size_t> nodes = cluster.NodesFor("k");
  EXPECT_EQ(cluster.Run(nodes[0], "SET k v"), "OK");
  cluster.CutOff(nodes[1]);
  cluster.CutOff(nodes[2]);
  cluster.Advance(2000 * kMillisecond);
  cluster.Stall(nodes[0]);
  cluster.Advance(2000 * kMillisecond);
  cluster.Resume(nodes[0]);
  EXPECT_EQ(cluster.Run(nodes[0], "EXISTS k"), "(integer) 1");
}

// Five nodes. The one that stops is the first owner of "k".
class Stopping : public testing::Test {
 protected:
  Server& server() { return cluster_.at(stops_).server(); }
  void Send(size_t node, const std::string& requests) {
    cluster_.at(node).Receive("client", requests + "\r\n");
  }
  std::string Replies(size_t node) { return cluster_.at(node).Take("client"); }
  void Terminate() {
    server().parts().lifecycle.RequestShutdown("SIGTERM");
    cluster_.Settle();
  }
  // The process ends in the first turn in which it may, as the shell has it.
  void EndProcess() {
    ASSERT_TRUE(server().parts().lifecycle.may_stop());
    cluster_.Freeze(stops_);
    cluster_.CutOff(stops_);
  }

  ClusterTester cluster_{5};
  const std::vector<size_t> nodes_ = cluster_.NodesFor("k");
  const size_t stops_ = nodes_[0];
  const size_t gateway_ = nodes_[4];
};

TEST_F(Stopping, AnIdleNodeStopsAfterOneRoundTrip) {
  Terminate();
  EXPECT_TRUE(server().parts().lifecycle.may_stop());
}

TEST_F(Stopping, AWriteOnItsWayToTheNodeIsAnsweredFirst) {
  Send(gateway_, "SET k v");
  cluster_.at(gateway_).EndTurn();
  const auto on_its_way = cluster_.at(gateway_).TakePeerOutput();
  Terminate();
  cluster_.Advance(20 * kMillisecond);
  EXPECT_FALSE(server().parts().lifecycle.may_stop());
  cluster_.Carry(gateway_, on_its_way);
  cluster_.Settle();
  EndProcess();
  EXPECT_EQ(Replies(gateway_), "+OK\r\n");
}

TEST_F(Stopping, PeersChooseOtherCoordinatorsBeforeTheLinkEnds) {
  Terminate();
  cluster_.Freeze(stops_);
  EXPECT_EQ(cluster_.Run(gateway_, "SET k 1"), "OK");
  EXPECT_EQ(cluster_.Run(gateway_, "GETSET k 2"), "\"1\"");
}

TEST_F(Stopping, ANodeThatIsBackIsChosenAgain) {
  const auto decider = [&] {
    return cluster_.at(gateway_).server().parts().member.node().routing().CoordinatorOf({0, "k"});
  };
  Terminate();
  EXPECT_EQ(decider(), ClusterTester::IdOf(nodes_[1]));
  cluster_.LoseData(stops_);
  cluster_.HealAll();
  cluster_.Advance(5'000 * kMillisecond);
  EXPECT_EQ(decider(), ClusterTester::IdOf(stops_));
}

TEST_F(Stopping, OwnClientsGetTheRepliesOfWhatHasBegunAndNothingMoreBegins) {
  cluster_.Stall(nodes_[1]);
  cluster_.Stall(nodes_[2]);
  Send(stops_, "SET k begun");
  Terminate();
  Send(stops_, "SET k later");
  EXPECT_FALSE(server().parts().lifecycle.may_stop());
  cluster_.Resume(nodes_[1]);
  cluster_.Resume(nodes_[2]);
  EndProcess();
  EXPECT_EQ(Replies(stops_), "+OK\r\n");
  EXPECT_EQ(cluster_.Run(gateway_, "GET k"), "\"begun\"");
}

TEST_F(Stopping, ATransactionOverSeveralSlotsIsNotCutInTwo) {
  Send(stops_, "MULTI\r\nAPPEND a x\r\nAPPEND b x\r\nAPPEND a x\r\nEXEC");
  Terminate();
  for (int i = 0; i < 100 && !server().parts().lifecycle.may_stop(); ++i)
    cluster_.Advance(5 * kMillisecond);
  EndProcess();
  EXPECT_THAT(Replies(stops_), HasSubstr("*3\r\n:1\r\n:1\r\n:2\r\n"));
}

TEST_F(Stopping, AClientThatWaitsForAnItemIsWokenByTheNextDecider) {
  Send(gateway_, "BLPOP k 0");
  cluster_.Advance(100 * kMillisecond);
  Terminate();
  EndProcess();
  cluster_.Advance(100 * kMillisecond);
  EXPECT_EQ(cluster_.Run(nodes_[3], "RPUSH k item"), "(integer) 1");
  cluster_.Advance(100 * kMillisecond);
  EXPECT_THAT(Replies(gateway_), HasSubstr("item"));
}

TEST_F(Stopping, OwnClientsThatWaitForEverDoNotHoldItUp) {
  Send(stops_, "BLPOP k 0");
  cluster_.Advance(100 * kMillisecond);
  Terminate();
  EXPECT_TRUE(server().parts().lifecycle.may_stop());
}

TEST_F(Stopping, APeerThatDoesNotAnswerHoldsItUpUntilItCountsAsSilent) {
  cluster_.Freeze(gateway_);
  Terminate();
  EXPECT_FALSE(server().parts().lifecycle.may_stop());
  cluster_.Advance(2'100 * kMillisecond);
  EXPECT_TRUE(server().parts().lifecycle.may_stop());
}

TEST_F(Stopping, APeerThatNeverReleasesItHoldsItUpForFiveSeconds) {
  server().parts().lifecycle.RequestShutdown("SIGTERM");
  cluster_.at(stops_).EndTurn();
  cluster_.at(stops_).TakePeerOutput();
  cluster_.Advance(4'900 * kMillisecond);
  EXPECT_FALSE(server().parts().lifecycle.may_stop());
  cluster_.Advance(200 * kMillisecond);
  EXPECT_TRUE(server().parts().lifecycle.may_stop());
}

TEST_F(Stopping, APeerThatIsLinkedMeanwhileIsToldToo) {
  cluster_.Cut(stops_, gateway_);
  cluster_.Stall(nodes_[3]);
  Terminate();
  cluster_.HealAll();
  const cluster::Peers& peers = cluster_.at(gateway_).server().parts().member.node().peers();
  EXPECT_EQ(peers.status().PhaseOf(ClusterTester::IdOf(stops_)), cluster::PeerPhase::kStops);
}

TEST_F(Stopping, AllNodesCanStopAtOnce) {
  Send(gateway_, "SET k v");
  for (const size_t node : nodes_)
    cluster_.at(node).server().parts().lifecycle.RequestShutdown("SIGTERM");
  cluster_.Settle();
  for (const size_t node : nodes_)
    EXPECT_TRUE(cluster_.at(node).server().parts().lifecycle.may_stop()) << node;
  EXPECT_EQ(Replies(gateway_), "+OK\r\n");
}

TEST_F(Stopping, ShutdownNowDoesNotWait) {
  cluster_.Freeze(gateway_);
  Send(stops_, "SHUTDOWN NOW");
  EXPECT_TRUE(server().parts().lifecycle.may_stop());
}

// Three nodes with a dyn-rpc-timeout of five seconds.
class Patient : public testing::Test {
 protected:
  static Config WithLongTimeouts() {
    Config config = ServerTester::InMemory();
    config.dyn_rpc_timeout = 5'000;
    config.dyn_deadline = 20'000;
    return config;
  }
  bool Answers(size_t peer) {
    const cluster::Peers& peers = cluster_.at(nodes_[0]).server().parts().member.node().peers();
    return peers.health().Answers(ClusterTester::IdOf(peer));
  }

  ClusterTester cluster_{3, {}, WithLongTimeouts()};
  const std::vector<size_t> nodes_ = cluster_.NodesFor("k");
};

TEST_F(Patient, ADecisionWaitsForTheOnlyFollowerWhileTheOtherOneRestarts) {
  cluster_.CutOff(nodes_[2]);
  EXPECT_EQ(cluster_.Run(nodes_[0], "SET k v NX"), "OK");
  cluster_.Stall(nodes_[1]);
  cluster_.at(nodes_[0]).Receive("client", "GETDEL k\r\n");
  cluster_.Advance(4'000 * kMillisecond);
  cluster_.Resume(nodes_[1]);
  EXPECT_EQ(cluster_.at(nodes_[0]).Take("client"), "$1\r\nv\r\n");
}

TEST_F(Patient, APeerCountsAsSilentSoonAfterTheTimeoutAndNotBefore) {
  cluster_.Freeze(nodes_[1]);
  cluster_.Advance(4'900 * kMillisecond);
  EXPECT_TRUE(Answers(nodes_[1]));
  cluster_.Advance(1'200 * kMillisecond);
  EXPECT_FALSE(Answers(nodes_[1]));
}

}  // namespace
}  // namespace cartwheel::server::availability_test
