#include "cluster/members/peer_table.h"

#include <vector>

#include <gtest/gtest.h>

namespace cartwheel::cluster::peer_table_test {
namespace {

TEST(PeerTable, FindsExactlyItsPeersAndKeepsTheValuesOfThoseThatStay) {
  PeerTable<uint64_t> table;
  std::vector<NodeId> peers;
  for (uint64_t count = 1; count <= 20; ++count) {
    peers.insert(peers.begin(), NodeId{2 * count});
    table.SetPeers(peers);
    *table.Find(NodeId{2 * count}) = 2 * count;
    for (uint64_t id = 1; id <= 2 * count + 1; ++id) {
      const uint64_t* const value = table.Find(NodeId{id});
      ASSERT_EQ(value == nullptr ? 0 : *value, id % 2 == 0 ? id : 0) << count;
    }
  }
  table.SetPeers(std::vector{NodeId{4}});
  EXPECT_EQ(table.size(), 1U);
  EXPECT_EQ(*table.Find(NodeId{4}), 4U);
}

}  // namespace
}  // namespace cartwheel::cluster::peer_table_test
