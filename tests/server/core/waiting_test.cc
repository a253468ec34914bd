// Clients that wait for something to take: on a node alone, and spread over the nodes of a cluster.
#include <memory>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/planted.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::waiting_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;

// Clients are called 0, 1, 2; in a cluster that is their node.
class Waiting : public testing::TestWithParam<bool> {
 protected:
  ServerTester& At(size_t client) { return cluster_ ? cluster_->at(client) : alone_; }
  void Advance(int64_t us) { cluster_ ? cluster_->Advance(us) : alone_.Advance(us); }
  void Send(size_t client, const std::string& line) {
    At(client).Receive(std::to_string(client), line + "\r\n");
    Advance(10'000);
  }
  std::string Got(size_t client) { return At(client).Take(std::to_string(client)); }
  std::string Do(const std::string& line) {
    At(0).Receive("other", line + "\r\n");
    Advance(10'000);
    return At(0).Take("other");
  }

  ServerTester alone_;
  std::unique_ptr<ClusterTester> cluster_ =
      GetParam() ? std::make_unique<ClusterTester>(3) : nullptr;
};

TEST_P(Waiting, ClientsAreServedInTheOrderInWhichTheyCame) {
  for (const size_t client : {2, 0, 1}) Send(client, "BLPOP other-slot q 0");
  Advance(6 * kSecond);
  for (const size_t client : {2, 0, 1}) {
    EXPECT_EQ(Got(client), "");
    Do("RPUSH q a");
    EXPECT_EQ(Got(client), "*2\r\n$1\r\nq\r\n$1\r\na\r\n");
  }
}

TEST_P(Waiting, WhatTheClientSentSinceRunsAfterItsTimeIsOver) {
  Send(1, "BZPOPMIN z 0.5\r\nPING");
  Advance(400'000);
  EXPECT_EQ(Got(1), "");
  Advance(200'000);
  EXPECT_EQ(Got(1), "*-1\r\n+PONG\r\n");
}

TEST_P(Waiting, AClientThatHasGoneTakesNothing) {
  Send(1, "BLPOP q 0");
  Send(2, "BLPOP q 0");
  At(1).Disconnect("1");
  Do("RPUSH q a b");
  EXPECT_THAT(Got(2), HasSubstr("a\r\n"));
  EXPECT_EQ(Do("LLEN q"), ":1\r\n");
}

TEST_P(Waiting, AClientGoesOnWaitingWhileItsKeyHasAnotherType) {
  Send(1, "BLPOP q 0");
  Send(2, "BZPOPMIN q 0");
  Do("ZADD q 1 a 2 b");
  EXPECT_THAT(Got(2), HasSubstr("a\r\n"));
  Advance(6 * kSecond);
  EXPECT_EQ(Got(1), "");
  Do("DEL q");
  Do("RPUSH q c");
  EXPECT_THAT(Got(1), HasSubstr("c\r\n"));
}

TEST_P(Waiting, ADestinationOfTheWrongTypeLeavesTheItemToTheNextClient) {
  Do("SET string x");
  Send(1, "BLMOVE q string LEFT RIGHT 0");
  Send(2, "BLMOVE q list LEFT RIGHT 0");
  Send(0, "BRPOP list 0");
  Do("RPUSH q a");
  EXPECT_THAT(Got(1), StartsWith("-WRONGTYPE"));
  EXPECT_EQ(Got(2), "$1\r\na\r\n");
  EXPECT_EQ(Got(0), "*2\r\n$4\r\nlist\r\n$1\r\na\r\n");
}

TEST_P(Waiting, ATransactionWakesByWhatItLeaves) {
  Send(1, "BLPOP q 0");
  Do("MULTI\r\nRPUSH q a\r\nDEL q\r\nEXEC");
  EXPECT_EQ(Got(1), "");
  Do("MULTI\r\nBLPOP q 0\r\nRPUSH q a\r\nLPUSH q b\r\nEXEC");
  EXPECT_THAT(Got(1), HasSubstr("b\r\n"));
}

TEST_P(Waiting, AClientCanBeUnblocked) {
  Send(0, "BLPOP q 0");
  EXPECT_EQ(Do("CLIENT UNBLOCK " + std::to_string(At(0).session("0").id) + " ERROR"), ":1\r\n");
  EXPECT_THAT(Got(0), StartsWith("-UNBLOCKED"));
  Do("RPUSH q a");
  EXPECT_EQ(Do("LLEN q"), ":1\r\n");
}

INSTANTIATE_TEST_SUITE_P(AloneAndInACluster, Waiting, testing::Bool());

TEST(WaitingInACluster, AClientFindsTheNextCoordinator) {
  ClusterTester cluster(3);
  const auto nodes = cluster.NodesFor("q");
  cluster.at(nodes[2]).Receive("worker", "BLPOP q 0\r\n");
  cluster.Settle();
  cluster.CutOff(nodes[0]);
  EXPECT_EQ(cluster.Run(nodes[1], "RPUSH q a"), "(integer) 1");
  cluster.Advance(BlockedClientTable::kTellsEveryUs + 10'000);
  EXPECT_THAT(cluster.at(nodes[2]).Take("worker"), HasSubstr("a\r\n"));
}

TEST(WaitingInACluster, AClientLooksAgainWhenANodeComesBack) {
  ClusterTester cluster(3);
  cluster.at(2).Receive("worker", "BLPOP q 0\r\n");
  cluster.Advance(100'000);
  const auto decisions = [&cluster] {
    uint64_t sum = 0;
    for (size_t node = 0; node < 3; ++node)
      sum += cluster.at(node).server().parts().cluster_calls->coordinator().counts().decisions;
    return sum;
  };
  cluster.Cut(0, 2);
  const uint64_t before = decisions();
  cluster.Heal(0, 2);
  cluster.Advance(100'000);
  EXPECT_GT(decisions(), before);
  EXPECT_EQ(cluster.at(2).Take("worker"), "");
}

TEST(WaitingInACluster, ALookWithoutAMajorityKeepsTheClientWaiting) {
  ClusterTester cluster(3);
  cluster.at(2).Receive("worker", "BLPOP q 0\r\n");
  cluster.Advance(100'000);
  cluster.CutOff(1);
  cluster.LoseData(0);  // it has no vote until node 1 is back
  cluster.Heal(0, 2);
  cluster.Advance(2 * BlockedClientTable::kTellsEveryUs);
  EXPECT_EQ(cluster.at(2).Take("worker"), "");
  cluster.HealAll();
  EXPECT_EQ(cluster.Run(1, "RPUSH q a"), "(integer) 1");
  cluster.Advance(2 * BlockedClientTable::kTellsEveryUs);
  EXPECT_THAT(cluster.at(2).Take("worker"), HasSubstr("a\r\n"));
}

TEST(WaitingInACluster, ABlockedClientCostsNoReadsWhileNothingChanges) {
  ClusterTester cluster(3);
  cluster.at(2).Receive("worker", "BLPOP q 0\r\n");
  cluster.Advance(100'000);
  const auto decisions = [&cluster] {
    return cluster.at(cluster.NodesFor("q")[0])
        .server()
        .parts()
        .cluster_calls->coordinator()
        .counts()
        .decisions;
  };
  const uint64_t before = decisions();
  EXPECT_GT(before, 0U);
  cluster.Advance(2 * AwaitedKeys::kAsleepUs);
  EXPECT_EQ(decisions(), before);
  EXPECT_EQ(cluster.Run(0, "RPUSH q a"), "(integer) 1");
  cluster.Advance(10'000);
  EXPECT_THAT(cluster.at(2).Take("worker"), HasSubstr("a\r\n"));
}

TEST(WaitingInACluster, AClientLooksAtAllKeysHoweverShortItsTimeIs) {
  ClusterTester cluster(3);
  const auto nodes = cluster.NodesFor("empty");
  cluster.Run(nodes[1], "RPUSH q a");
  cluster.Stall(nodes[0]);
  cluster.at(nodes[1]).Receive("worker", "BLPOP empty q 0.001\r\n");
  cluster.Advance(10'000);
  cluster.Resume(nodes[0]);
  EXPECT_THAT(cluster.at(nodes[1]).Take("worker"), HasSubstr("a\r\n"));
}

// What a client gets within two seconds, behind a client whose node stands still.
std::string BehindASilentClient() {
  ClusterTester cluster(3);
  const auto nodes = cluster.NodesFor("q");
  for (const size_t node : {nodes[2], nodes[1]}) {
    cluster.at(node).Receive("worker", "BLPOP q 0\r\n");
    cluster.Advance(10'000);
  }
  cluster.Freeze(nodes[2]);
  EXPECT_EQ(cluster.Run(nodes[0], "RPUSH q a"), "(integer) 1");
  EXPECT_EQ(cluster.at(nodes[1]).Take("worker"), "");
  cluster.Advance(2 * AwaitedKeys::kAwakeUs);
  return cluster.at(nodes[1]).Take("worker");
}

TEST(WaitingInACluster, ASilentClientHoldsUpTheNextOneForASecond) {
  EXPECT_THAT(BehindASilentClient(), HasSubstr("a\r\n"));
  if (!kHasMutations) return;
  const Planted planted(Mutation::kWaitsForSilent);
  EXPECT_EQ(BehindASilentClient(), "");
}

}  // namespace
}  // namespace cartwheel::server::waiting_test
