#include "cluster/ring/team_table.h"

#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/ring/topology.h"
#include "tests/cluster/numbered_members.h"

namespace cartwheel::cluster::team_table_test {
namespace {

TeamTable TableOf(size_t nodes) {
  const Topology topology = Of(nodes);
  std::vector<TeamId> owners;
  for (Partition partition = 0; partition < kPartitions; ++partition)
    owners.push_back(TeamIdOf(RowOf(topology.owners, partition)));
  return TeamTable(owners);
}

TEST(TeamTable, ThreeNodesAreOneTeamThatRanksThemById) {
  const TeamTable table = TableOf(3);
  ASSERT_EQ(table.all().size(), 1U);
  EXPECT_THAT(table.Of(7).ranked, testing::ElementsAre(NodeId{1}, NodeId{2}, NodeId{3}));
  EXPECT_TRUE(table.AreOfOne(0, kPartitions - 1));
  EXPECT_EQ(table.Find({NodeId{1}, NodeId{2}}), nullptr);
}

TEST(TeamTable, EachNodeCoordinatesAboutItsShare) {
  for (const size_t nodes : {4, 5, 7, 12, 30}) {
    std::map<NodeId, size_t> coordinated;
    const TeamTable table = TableOf(nodes);
    for (const Team& team : table.all()) {
      EXPECT_TRUE(std::ranges::is_permutation(team.ranked, team.owners));
      coordinated[team.ranked[0]] += team.partitions.count();
    }
    EXPECT_EQ(coordinated.size(), nodes);
    for (const auto& [node, partitions] : coordinated)
      EXPECT_LE(partitions * nodes, kPartitions * 13 / 10) << nodes << " nodes";
  }
}

}  // namespace
}  // namespace cartwheel::cluster::team_table_test
