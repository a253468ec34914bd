// Clusters that lose most of their voters, or only seem to.
#include "cluster/members/recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/base/node_name.h"
#include "tests/cluster/forming_world.h"

namespace cartwheel::cluster::recovery_test {
namespace {

using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

constexpr int64_t kSecond = 1'000'000;
using Nodes = std::vector<size_t>;

class LostMajority : public ::testing::Test {
 protected:
  // Members that hold keys. The first `listed` of them are in the list of each.
  void Form(size_t nodes, size_t listed = SIZE_MAX) {
    std::vector<NodeAddress> seeds;
    for (size_t i = 0; i < std::min(nodes, listed); ++i)
      seeds.push_back(FormingWorld::AddressOf(i));
    for (size_t i = 0; i < nodes; ++i) world_.Start(world_.Add(seeds));
    ASSERT_TRUE(world_.RunUntilSettled(nodes, 10 * kSecond));
    for (size_t i = 0; i < nodes; ++i) world_.SetHoldsKeys(i, true);
    world_.RunFor(kSecond);
  }
  void FormCache(size_t nodes, size_t listed = SIZE_MAX) {
    world_.is_cache = true;
    Form(nodes, listed);
  }
  void Kill(const Nodes& nodes) {
    for (const size_t node : nodes) world_.Kill(node);
  }
  void StartEmpty(const Nodes& nodes) {
    Kill(nodes);
    for (const size_t node : nodes) {
      world_.Wipe(node);
      world_.SetHoldsKeys(node, false);
      world_.Start(node);
    }
  }
  void Cut(const Nodes& here, const Nodes& there) {
    for (const size_t a : here) {
      for (const size_t b : there) world_.Cut(a, b);
    }
  }
  std::string Recover(size_t at) {
    const std::string why_not = world_.node(at).Recover(world_.now_us());
    world_.RunFor(kSecond);
    return why_not;
  }
  // The nodes that are members, as they see it themselves.
  Nodes Members() {
    Nodes members;
    for (size_t i = 0; i < world_.size(); ++i) {
      if (world_.runs(i) && world_.node(i).agreed().is_formed()) members.push_back(i);
    }
    return members;
  }
  bool HasRecovered(size_t at) { return IsRecovery(1, world_.node(at).agreed().epoch()); }
  void TearDown() override { EXPECT_THAT(world_.violations(), IsEmpty()); }

