// Owners that change at once while servers run. No data are to move then, but a key may be written
// while the change is on its way: the new owners get what they lack.
#include <algorithm>
#include <utility>

#include <gtest/gtest.h>

#include "server/calls/cluster_calls.h"
#include "server/peers/node_driver.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::ring_change_test {
namespace {

constexpr int64_t kSecond = 1'000'000;
constexpr size_t kNodes = 3;

// Every partition has these owners.
cluster::Topology OwnedBy(const std::vector<size_t>& owners) {
  cluster::Topology topology{
      .cluster_id = 1, .n = static_cast<uint8_t>(owners.size()), .members = {}, .owners = {}};
  for (size_t i = 0; i < kNodes; ++i) {
    topology.members.push_back(
        {.node = ClusterTester::IdOf(i), .address = {.host = "node", .port = 1}});
  }
  topology.owners.copies = owners.size();
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    for (const size_t owner : owners) topology.owners.nodes.push_back(ClusterTester::IdOf(owner));
  }
  return topology;
}

class RingChange : public testing::Test {
 protected:
  // A partition whose owners change gets a new epoch, as it does when members agree on a change.
  void Adopt(cluster::Topology topology, size_t node) {
    topology.epochs = latest_.epochs;
    cluster::StampEpochs(latest_, topology, std::ranges::max(latest_.epochs) + 1);
    latest_ = std::move(topology);
    nodes_.at(node).server().parts().member.node_driver().SetTopology(&latest_,
                                                                      nodes_.at(node).now());
  }
  void ChangeTo(const std::vector<size_t>& owners, size_t node) { Adopt(OwnedBy(owners), node); }
  void ChangeTo(const std::vector<size_t>& owners) {
    for (size_t i = 0; i < kNodes; ++i) ChangeTo(owners, i);
    nodes_.Settle();
    // New owners wait for 2 s before they ask others for what they lack.
    nodes_.Advance(8 * kSecond);
  }
  void BeginToRemoveThird(cluster::MoveStep step) {
    cluster::Topology topology = OwnedBy({0, 1, 2});
    for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition)
      topology.moves.push_back({partition, step, {ClusterTester::IdOf(0), ClusterTester::IdOf(1)}});
    for (size_t i = 0; i < kNodes; ++i) Adopt(topology, i);
    nodes_.Advance(kSecond);
  }
  // What the node itself has.
  std::string At(size_t node, std::string_view key) {
    const auto value =
        nodes_.at(node).server().parts().replica.Read({0, key}, nodes_.at(node).now().unix_ms());
    return value && *value ? std::string((*value)->bytes) : "(none)";
  }
  uint64_t Hints(size_t node) {
    uint64_t hints = 0;
    for (const auto& [target, waiting] :
         nodes_.at(node).server().parts().member.node().hints().waiting()) {
      hints += waiting.hints;
    }
    return hints;
  }
  size_t Rebuilding(size_t node) {
    return nodes_.at(node).server().parts().member.node().repair().RebuildingPartitions();
  }

  ClusterTester nodes_{kNodes, {.n = 3, .r = 1, .w = 1}};
  cluster::Topology latest_ = OwnedBy({0, 1, 2});
};

// It may be taken out at any moment, and its hints would go with it.
TEST_F(RingChange, AMemberThatLeavesAndHasHandedAllOnTakesNoWriteForItsOwners) {
  ChangeTo({0, 1});
  cluster::Topology topology = OwnedBy({0, 1});
  topology.members[2].weight = 0;
  Adopt(topology, 2);
  nodes_.Advance(kSecond);
  EXPECT_EQ(nodes_.Run(2, "SET a 1"), "OK");
  nodes_.CutOff(2);
  EXPECT_TRUE(nodes_.Run(2, "SET a 2").starts_with("(error) NOREPLICAS"));
  EXPECT_EQ(Hints(2), 0U);
  ChangeTo({0, 1}, 2);  // it stays after all
  EXPECT_EQ(nodes_.Run(2, "SET a 3"), "OK");
  EXPECT_GT(Hints(2), 0U);
}

// CLUSTER COMMIT gives the members of an empty cluster their partitions at once.
TEST_F(RingChange, AMemberThatIsPlannedToJoinTakesAWriteBeforeItHearsOfTheCommit) {
  cluster::Topology planned = OwnedBy({0});
  planned.members[2].weight = 0;
  planned.members[2].planned_weight = 1;
  for (size_t i = 0; i < kNodes; ++i) Adopt(planned, i);
  nodes_.Advance(8 * kSecond);
  ChangeTo({2}, 0);
  ChangeTo({2}, 1);
  nodes_.at(1).Receive("client", "SET a 1\r\n");
  nodes_.Settle();
  ChangeTo({2});
  EXPECT_EQ(nodes_.at(1).Take("client"), "+OK\r\n");
  EXPECT_EQ(At(2, "a"), "1");
}

TEST_F(RingChange, AScriptWithoutDeclaredKeysNeedsATermAtANodeThatOwnsNothing) {
  constexpr std::string_view kScript = R"~(EVAL "return redis.call('incr', 'a')" 0)~";
  ChangeTo({0, 1});
  nodes_.CutOff(2);
  EXPECT_TRUE(
      nodes_.Run(2, kScript).starts_with("(error) NOREPLICAS this command needs a majority"));
  nodes_.HealAll();
  nodes_.Advance(kSecond);
  EXPECT_EQ(nodes_.Run(2, kScript), "(integer) 1");
}

