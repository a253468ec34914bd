#include "cluster/members/replica_completeness.h"

#include <set>

#include <gtest/gtest.h>

#include "cluster/members/partition_health.h"

namespace cartwheel::cluster::replica_completeness_test {
namespace {

constexpr int64_t kSecond = 1'000'000;

class CopiesKnownTest : public ::testing::Test {
 protected:
  static std::vector<Member> Members(size_t count) {
    std::vector<Member> members;
    for (size_t i = 1; i <= count; ++i) {
      members.push_back({.node = NodeId{i}, .zone = "", .weight = 1});
    }
    return members;
  }
  ServiceHealth Count(size_t nodes, const std::set<uint64_t>& down, const Levels& levels = {}) {
    const std::vector<Member> members = Members(nodes);
    const Ring ring(members, RotatedTable(members, 3));
    const auto answers = [&](NodeId node) { return !down.contains(static_cast<uint64_t>(node)); };
    const auto reaches_majority = [&](Partition partition) {
      const auto owners = ring.OwnersOf(partition);
      return 2 * std::ranges::count_if(owners, answers) > std::ssize(owners);
    };
    return HealthOf({ring, copies_, answers, reaches_majority}, levels);
  }

  ReplicaCompleteness copies_{NodeId{1}};
};

TEST_F(CopiesKnownTest, CountsOwnersThatAnswer) {
  EXPECT_EQ(Count(3, {}), ServiceHealth{.least_copies = 3});
  EXPECT_EQ(Count(3, {2}), (ServiceHealth{.least_copies = 2, .without_spare = kPartitions}));
  EXPECT_EQ(Count(1, {}), ServiceHealth{.least_copies = 1});
}

TEST_F(CopiesKnownTest, WithoutRAndWNodesNothingIsServed) {
  EXPECT_EQ(Count(3, {2, 3}), (ServiceHealth{.least_copies = 1,
                                             .unreadable = kPartitions,
                                             .unwritable = kPartitions,
                                             .undecidable = kPartitions}));
  EXPECT_TRUE(Count(3, {2, 3}, {.r = 1, .w = 1}).can_serve());
}

// Of five nodes each is an owner of three fifths.
TEST_F(CopiesKnownTest, NorWhereAllOwnersAreAway) {
  const ServiceHealth count = Count(5, {3, 4, 5});
  EXPECT_EQ(count.least_copies, 0U);
  EXPECT_NEAR(static_cast<double>(count.without_owner), kPartitions / 5, 1);
  EXPECT_FALSE(count.can_serve());
}

TEST_F(CopiesKnownTest, AReplicaThatIsNotCompleteIsNoCopy) {
  copies_.On(NodeId{2}, RebuildingReplicas{.partitions = {7}});
  EXPECT_EQ(Count(3, {}).least_copies, 2U);
  EXPECT_TRUE(copies_.SetOwn({7}, 0));
  EXPECT_EQ(Count(3, {}).least_copies, 1U);
  EXPECT_EQ(Count(3, {3}),
            (ServiceHealth{.least_copies = 0, .without_owner = 1, .without_spare = kPartitions}));
  copies_.PeerUp(NodeId{2});
  copies_.SetOwn({}, kSecond);
  EXPECT_EQ(Count(3, {}).least_copies, 3U);
}

TEST_F(CopiesKnownTest, TellsWhatHasChanged) {
  EXPECT_TRUE(copies_.IsDue(0));
  EXPECT_EQ(copies_.SetOwn({}, 0), std::nullopt);
  EXPECT_FALSE(copies_.IsDue(kSecond - 1));
  EXPECT_EQ(copies_.ForNewLink(), std::nullopt);
  EXPECT_EQ(copies_.SetOwn({1, 2}, kSecond), RebuildingReplicas({.partitions = {1, 2}}));
  EXPECT_EQ(copies_.SetOwn({1, 2}, 2 * kSecond), std::nullopt);
  EXPECT_EQ(copies_.ForNewLink(), RebuildingReplicas({.partitions = {1, 2}}));
  EXPECT_EQ(copies_.SetOwn({}, 3 * kSecond), RebuildingReplicas());
}

}  // namespace
}  // namespace cartwheel::cluster::replica_completeness_test
