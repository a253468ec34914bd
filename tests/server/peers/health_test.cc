// What a node says of its health is what its clients get.
#include <bit>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::health_test {
namespace {

constexpr size_t kNodes = 5;

std::vector<std::string> OneKeyOfEachPartition() {
  std::vector<std::string> keys(cluster::kPartitions);
  for (size_t i = 0, found = 0; found < keys.size(); ++i) {
    std::string key = fmt::format("lock:{}", i);
    std::string& place = keys[cluster::PartitionOfKey(key)];
    found += place.empty() ? 1 : 0;
    place = std::move(key);
  }
  return keys;
}

// The parameter has a bit for each node that is down.
class NodesDown : public testing::TestWithParam<unsigned> {};

TEST_P(NodesDown, TheUndecidablePartitionsAreThoseWhoseLocksAreRefused) {
  ClusterTester nodes(kNodes);
  const auto is_down = [](size_t node) { return (GetParam() >> node & 1) != 0; };
  for (size_t node = 0; node < kNodes; ++node) {
    if (is_down(node)) nodes.CutOff(node);
  }
  nodes.Advance(3'000'000);
  size_t gateway = 0;
  while (is_down(gateway)) ++gateway;
  const cluster::ServiceHealth health =
      nodes.at(gateway).server().parts().member.HealthAt(nodes.at(gateway).now());
  size_t refused = 0;
  for (const std::string& key : OneKeyOfEachPartition())
    refused += nodes.Run(gateway, "SET " + key + " anna NX") == "OK" ? 0 : 1;
  EXPECT_EQ(health.undecidable, refused);
  EXPECT_EQ(refused > 0, std::popcount(GetParam()) == 2 && health.least_copies == 1);
  EXPECT_GT(health.without_spare, 0U);
  EXPECT_THAT(nodes.Run(gateway, "CLUSTER INFO"), testing::HasSubstr("cluster_state:ok"));
}

INSTANTIATE_TEST_SUITE_P(OneOrTwoOfFive, NodesDown,
                         testing::Values(1, 2, 4, 8, 16, 3, 5, 9, 17, 6, 10, 18, 12, 20, 24));

}  // namespace
}  // namespace cartwheel::server::health_test
