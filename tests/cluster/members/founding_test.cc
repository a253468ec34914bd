// When a cluster is created and begins to serve: the rules, and how they come out among nodes.
#include "cluster/members/founding.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/members/membership.h"
#include "tests/cluster/forming_world.h"

namespace cartwheel::cluster::founding_test {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int64_t kSecond = 1'000'000;

TEST(Founding, ANodeThatExpectsNobodyCreatesAClusterAtOnce) {
  const Founding founding({});
  EXPECT_TRUE(founding.MayCreate({}, 0));
}

TEST(Founding, OthersCreateNoneHoweverLongTheFirstIsAway) {
  Founding founding({});
  founding.Started(0);
  const Founding::Listed listed{.nodes = 3, .in_none = 2, .tried = true, .is_first = false};
  EXPECT_FALSE(founding.MayCreate(listed, 3600 * kSecond));
  founding.BeginAlone();
  EXPECT_TRUE(founding.MayCreate(listed, 3600 * kSecond)) << "unless an operator says so";
}

TEST(Founding, AnotherHasToBeInNoneOrAllStayAwayForLong) {
  Founding founding({});
  founding.Started(0);
  Founding::Listed listed{.nodes = 3, .in_none = 3, .tried = true, .is_first = true};
  EXPECT_TRUE(founding.MayCreate(listed, 0)) << "all are there";
  listed.in_none = 2;
  EXPECT_FALSE(founding.MayCreate(listed, 1 * kSecond)) << "the third may be in a cluster";
  EXPECT_TRUE(founding.MayCreate(listed, 2 * kSecond));
  listed.in_none = 1;
  EXPECT_FALSE(founding.MayCreate(listed, 59 * kSecond)) << "the others may be a cluster";
  EXPECT_TRUE(founding.MayCreate(listed, 60 * kSecond));
}

TEST(Founding, AClusterServesWithEnoughOwnersOrWhenNobodyCame) {
  Founding founding({});
  founding.Started(0);
  EXPECT_FALSE(founding.waits()) << "a cluster that another node created";
  founding.Created(2);
  founding.SetOwners(1);
  EXPECT_TRUE(founding.waits());
  founding.SetOwners(2);
  EXPECT_FALSE(founding.waits());
  founding.Created(2);
  EXPECT_FALSE(founding.GivesUp(59 * kSecond));
  EXPECT_TRUE(founding.GivesUp(60 * kSecond));
  EXPECT_FALSE(founding.waits());
  EXPECT_FALSE(founding.GivesUp(61 * kSecond)) << "told once";
}

// ---- nodes with the same list

class Birth : public ::testing::Test {
 protected:
  Birth() {
    std::vector<NodeAddress> seeds;
    for (size_t i = 0; i < 3; ++i) seeds.push_back(FormingWorld::AddressOf(i));
    for (size_t i = 0; i < 3; ++i) world_.Add(seeds);
  }
  bool IsOpen(size_t node) { return world_.node(node).is_open(); }
  void TearDown() override { EXPECT_THAT(world_.violations(), IsEmpty()); }

  FormingWorld world_{1};
};

TEST_F(Birth, NothingIsServedBeforeThereAreOwnersForW) {
  for (size_t i = 0; i < 3; ++i) world_.Start(i);
  for (int i = 0; i < 4000 && !IsOpen(0); ++i) {
    world_.RunFor(1'000);
    const Topology* const topology = world_.node(0).topology();
    if (IsOpen(0)) {
      EXPECT_GE(topology->owners.copies, 2U);
    }
  }
  EXPECT_TRUE(IsOpen(0));
  ASSERT_TRUE(world_.RunUntilOne(5 * kSecond));
  EXPECT_EQ(world_.node(0).topology()->owners.copies, 3U);
}

// It may have lost its disk, and the others hold what there is.
TEST_F(Birth, AWipedNodeThatIsTheFirstToStartWaitsForTheOthers) {
  for (size_t i = 0; i < 3; ++i) world_.Start(i);
  ASSERT_TRUE(world_.RunUntilOne(5 * kSecond));
  for (size_t i = 0; i < 3; ++i) world_.SetHoldsKeys(i, true);
  for (size_t i = 0; i < 3; ++i) world_.Kill(i);
  world_.SetHoldsKeys(0, false);
  world_.Wipe(0);
  world_.Start(0);
  world_.RunFor(50 * kSecond);
  EXPECT_EQ(world_.node(0).topology(), nullptr);
  EXPECT_THAT(world_.notices(0), Contains(HasSubstr("Nobody answers at node-1:7000, node-2:7000")));
  world_.Start(1);
  world_.Start(2);
  EXPECT_TRUE(world_.RunUntilSettled(3, 30 * kSecond));
  EXPECT_EQ(world_.Clusters().size(), 1U);
}

TEST_F(Birth, ANodeAloneServesInTheEndAndSaysHowFewCopiesThereAre) {
  world_.Start(0);
  world_.RunFor(59 * kSecond);
  EXPECT_FALSE(IsOpen(0));
  world_.RunFor(3 * kSecond);
  EXPECT_TRUE(IsOpen(0));
  EXPECT_THAT(world_.notices(0),
              Contains(HasSubstr("1 member of the 3 that are to hold each key")));
  world_.SetHoldsKeys(0, true);
  world_.Start(1);
  world_.Start(2);
  EXPECT_TRUE(world_.RunUntilSettled(3, 30 * kSecond)) << "copies are made unasked";
  EXPECT_EQ(world_.node(1).topology()->owners.copies, 3U);
}

TEST_F(Birth, AnOperatorNeedNotWait) {
  world_.Start(2);
  world_.RunFor(5 * kSecond);
  EXPECT_EQ(world_.node(2).Request(CommitPlan{}, world_.now_us()), "");
  world_.RunFor(2 * kSecond);
  EXPECT_TRUE(IsOpen(2));
}

TEST_F(Birth, OfTwoClustersWithKeysBothSayHowTheyBecomeOne) {
  for (size_t i = 0; i < 3; ++i) world_.Start(i);
  ASSERT_TRUE(world_.RunUntilOne(5 * kSecond));
  for (size_t i = 0; i < 3; ++i) world_.SetHoldsKeys(i, true);
  for (size_t i = 0; i < 3; ++i) world_.Kill(i);
  world_.SetHoldsKeys(0, false);
  world_.Wipe(0);
  world_.Start(0);
  EXPECT_EQ(world_.node(0).Request(CommitPlan{}, world_.now_us()), "");
  world_.RunFor(2 * kSecond);
  world_.SetHoldsKeys(0, true);
  world_.Start(1);
  world_.Start(2);
  world_.RunFor(10 * kSecond);
  ASSERT_EQ(world_.Clusters().size(), 2U);
  for (const size_t node : {0U, 1U}) {
    EXPECT_TRUE(world_.node(node).joiner().FindOtherCluster()) << node;
    EXPECT_THAT(world_.notices(node), Contains(HasSubstr("there are two clusters"))) << node;
  }
  EXPECT_THAT(world_.node(0).joiner().WhyNotMeet(FormingWorld::AddressOf(1)),
              HasSubstr("FLUSHALL here"));
  world_.SetHoldsKeys(0, false);
  EXPECT_TRUE(world_.RunUntilSettled(3, 30 * kSecond)) << "as it said";
  EXPECT_FALSE(world_.node(0).joiner().FindOtherCluster());
  EXPECT_FALSE(world_.node(1).joiner().FindOtherCluster());
}

}  // namespace
}  // namespace cartwheel::cluster::founding_test