  FormingWorld world_{1};
};

// ---- a cache

struct Restart {
  size_t members;
  Nodes restarted;
};
class CacheRestart : public LostMajority, public ::testing::WithParamInterface<Restart> {};

TEST_P(CacheRestart, ComesBackByItselfAndTheSurvivorsKeepTheirKeys) {
  const auto& [members, restarted] = GetParam();
  FormCache(members);
  const std::set<uint64_t> cluster = world_.Clusters();
  StartEmpty(restarted);
  ASSERT_TRUE(world_.RunUntilSettled(members, 30 * kSecond));
  EXPECT_EQ(world_.Clusters(), cluster);
  EXPECT_THAT(OwningMembers(*world_.node(0).topology()), SizeIs(members));
  for (size_t i = 0; i < members; ++i) {
    EXPECT_EQ(world_.holds_keys(i), std::ranges::count(restarted, i) == 0) << i;
  }
}

INSTANTIATE_TEST_SUITE_P(Most, CacheRestart,
                         ::testing::Values(Restart{2, {0}}, Restart{3, {0, 1}}, Restart{3, {1, 2}},
                                           Restart{4, {0, 2}}, Restart{5, {0, 2, 4}},
                                           Restart{5, {1, 2, 3, 4}},
                                           Restart{7, {0, 1, 2, 3, 4, 5}}),
                         [](const auto& info) {
                           std::string name = "Of" + std::to_string(info.param.members) + "Nodes";
                           for (const size_t node : info.param.restarted)
                             name += "_" + std::to_string(node);
                           return name;
                         });

TEST_F(LostMajority, ACacheComesBackAgainAndAgainOverABadNetwork) {
  FormCache(3);
  world_.lost_percent = 5;
  for (size_t survivor = 0; survivor < 3; ++survivor) {
    StartEmpty({(survivor + 1) % 3, (survivor + 2) % 3});
    world_.RunFor(static_cast<int64_t>(survivor + 2) * kSecond);
    StartEmpty({(survivor + 1) % 3, (survivor + 2) % 3});
    ASSERT_TRUE(world_.RunUntilSettled(3, 90 * kSecond)) << survivor;
  }
}

TEST_F(LostMajority, ACacheKeepsAMemberWithoutASuccessor) {
  FormCache(3);
  Cut({2}, {0, 1});
  StartEmpty({1});
  world_.RunFor(10 * kSecond);
  ASSERT_TRUE(HasRecovered(0));
  EXPECT_THAT(Members(), ElementsAre(0, 1, 2));
  world_.MendAll();
  EXPECT_TRUE(world_.RunUntilSettled(3, 30 * kSecond));
  EXPECT_TRUE(world_.holds_keys(2));
}

TEST_F(LostMajority, ACacheThatIsOnlyCutDoesNotRecover) {
  FormCache(5);
  Cut({0}, {1, 2, 3, 4});
  Cut({1, 2}, {3, 4});
  world_.RunFor(30 * kSecond);
  for (size_t i = 0; i < 5; ++i) EXPECT_FALSE(HasRecovered(i)) << i;
  world_.MendAll();
  EXPECT_TRUE(world_.RunUntilSettled(5, 10 * kSecond));
}

TEST_F(LostMajority, NorDoesItsSmallerSideWhenANodeThereRestarts) {
  FormCache(5);
  Cut({0, 1}, {2, 3, 4});
  StartEmpty({1});
  world_.RunFor(30 * kSecond);
  EXPECT_FALSE(HasRecovered(0));
  world_.MendAll();
  EXPECT_TRUE(world_.RunUntilSettled(5, 30 * kSecond));
}

TEST_F(LostMajority, TwoSidesThatShareASuccessorStayOneCluster) {
  FormCache(5);
  Cut({0, 1}, {2, 3});
  StartEmpty({4});
  world_.RunFor(15 * kSecond);
  for (size_t i = 0; i < 5; ++i) EXPECT_TRUE(HasRecovered(i)) << i;
  world_.MendAll();
  EXPECT_TRUE(world_.RunUntilSettled(5, 30 * kSecond));
}

// Names can come to lead to new machines while the old ones still run.
TEST_F(LostMajority, MembersThatOnlySeemedSucceededAreTakenOutAfterTheCut) {
  FormCache(3);
  for (const size_t old : {1, 2}) {
    const size_t fresh = world_.Add({FormingWorld::AddressOf(0)});
    world_.SwapAddresses(old, fresh);
    world_.Start(fresh);
  }
  Cut({1, 2}, {0, 3, 4});
  world_.RunFor(15 * kSecond);
  ASSERT_TRUE(HasRecovered(0));
  world_.MendAll();
  world_.RunFor(10 * kSecond);
  EXPECT_THAT(Members(), ElementsAre(0, 3, 4));
  EXPECT_THAT(world_.notices(1), Contains(HasSubstr("it says that it is at node-1:7000")));
  EXPECT_TRUE(world_.holds_keys(0));
  EXPECT_FALSE(world_.holds_keys(1) || world_.holds_keys(2));
}

// Two survivors recover, each with a successor that the other one never hears of.
TEST_F(LostMajority, NodesOfACacheThatOnlyTheLosingRecoveryKnowsJoinAgain) {
  FormCache(4);
  Cut({0, 1}, {2, 3});
  StartEmpty({1, 3});
  world_.RunFor(4 * kSecond);
  ASSERT_EQ(Recover(0), "");
  ASSERT_EQ(Recover(2), "");
  world_.RunFor(10 * kSecond);
  ASSERT_THAT(Members(), SizeIs(4));
  world_.MendAll();
  EXPECT_TRUE(world_.RunUntilSettled(4, 30 * kSecond));
}

TEST_F(LostMajority, ANodeOfACacheThatIsForgottenStaysOut) {
  FormCache(3);
  Cut({2}, {0, 1});
  world_.RunFor(kSecond);
  ASSERT_EQ(world_.node(0).Request(ForgetMember{world_.IdOf(2)}, world_.now_us()), "");
  world_.RunFor(5 * kSecond);
  world_.MendAll();
  world_.RunFor(10 * kSecond);
  EXPECT_THAT(Members(), ElementsAre(0, 1));
}

TEST_F(LostMajority, ASurvivorJoinsTheClusterThatWasCreatedWhileItWasCutOff) {
  FormCache(3);
  Cut({2}, {0, 1});
  StartEmpty({0, 1});
  world_.RunFor(10 * kSecond);
  ASSERT_THAT(world_.Clusters(), SizeIs(2));
  world_.MendAll();
  EXPECT_TRUE(world_.RunUntilSettled(3, 30 * kSecond));
  EXPECT_FALSE(world_.holds_keys(2));
}

TEST_F(LostMajority, SoDoSurvivorsThatAreInNoList) {
  FormCache(5, 3);
  StartEmpty({0, 1, 2});
  EXPECT_TRUE(world_.RunUntilSettled(5, 30 * kSecond));
}

TEST_F(LostMajority, ANodeWithADiskNeverDropsItsKeys) {
  Form(3);
  Cut({2}, {0, 1});
  StartEmpty({0, 1});
  world_.RunFor(10 * kSecond);
  world_.MendAll();
  world_.RunFor(20 * kSecond);
  EXPECT_TRUE(world_.holds_keys(2));
  EXPECT_THAT(world_.notices(2), Contains(HasSubstr("there are two clusters")));
}

// ---- CLUSTER RECOVER

TEST_F(LostMajority, LostDisksWaitForAnOperatorAndTheLogsSaySo) {
  Form(3);
  StartEmpty({1, 2});
  world_.RunFor(20 * kSecond);
  EXPECT_THAT(Members(), ElementsAre(0));
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_THAT(world_.notices(i), Contains(HasSubstr("CLUSTER RECOVER"))) << i;
  }
  EXPECT_EQ(Recover(0), "");
  EXPECT_TRUE(world_.RunUntilSettled(3, 20 * kSecond));
  EXPECT_THAT(OwningMembers(*world_.node(0).topology()), SizeIs(3));
}

TEST_F(LostMajority, TheLossesAreToldAndNothingIsDone) {
  Form(5);
  const Topology before = *world_.node(0).topology();
  size_t emptied = 0;
  size_t at_risk = 0;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    const auto left = std::ranges::count_if(RowOf(before.owners, partition), [&](NodeId owner) {
      return owner == world_.IdOf(0) || owner == world_.IdOf(1);
    });
    emptied += left == 0 ? 1 : 0;
    at_risk += left == 1 ? 1 : 0;
  }
  const std::string succeeded = Text(world_.IdOf(2));
  Kill({3, 4});
  StartEmpty({2});
  world_.RunFor(4 * kSecond);
  const auto losses = world_.node(0).recovery().Losses(world_.now_us());
  ASSERT_TRUE(losses) << losses.error();
  EXPECT_THAT(*losses, SizeIs(5));
  EXPECT_THAT(*losses, Contains(HasSubstr(succeeded + " at node-2:7000: a new node there takes")));
  EXPECT_THAT(*losses, Contains(HasSubstr("node-3:7000: it does not answer")));
  EXPECT_THAT(*losses, Contains(HasSubstr("all keys in " + std::to_string(emptied) + " of")));
  EXPECT_THAT(*losses, Contains(HasSubstr("have, in " + std::to_string(at_risk) + " of")));
  world_.RunFor(kSecond);
  EXPECT_EQ(*world_.node(0).topology(), before);
}