TEST_F(RingChange, APipelineAtAnOwnerThatGoesWaitsForTheSwitchAndKeepsItsOrder) {
  const std::string script = R"~(EVAL_RO "return redis.call('get', 'a')" 1 b)~";
  for (const std::string& read : {std::string("GET a"), script}) {
    ChangeTo({0, 1, 2});
    ASSERT_EQ(nodes_.Run(2, "SET a old"), "OK");
    BeginToRemoveThird(cluster::MoveStep::kSwitch);
    nodes_.at(2).Receive("client", read + "\r\nSET a new\r\n");
    nodes_.Advance(kSecond / 20);
    ChangeTo({0, 1});
    EXPECT_EQ(nodes_.at(2).Take("client"), "$3\r\nold\r\n+OK\r\n") << read;
  }
}

TEST_F(RingChange, DecisionsOfAPipelineOverlapAlsoWhileTheirPartitionMoves) {
  ChangeTo({0, 1, 2});
  const size_t gateway = nodes_.NodesFor("a")[2];
  const auto forwarded_at_once = [&] {
    for (int i = 0; i < 100; ++i) nodes_.Run(gateway, "SETNX a 1");  // none is refused
    const auto& hops = nodes_.at(gateway).server().parts().cluster_calls->hops();
    const uint64_t before = hops.passed_on;
    nodes_.at(gateway).Receive("client", "SETNX a 2\r\nDEL a\r\nSETNX a 3\r\n");
    const uint64_t forwarded = hops.passed_on - before;
    nodes_.Advance(kSecond);
    EXPECT_EQ(nodes_.at(gateway).Take("client"), ":0\r\n:1\r\n:1\r\n");
    return forwarded;
  };
  EXPECT_EQ(forwarded_at_once(), 3U);
  BeginToRemoveThird(cluster::MoveStep::kPrepare);
  EXPECT_EQ(forwarded_at_once(), 3U);
}

TEST_F(RingChange, NewOwnersGetWhatTheyLack) {
  ChangeTo({0});
  EXPECT_EQ(nodes_.Run(0, "SET a 1"), "OK");
  EXPECT_EQ(nodes_.Run(2, "SET b 2"), "OK");
  EXPECT_EQ(nodes_.Run(0, "INCR c"), "(integer) 1");
  EXPECT_EQ(At(2, "b"), "(none)") << "it is no owner";
  ChangeTo({0, 1, 2});
  for (size_t node = 0; node < kNodes; ++node) {
    EXPECT_EQ(At(node, "a"), "1") << node;
    EXPECT_EQ(At(node, "b"), "2") << node;
    EXPECT_EQ(At(node, "c"), "1") << node;
    EXPECT_EQ(Hints(node), 0U) << node;
    EXPECT_EQ(nodes_.Run(node, "DYN.QUORUM R 3 GET b"), "\"2\"") << node;
  }
}

TEST_F(RingChange, WhoIsNoOwnerAnyMoreHandsOnWhatItHas) {
  ChangeTo({0});
  EXPECT_EQ(nodes_.Run(1, "SET a 1"), "OK");
  EXPECT_EQ(At(0, "a"), "1");
  ChangeTo({2});
  EXPECT_EQ(At(2, "a"), "1");
  EXPECT_EQ(At(0, "a"), "(none)");
  EXPECT_EQ(nodes_.Run(1, "GET a"), "\"1\"");
  for (size_t node = 0; node < kNodes; ++node) EXPECT_EQ(Hints(node), 0U) << node;
}

TEST_F(RingChange, NewOwnersOfNothingAreCompleteSoon) {
  ChangeTo({0});
  EXPECT_EQ(Rebuilding(0), 0U);
  ChangeTo({0, 1, 2});
  for (size_t node = 0; node < kNodes; ++node) EXPECT_EQ(Rebuilding(node), 0U) << node;
}

TEST_F(RingChange, AWriteUnderTheOldTableReachesTheNewOwners) {
  ChangeTo({0});
  ChangeTo({1}, 1);
  ChangeTo({1}, 2);
  // Node 0 has not heard of it.
  EXPECT_EQ(nodes_.Run(0, "SET a 1"), "OK");
  ChangeTo({1}, 0);
  nodes_.Settle();
  nodes_.Advance(8 * kSecond);
  EXPECT_EQ(At(1, "a"), "1");
  EXPECT_EQ(nodes_.Run(2, "GET a"), "\"1\"");
}

TEST_F(RingChange, WhatIsOwedToWhoLeftIsOwedToNobody) {
  ChangeTo({0, 1});
  nodes_.CutOff(1);
  EXPECT_EQ(nodes_.Run(0, "SET a 1"), "OK");
  EXPECT_GT(Hints(0) + Hints(2), 0U);
  ChangeTo({0, 2});
  EXPECT_EQ(At(2, "a"), "1");
  for (size_t node = 0; node < kNodes; ++node) EXPECT_EQ(Hints(node), 0U) << node;
}

}  // namespace
}  // namespace cartwheel::server::ring_change_test
