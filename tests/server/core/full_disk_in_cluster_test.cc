// A node whose disk is full costs the clients of the others no more than one that is away, and its
// own hardly more: they read here, and write through it.
#include <string>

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

INSTANTIATE_TEST_SUITE_P(Nodes, FullDiskInCluster, testing::Values(3, 5));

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
