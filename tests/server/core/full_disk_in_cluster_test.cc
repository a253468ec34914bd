// A node whose disk is full costs the clients of the others no more than one that is away, and its
// own hardly more: they read here, and write through it.
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::full_disk_in_cluster_test {
namespace {

constexpr uint32_t kAll = 1'000'000'000;

void Fill(ClusterTester& cluster, size_t node) {
  cluster.at(node).engine().FailCommits(storage::Error::Kind::kNoSpace, kAll);
}
void MakeRoom(ClusterTester& cluster, size_t node) {
  cluster.at(node).engine().FailCommits(storage::Error::Kind::kNoSpace, 0);
}

// The node's next commit fails, and shows it that only deletions have room.
void FailOnFullDisk(ClusterTester& cluster, size_t node) {
  cluster.at(node).engine().is_disk_full = true;
  cluster.at(node).engine().Put(storage::Keyspace::kData, "too much", "");
  cluster.Settle();
}

std::string Stored(ClusterTester& cluster, size_t node, const std::string& key) {
  const auto value =
      cluster.at(node).server().parts().replica.Read({0, key}, cluster.at(node).now().unix_ms());
  return value && *value ? std::string((*value)->bytes) : "(none)";
}

class FullDiskInCluster : public testing::TestWithParam<size_t> {};

TEST_P(FullDiskInCluster, ClientsOfAllNodesWriteAndReadOn) {
  ClusterTester cluster(GetParam());
  for (int i = 0; i < 50; ++i) cluster.Run(0, "SET before" + std::to_string(i) + " v");
  constexpr size_t kFull = 2;
  Fill(cluster, kFull);
  // Its disk is seen to be full when something is to be written to it.
  for (int i = 0; i < 20; ++i) cluster.Run(0, "SET first" + std::to_string(i) + " v");
  for (size_t node = 0; node < GetParam(); ++node) {
    const int64_t began_us = cluster.at(node).now().monotonic_us;
    for (int i = 0; i < 100; ++i) {
      const std::string number = std::to_string(i);
      const std::string key = "k" + std::to_string(node) + "-" + number;
      ASSERT_EQ(cluster.Run(node, "SET " + key + " " + number), "OK") << node;
      ASSERT_EQ(cluster.Run(node, "GET " + key), '"' + number + '"') << node;
      ASSERT_EQ(cluster.Run(node, "APPEND " + key + " x"),
                "(integer) " + std::to_string(number.size() + 1));
      ASSERT_EQ(cluster.Run(node, "GET before" + std::to_string(i % 50)), "\"v\"") << node;
      ASSERT_EQ(cluster.Run(node, "MSET " + key + " a " + key + "b b"), "OK") << node;
    }
    EXPECT_LT(cluster.at(node).now().monotonic_us - began_us, 100'000) << node;
  }
}

// The failed commit has a deletion too, so the counts of the records stay due after it.
TEST_P(FullDiskInCluster, AFailedCommitLeavesNothingThatFailsTheNextOnes) {
  ClusterTester cluster(GetParam());
  ASSERT_EQ(cluster.Run(0, "SET k v"), "OK");
  const size_t follower = cluster.NodesFor("k")[1];
  ServerTester& node = cluster.at(follower);
  const cluster::Change deletion = cluster::Change::Delete();
  cluster::Loaded loaded;
  cluster::Effect effect;
  node.server().parts().replica.Write({0, "k"}, {&deletion, 1}, {.now_ms = node.now().unix_ms()},
                                      loaded, effect);
  FailOnFullDisk(cluster, follower);
  cluster.Advance(1'000'000);
  EXPECT_EQ(node.server().parts().telemetry.statistics().commit_failures, 1U);
}

TEST_P(FullDiskInCluster, AKeyIsDeletedThatAFullOwnerHasMissed) {
  for (size_t first = 0; first < 3; ++first) {
    ClusterTester cluster(GetParam());
    const std::vector<size_t> nodes = cluster.NodesFor("k");
    FailOnFullDisk(cluster, nodes[first]);
    ASSERT_EQ(cluster.Run(0, "MSET {k}1 v {k}2 v"), "OK");
    for (const size_t node : nodes) FailOnFullDisk(cluster, node);
    cluster.Advance(1'000'000);
    EXPECT_EQ(cluster.Run(nodes.back(), "newcomer", "DEL {k}1"), "(integer) 1") << first;
    EXPECT_EQ(cluster.Run(0, "FLUSHALL"), "OK") << first;
    EXPECT_EQ(cluster.Run(1, "EXISTS {k}1 {k}2"), "(integer) 0") << first;
  }
}

TEST_P(FullDiskInCluster, ADecisionDeletesAKeyThatOnlyItsHolderHas) {
  ClusterTester cluster(GetParam());
  const std::vector<size_t> nodes = cluster.NodesFor("k");
  cluster.CutOff(nodes[0]);
  cluster.Advance(1'000'000);
  ASSERT_EQ(cluster.Run(nodes[0], "DYN.QUORUM W 1 SET k v"), "OK");
  for (size_t i = 1; i < nodes.size(); ++i) cluster.at(nodes[i]).engine().is_disk_full = true;
  cluster.HealAll();
  cluster.Advance(3'000'000);
  EXPECT_EQ(cluster.Run(nodes[0], "GETDEL k"), "\"v\"");
}

// The disks fill after so many messages of a write, or of the flush itself.
TEST_P(FullDiskInCluster, FlushAllWorksWheneverAllDisksFill) {
  for (const std::string line : {"MSET k0 w k1 w k2 w", "FLUSHALL"}) {
    for (const int hops : {1, 5, 9}) {
      SCOPED_TRACE(line + " after " + std::to_string(hops));
      ClusterTester cluster(GetParam());
      ASSERT_EQ(cluster.Run(0, "MSET k0 v k1 v k2 v k3 v"), "OK");
      cluster.at(0).Receive("other", line + "\r\n");
      for (int i = 0; i < hops; ++i) cluster.Hop();
      for (size_t node = 0; node < GetParam(); ++node)
        cluster.at(node).engine().is_disk_full = true;
      cluster.Advance(1'000'000);
      for (size_t node = 0; node < GetParam(); ++node) cluster.Run(node, "SET k3 w");
      cluster.Advance(3'000'000);
      EXPECT_EQ(cluster.Run(1, "FLUSHALL"), "OK");
      EXPECT_EQ(cluster.Run(2, "EXISTS k0 k1 k2 k3"), "(integer) 0");
    }
  }
}

TEST_P(FullDiskInCluster, RefusedWritesLeaveTheReserveToDeletions) {
  ClusterTester cluster(GetParam());
  ASSERT_EQ(cluster.Run(0, "SET k v"), "OK");
  const auto refuse_writes = [&](const std::string& prefix) {
    int from_reserve = 0;
    for (int i = 0; i < 100; ++i) {
      EXPECT_NE(cluster.Run(i % GetParam(), "SET " + prefix + std::to_string(i) + " v"), "OK");
      EXPECT_EQ(cluster.Run(i % GetParam(), "GET k"), "\"v\"");
    }
    for (size_t node = 0; node < GetParam(); ++node)
      from_reserve += std::exchange(cluster.at(node).engine().commits_from_reserve, 0);
    return from_reserve;
  };
  for (size_t node = 0; node < GetParam(); ++node) FailOnFullDisk(cluster, node);
  cluster.Advance(1'000'000);
  refuse_writes("first");
  EXPECT_EQ(refuse_writes("later"), 0);
  EXPECT_EQ(cluster.Run(1, "DEL k"), "(integer) 1");
}

INSTANTIATE_TEST_SUITE_P(Nodes, FullDiskInCluster, testing::Values(3, 5));

TEST(AFullDiskInCluster, FlushAllDeletesASloppyWriteWhereverItLies) {
  constexpr size_t kOwners = 3;
  for (size_t with_room = 0; with_room < kOwners; ++with_room) {
    SCOPED_TRACE(with_room);
    ClusterTester cluster(5);
    const std::vector<size_t> nodes = cluster.NodesFor("k");
    for (size_t owner = 0; owner < kOwners; ++owner) {
      if (owner != with_room) FailOnFullDisk(cluster, nodes[owner]);
    }
    cluster.Advance(1'000'000);
    ASSERT_EQ(cluster.Run(nodes[with_room], "SET k v"), "OK");
    for (const size_t node : nodes) FailOnFullDisk(cluster, node);
    cluster.Advance(1'000'000);
    ASSERT_EQ(cluster.Run(nodes[(with_room + 1) % kOwners], "other", "FLUSHALL"), "OK");
    for (const size_t node : nodes) EXPECT_EQ(Stored(cluster, node, "k"), "(none)") << node;
  }
}

TEST(AFullDiskInCluster, ItIsHandedWhatItMissedOnceThereIsRoom) {
  ClusterTester cluster(3);
  Fill(cluster, 2);
  ASSERT_EQ(cluster.Run(0, "SET k v"), "OK");
  cluster.Advance(3'000'000);
  EXPECT_EQ(Stored(cluster, 2, "k"), "(none)");
  EXPECT_NE(cluster.at(2).server().parts().upkeep.commit_error(), "")
      << "INFO tells it as long as it is so";
  MakeRoom(cluster, 2);
  cluster.Advance(3'000'000);
  EXPECT_EQ(Stored(cluster, 2, "k"), "v");
  ASSERT_EQ(cluster.Run(2, "SET k w"), "OK");
  EXPECT_EQ(Stored(cluster, 2, "k"), "w");
}

// Nobody else could do it.
TEST(AFullDiskInCluster, WhereAllDisksAreFullAWriteSaysSo) {
  ClusterTester cluster(3);
  for (size_t node = 0; node < 3; ++node) Fill(cluster, node);
  for (int i = 0; i < 5; ++i) {
    EXPECT_THAT(cluster.Run(0, "SET k v"),
                testing::AnyOf(testing::StartsWith("(error) MISCONF"),
                               testing::StartsWith("(error) NOREPLICAS")));
    EXPECT_EQ(cluster.Run(0, "GET k"), "(nil)");
    cluster.Advance(400'000);
  }
  for (size_t node = 0; node < 3; ++node) MakeRoom(cluster, node);
  cluster.Advance(1'000'000);
  EXPECT_EQ(cluster.Run(0, "SET k v"), "OK");
}

}  // namespace
}  // namespace cartwheel::server::full_disk_in_cluster_test