TEST_F(LostMajority, ASurvivorGoesOnAloneAndGrowsAgain) {
  Form(3);
  Kill({0, 1});
  world_.RunFor(4 * kSecond);
  ASSERT_EQ(Recover(2), "");
  ASSERT_TRUE(world_.RunUntilSettled(1, 20 * kSecond));
  StartEmpty({0, 1});
  EXPECT_TRUE(world_.RunUntilSettled(3, 20 * kSecond));
}

TEST_F(LostMajority, ARecoveryIsRefusedWhileItIsNotNeededOrNotSure) {
  Form(3);
  Kill({2});
  world_.RunFor(4 * kSecond);
  EXPECT_THAT(Recover(0), HasSubstr("CLUSTER FORGET"));
  Kill({1, 0});
  world_.Start(0);
  world_.RunFor(kSecond / 2);
  EXPECT_THAT(Recover(0), HasSubstr("only just begun"));
  EXPECT_FALSE(HasRecovered(0));
}

TEST_F(LostMajority, MembersThatWereCutOffAreTakenOutWithTheirKeys) {
  Form(3);
  Cut({0}, {1, 2});
  world_.RunFor(4 * kSecond);
  ASSERT_EQ(Recover(0), "");
  world_.MendAll();
  world_.RunFor(15 * kSecond);
  EXPECT_THAT(Members(), ElementsAre(0));
  for (const size_t node : {1, 2}) {
    EXPECT_TRUE(world_.holds_keys(node));
    EXPECT_THAT(world_.notices(node), Contains(HasSubstr("has recovered without this node")));
  }
}

// They miss nobody, their new member knows only them, and the survivor has no list.
TEST_F(LostMajority, AlsoIfTheyHaveGoneOnWithoutTheSurvivor) {
  Form(3);
  Cut({0}, {1, 2, 3});
  world_.RunFor(4 * kSecond);
  ASSERT_EQ(Recover(0), "");
  ASSERT_EQ(world_.node(1).Request(ForgetMember{world_.IdOf(0)}, world_.now_us()), "");
  world_.Start(world_.Add({FormingWorld::AddressOf(1)}));
  world_.RunFor(20 * kSecond);
  ASSERT_THAT(world_.node(3).topology()->members, SizeIs(3));
  Kill({0});
  world_.SetSeeds(0, {});
  world_.Start(0);
  world_.MendAll();
  world_.RunFor(10 * kSecond);
  EXPECT_THAT(Members(), ElementsAre(0));
  EXPECT_THAT(world_.node(0).agreed().former().by_address(), IsEmpty());
}

TEST_F(LostMajority, OfTwoSidesThatBothRecoverOneIsLeft) {
  Form(4);
  Cut({0, 1}, {2, 3});
  world_.RunFor(4 * kSecond);
  ASSERT_EQ(Recover(0), "");
  ASSERT_EQ(Recover(2), "");
  world_.RunFor(10 * kSecond);
  const Nodes later =
      world_.node(0).agreed().epoch() > world_.node(2).agreed().epoch() ? Nodes{0, 1} : Nodes{2, 3};
  world_.MendAll();
  world_.RunFor(10 * kSecond);
  EXPECT_EQ(Members(), later);
}

TEST_F(LostMajority, NoPartitionKeepsItsEpoch) {
  Form(5);
  const uint64_t before = world_.node(0).agreed().epoch();
  Kill({2, 3, 4});
  world_.RunFor(4 * kSecond);
  ASSERT_EQ(Recover(0), "");
  EXPECT_THAT(world_.node(1).topology()->epochs, Each(::testing::Gt(before + UINT32_MAX)));
  EXPECT_THAT(world_.notices(1), Not(Contains(HasSubstr("without this node"))));
}

}  // namespace
}  // namespace cartwheel::cluster::recovery_test
