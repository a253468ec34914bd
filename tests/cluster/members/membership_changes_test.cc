// What an operator changes of the members, on any of them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/members/membership.h"
#include "cluster/ring/enough_owners.h"
#include "tests/cluster/forming_world.h"

namespace cartwheel::cluster::membership_changes_test {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr int64_t kSecond = 1'000'000;

class MembershipChanges : public ::testing::Test {
 protected:
  void Form(size_t nodes, AutoCommit auto_commit = AutoCommit::kYes) {
    std::vector<NodeAddress> seeds;
    for (size_t i = 0; i < nodes; ++i) seeds.push_back(FormingWorld::AddressOf(i));
    for (size_t i = 0; i < nodes; ++i) world_.Add(seeds);
    world_.auto_commit = auto_commit;
    for (size_t i = 0; i < nodes; ++i) world_.Start(i);
    ASSERT_TRUE(world_.RunUntilOne(5 * kSecond));
  }
  std::string Forget(size_t at, size_t node) {
    const std::string why_not =
        world_.node(at).Request(ForgetMember{world_.IdOf(node)}, world_.now_us());
    world_.RunFor(kSecond);
    return why_not;
  }
  std::string Commit(size_t at) {
    const std::string why_not = world_.node(at).Request(CommitPlan{}, world_.now_us());
    world_.RunFor(kSecond);
    return why_not;
  }
  // The members that run, and who knows of their keys.
  void AllHoldKeys() {
    for (size_t i = 0; i < world_.size(); ++i) {
      if (world_.runs(i)) world_.SetHoldsKeys(i, true);
    }
    world_.RunFor(kSecond);
  }
  // Who comes to them owns nothing at first.
  void FormPlanned(size_t nodes) {
    Form(nodes, AutoCommit::kNo);
    EXPECT_EQ(Commit(0), nodes > world_.n ? "" : "nothing is planned");
  }
  size_t Join() {
    const size_t late = world_.Add({FormingWorld::AddressOf(1)});
    world_.Start(late);
    EXPECT_TRUE(world_.RunUntilOne(5 * kSecond));
    return late;
  }
  NodeId IdOf(size_t node) const { return world_.IdOf(node); }
  const Topology& TopologyAt(size_t node) { return *world_.node(node).topology(); }
  bool HasSaid(std::string_view text) {
    for (size_t i = 0; i < world_.size(); ++i) {
      for (const std::string& notice : world_.notices(i)) {
        if (notice.contains(text)) return true;
      }
    }
    return false;
  }
  // 0: it is in no cluster.
  size_t MembersAt(size_t node) {
    const Topology* const topology = world_.node(node).topology();
    return topology == nullptr ? 0 : topology->members.size();
  }
  size_t PartitionsOf(size_t node) {
    return static_cast<size_t>(std::ranges::count(world_.node(0).topology()->owners.nodes,  //
                                                  world_.IdOf(node)));
  }
  void TearDown() override { EXPECT_THAT(world_.violations(), IsEmpty()); }

  FormingWorld world_{1};
};

// ---- FORGET

TEST_F(MembershipChanges, ADeadNodeIsTakenOutByAnyOther) {
  Form(4);
  world_.Kill(3);
  world_.RunFor(kSecond);
  EXPECT_EQ(Forget(2, 3), "");
  EXPECT_TRUE(world_.IsOne(3));
}

TEST_F(MembershipChanges, SoIsTheOneThatUsedToPropose) {
  Form(3);
  const NodeId proposer = world_.node(0).roster().Proposer();
  size_t dead = 0;
  while (world_.IdOf(dead) != proposer) ++dead;
  world_.Kill(dead);
  world_.RunFor(kSecond);
  EXPECT_EQ(Forget((dead + 1) % 3, dead), "");
  EXPECT_TRUE(world_.IsOne(2));
}

TEST_F(MembershipChanges, WhoWasTakenOutStaysOutWhenItComesBack) {
  Form(3);
  world_.Kill(2);
  world_.RunFor(kSecond);
  ASSERT_EQ(Forget(0, 2), "");
  for (int start = 0; start < 2; ++start) {
    world_.Start(2);
    world_.RunFor(5 * kSecond);
    EXPECT_EQ(MembersAt(2), 0U);
    EXPECT_TRUE(world_.node(2).agreed().is_taken_out());
    EXPECT_EQ(MembersAt(0), 2U);
    world_.Kill(2);
  }
  EXPECT_THAT(world_.notices(2), Contains(HasSubstr("was taken out of the cluster")));
}

TEST_F(MembershipChanges, ItComesBackWhenItIsToldTo) {
  Form(3);
  world_.Kill(2);
  world_.RunFor(kSecond);
  ASSERT_EQ(Forget(0, 2), "");
  world_.Start(2);
  world_.RunFor(3 * kSecond);
  ASSERT_EQ(MembersAt(2), 0U);
  EXPECT_EQ(world_.node(2).joiner().WhyNotJoin(), "");
  world_.node(2).addresses().Meet(FormingWorld::AddressOf(1));
  EXPECT_TRUE(world_.RunUntilOne(5 * kSecond));
}

TEST_F(MembershipChanges, WhoWasOnlyCutOffLearnsOfItToo) {
  Form(3);
  world_.Cut(0, 2);
  world_.Cut(1, 2);
  world_.RunFor(kSecond);
  ASSERT_EQ(Forget(1, 2), "");
  EXPECT_EQ(MembersAt(2), 3U) << "it has not heard of it";
  world_.MendAll();
  world_.RunFor(5 * kSecond);
  EXPECT_EQ(MembersAt(2), 0U);
  EXPECT_EQ(MembersAt(1), 2U);
}

TEST_F(MembershipChanges, TakenOutWithKeysItKeepsThem) {
  Form(3);
  world_.Cut(0, 2);
  world_.Cut(1, 2);
  world_.RunFor(kSecond);
  world_.SetHoldsKeys(2, true);
  ASSERT_EQ(Forget(1, 2), "");
  world_.MendAll();
  world_.RunFor(5 * kSecond);
  EXPECT_EQ(MembersAt(2), 0U);
  EXPECT_THAT(world_.notices(2), Contains(HasSubstr("keeps the keys that it holds")));
  EXPECT_EQ(world_.node(2).joiner().WhyNotJoin(), "it holds keys; a node joins empty");
}

TEST_F(MembershipChanges, WhoCannotBeTakenOut) {
  Form(3);
  EXPECT_EQ(Forget(0, 0), "a node does not take itself out");
  EXPECT_EQ(Forget(0, 2), "it is alive; stop it first");
  EXPECT_EQ(world_.node(0).Request(ForgetMember{NodeId{12345}}, world_.now_us()),
            "it is no member");
  world_.Kill(2);
  world_.RunFor(kSecond);
  world_.Kill(1);
  world_.RunFor(kSecond);
  EXPECT_THAT(Forget(0, 2), HasSubstr("2 of the 3 members that decide do not answer: node-"));
  EXPECT_EQ(MembersAt(0), 3U);
}

// ---- joining with a plan

TEST_F(MembershipChanges, WithoutAutoCommitWhoJoinsOwnsNothingUntilTheCommit) {
  Form(3, AutoCommit::kNo);
  const size_t late = Join();
  EXPECT_EQ(PartitionsOf(late), 0U);
  EXPECT_EQ(Commit(2), "");
  EXPECT_TRUE(world_.IsOne(4));
  EXPECT_EQ(PartitionsOf(late), 3 * kPartitions / 4);
  EXPECT_EQ(Commit(1), "nothing is planned");
}

TEST_F(MembershipChanges, NobodyWaitsForACommitWhileCopiesAreMissing) {
  Form(1, AutoCommit::kNo);
  world_.SetHoldsKeys(0, true);
  for (size_t copies = 2; copies <= 3; ++copies) {
    const size_t late = world_.Add({FormingWorld::AddressOf(0)});
    world_.Start(late);
    ASSERT_TRUE(world_.RunUntilSettled(copies, 20 * kSecond)) << copies;
    EXPECT_EQ(PartitionsOf(late), kPartitions);
  }
  const size_t one_more = world_.Add({FormingWorld::AddressOf(0)});
  world_.Start(one_more);
  ASSERT_TRUE(world_.RunUntilOne(5 * kSecond));
  EXPECT_EQ(PartitionsOf(one_more), 0U);
}

TEST_F(MembershipChanges, WhoWaitedTakesThePlaceOfAnOwnerThatIsTakenOut) {
  FormPlanned(3);
  AllHoldKeys();
  const size_t late = Join();
  ASSERT_EQ(PartitionsOf(late), 0U);
  world_.Kill(2);
  world_.RunFor(kSecond);
  EXPECT_EQ(Forget(0, 2), "");
  ASSERT_TRUE(world_.RunUntilSettled(3, 20 * kSecond));
  EXPECT_EQ(PartitionsOf(late), kPartitions);
}

TEST_F(MembershipChanges, PartitionsMoveToWhoIsPlannedWhenThereAreKeys) {
  Form(3, AutoCommit::kNo);
  world_.SetHoldsKeys(1, true);
  const size_t late = world_.Add({FormingWorld::AddressOf(2)});
  world_.Start(late);
  ASSERT_TRUE(world_.RunUntilOne(5 * kSecond));
  EXPECT_EQ(PartitionsOf(late), 0U);
  const OwnerTable before = TopologyAt(0).owners;
  world_.RunFor(kSecond);
  EXPECT_EQ(world_.node(0).Request(CommitPlan{}, world_.now_us()), "");
  world_.RunFor(100'000);
  EXPECT_EQ(TopologyAt(0).owners, before) << "nothing moves at once";
  ASSERT_TRUE(world_.RunUntilSettled(4, 20 * kSecond));
  EXPECT_EQ(PartitionsOf(late), 3 * kPartitions / 4);
  world_.RunFor(kSecond);
  EXPECT_TRUE(HasSaid("moves partitions: "));
  EXPECT_TRUE(HasSaid("all partitions are where they are to be"));
}

TEST_F(MembershipChanges, OnlyWhileAllWhoTakePartCanBeReached) {
  FormPlanned(4);
  AllHoldKeys();
  Join();
  world_.Kill(2);
  world_.RunFor(kSecond);
  EXPECT_EQ(Commit(0), "the member at node-2:7000 cannot be reached");
}

// ---- LEAVE

TEST_F(MembershipChanges, WhoLeavesHandsOnWhatItHoldsAndIsTakenOut) {
  Form(4);
  AllHoldKeys();
  EXPECT_EQ(world_.node(1).Request(LeaveCluster{IdOf(1)}, world_.now_us()), "") << "itself";
  world_.RunFor(kSecond);
  EXPECT_EQ(world_.node(0).Request(LeaveCluster{IdOf(1)}, world_.now_us()), "")
      << "it does already";
  world_.RunFor(kSecond);
  EXPECT_EQ(FindMember(TopologyAt(0), IdOf(1))->planned_weight, 0U);
  EXPECT_EQ(PartitionsOf(1), 3 * kPartitions / 4);
  ASSERT_EQ(Commit(2), "");
  world_.RunFor(20 * kSecond);
  EXPECT_EQ(MembersAt(0), 3U);
  EXPECT_EQ(MembersAt(1), 0U);
  EXPECT_TRUE(IsSettled(TopologyAt(0)));
}

TEST_F(MembershipChanges, WhoProposesLeavesToo) {
  Form(4);
  AllHoldKeys();
  size_t proposer = 0;
  while (IdOf(proposer) != world_.node(0).roster().Proposer()) ++proposer;
  const size_t other = proposer == 0 ? 1 : 0;
  EXPECT_EQ(world_.node(other).Request(LeaveCluster{IdOf(proposer)}, world_.now_us()), "");
  world_.RunFor(kSecond);
  ASSERT_EQ(Commit(proposer), "");
  world_.RunFor(20 * kSecond);
  EXPECT_EQ(MembersAt(other), 3U);
  EXPECT_EQ(MembersAt(proposer), 0U);
}

TEST_F(MembershipChanges, TwoOfThreeLeave) {
  Form(3);
  AllHoldKeys();
  for (const size_t node : {1U, 2U}) {
    EXPECT_EQ(world_.node(0).Request(LeaveCluster{IdOf(node)}, world_.now_us()), "");
    world_.RunFor(kSecond);
  }
  EXPECT_EQ(world_.node(0).Request(LeaveCluster{IdOf(0)}, world_.now_us()),
            "nobody else would own anything");
  ASSERT_EQ(Commit(0), "");
  world_.RunFor(30 * kSecond);
  EXPECT_EQ(MembersAt(0), 1U);
  EXPECT_EQ(TopologyAt(0).owners.copies, 1U);
}

TEST_F(MembershipChanges, WhoIsDeadDoesNotLeave) {
  Form(3);
  world_.Kill(2);
  world_.RunFor(kSecond);
  EXPECT_EQ(world_.node(0).Request(LeaveCluster{IdOf(2)}, world_.now_us()),
            "it cannot be reached; CLUSTER FORGET takes out who is dead");
}

TEST_F(MembershipChanges, AnotherWeightIsPlannedAndMovesPartitions) {
  Form(4);
  AllHoldKeys();
  EXPECT_THAT(world_.node(0).Request(ReweightMember{IdOf(1), 0}, world_.now_us()),
              HasSubstr("between 1 and"));
  EXPECT_EQ(world_.node(0).Request(ReweightMember{IdOf(1), 3}, world_.now_us()), "");
  world_.RunFor(kSecond);
  EXPECT_EQ(world_.node(0).Request(ReweightMember{IdOf(1), 1}, world_.now_us()), "");
  world_.RunFor(kSecond);
  EXPECT_FALSE(HasPlan(TopologyAt(0))) << "as it is";
  EXPECT_EQ(world_.node(0).Request(ReweightMember{IdOf(1), 3}, world_.now_us()), "");
  world_.RunFor(kSecond);
  ASSERT_EQ(Commit(2), "");
  ASSERT_TRUE(world_.RunUntilSettled(4, 20 * kSecond));
  EXPECT_EQ(PartitionsOf(1), kPartitions);
}

// ---- who is dead, while there are keys

TEST_F(MembershipChanges, WhatADeadOwnerHeldComesToOthers) {
  Form(4);
  AllHoldKeys();
  world_.Kill(3);
  world_.RunFor(kSecond);
  ASSERT_EQ(Forget(1, 3), "");
  ASSERT_TRUE(world_.RunUntilSettled(3, 20 * kSecond));
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(PartitionsOf(i), kPartitions);
}

TEST_F(MembershipChanges, WhoAloneHoldsSomethingIsNotTakenOut) {
  Form(5);
  AllHoldKeys();
  for (size_t i = 0; i < 5; ++i) world_.HoldUp(i, true);
  for (const size_t dead : {4U, 3U}) {
    world_.Kill(dead);
    world_.RunFor(kSecond);
    EXPECT_EQ(Forget(0, dead), "");
  }
  EXPECT_EQ(Forget(0, 3), "") << "it goes already";
  world_.Kill(2);
  world_.RunFor(kSecond);
  EXPECT_THAT(Forget(0, 2), HasSubstr("partitions have no other owner"));
  EXPECT_EQ(MembersAt(0), 5U);
}

TEST_F(MembershipChanges, WhoWasTakenOutDeadComesBackToNothing) {
  Form(4);
  AllHoldKeys();
  world_.Kill(3);
  world_.RunFor(kSecond);
  ASSERT_EQ(Forget(1, 3), "");
  world_.Start(3);
  world_.RunFor(20 * kSecond);
  EXPECT_EQ(MembersAt(0), 3U);
  EXPECT_EQ(MembersAt(3), 0U);
}

// ---- REPLACE

TEST_F(MembershipChanges, WhoComesInTheirPlaceTakesAll) {
  FormPlanned(4);
  AllHoldKeys();
  const size_t late = Join();
  EXPECT_THAT(world_.node(0).Request(ReplaceMember{IdOf(2), IdOf(1)}, world_.now_us()),
              HasSubstr("has a share already"));
  EXPECT_EQ(world_.node(0).Request(ReplaceMember{IdOf(2), IdOf(late)}, world_.now_us()), "");
  world_.RunFor(kSecond);
  ASSERT_EQ(Commit(0), "");
  world_.RunFor(20 * kSecond);
  EXPECT_EQ(MembersAt(2), 0U);
  EXPECT_EQ(PartitionsOf(late), 3 * kPartitions / 4);
}

TEST_F(MembershipChanges, AlsoOfWhoIsDead) {
  FormPlanned(4);
  AllHoldKeys();
  const size_t late = Join();
  world_.Kill(2);
  world_.RunFor(kSecond);
  EXPECT_EQ(world_.node(0).Request(ReplaceMember{IdOf(2), IdOf(late)}, world_.now_us()), "");
  world_.RunFor(kSecond);
  EXPECT_TRUE(FindMember(TopologyAt(0), IdOf(2))->gone);
  EXPECT_THAT(TopologyAt(0).moves, IsEmpty()) << "it is only planned";
  ASSERT_EQ(Commit(0), "");
  ASSERT_TRUE(world_.RunUntilSettled(4, 20 * kSecond));
  EXPECT_EQ(PartitionsOf(late), 3 * kPartitions / 4);
}

// ---- CANCEL, and what goes wrong

TEST_F(MembershipChanges, APlanIsCancelled) {
  FormPlanned(4);
  EXPECT_EQ(world_.node(0).Request(CancelPlan{}, world_.now_us()), "there is nothing to cancel");
  AllHoldKeys();
  Join();
  EXPECT_EQ(world_.node(0).Request(LeaveCluster{IdOf(1)}, world_.now_us()), "");
  world_.RunFor(kSecond);
  EXPECT_EQ(world_.node(0).Request(CancelPlan{}, world_.now_us()), "");
  world_.RunFor(kSecond);
  EXPECT_FALSE(FindMember(TopologyAt(0), IdOf(1))->planned_weight);
  EXPECT_TRUE(HasPlan(TopologyAt(0))) << "who owns nothing keeps its plan";
}

TEST_F(MembershipChanges, PartitionsThatAreFetchedTogetherSwitchInOneStep) {
  world_.moves_at_once = kPartitions;
  world_.arrives_within_us = 600'000;
  FormPlanned(4);
  AllHoldKeys();
  Join();
  ASSERT_EQ(world_.node(0).Request(CommitPlan{}, world_.now_us()), "");
  const auto at_step = [this](MoveStep step) {
    return std::ranges::count(TopologyAt(0).moves, step, &Move::step);
  };
  for (int i = 0; i < 200 && at_step(MoveStep::kSwitch) == 0; ++i) world_.RunFor(kSecond / 100);
  EXPECT_GT(at_step(MoveStep::kSwitch), kPartitions / 2);
  EXPECT_EQ(at_step(MoveStep::kPrepare), 0);
}

TEST_F(MembershipChanges, ASlowFetchHoldsOtherPartitionsBackForASecondOnly) {
  world_.arrives_within_us = 4 * kSecond;
  FormPlanned(4);
  AllHoldKeys();
  const size_t late = Join();
  ASSERT_EQ(Commit(0), "");
  world_.RunFor(kSecond);
  EXPECT_GT(PartitionsOf(late), 0U);
}

TEST_F(MembershipChanges, MovesAreCancelledAndACommitGoesOnWithThem) {
  world_.moves_at_once = 50;
  FormPlanned(4);
  AllHoldKeys();
  const size_t late = Join();
  ASSERT_EQ(Commit(0), "");
  EXPECT_EQ(world_.node(3).Request(CancelPlan{}, world_.now_us()), "");
  world_.RunFor(5 * kSecond);
  EXPECT_EQ(TopologyAt(0).halt, "cancelled by an operator");
  EXPECT_THAT(TopologyAt(0).moves, IsEmpty());
  EXPECT_LT(PartitionsOf(late), 3 * kPartitions / 4);
  EXPECT_EQ(Commit(1), "");
  ASSERT_TRUE(world_.RunUntilSettled(5, 60 * kSecond));
  EXPECT_EQ(TopologyAt(0).halt, "");
}

TEST_F(MembershipChanges, NoCopyIsMissingBecauseMovesWereCancelled) {
  world_.moves_at_once = 50;
  FormPlanned(4);
  AllHoldKeys();
  const size_t late = Join();
  ASSERT_EQ(Commit(0), "");
  EXPECT_EQ(world_.node(3).Request(CancelPlan{}, world_.now_us()), "");
  world_.RunFor(5 * kSecond);
  const size_t held = PartitionsOf(late);
  const size_t lost = PartitionsOf(2);
  world_.Kill(2);
  world_.SetHoldsKeys(2, false);
  world_.Wipe(2);
  world_.Start(2);
  world_.RunFor(60 * kSecond);
  EXPECT_EQ(TopologyAt(0).halt, kCancelled);
  EXPECT_THAT(PartitionsBelowN(TopologyAt(0)), Not(Contains(true)));
  EXPECT_GE(PartitionsOf(2) + PartitionsOf(late), lost + held);
}

TEST_F(MembershipChanges, TroubleOfWhoIsToTakeThemEndsTheMoves) {
  world_.moves_at_once = 50;
  FormPlanned(4);
  const size_t late = Join();
  AllHoldKeys();
  ASSERT_EQ(Commit(0), "");
  world_.SetTrouble(late, "its disk is full");
  world_.RunFor(2 * kSecond);
  EXPECT_EQ(TopologyAt(0).halt, "the member at node-4:7000: its disk is full");
  EXPECT_THAT(TopologyAt(0).moves, IsEmpty());
  EXPECT_EQ(Commit(0), "the member at node-4:7000: its disk is full");
  world_.RunFor(20 * kSecond);
  EXPECT_NE(TopologyAt(0).halt, "") << "it was tried, and is full";
  world_.SetTrouble(late, "");
  EXPECT_TRUE(world_.RunUntilSettled(5, 60 * kSecond)) << "later it goes on by itself";
}

TEST_F(MembershipChanges, SoDoesWhatNeverArrives) {
  FormPlanned(4);
  AllHoldKeys();
  const size_t late = Join();
  world_.HoldUp(late, true);
  ASSERT_EQ(Commit(0), "");
  world_.RunFor(2 * kSecond);
  EXPECT_EQ(TopologyAt(0).halt, "");
  world_.RunFor(10 * kSecond);
  EXPECT_EQ(TopologyAt(0).halt, "what is on its way to the member at node-4:7000 does not arrive");
}

// Each step is synced by every member several times, and their clients wait for that.
TEST_F(MembershipChanges, StepsOfFewPartitionsWaitForOthers) {
  world_.arrives_within_us = 30 * kSecond;
  world_.move_stuck_us = 60 * kSecond;
  FormPlanned(4);
  AllHoldKeys();
  Join();
  ASSERT_EQ(Commit(0), "");
  const uint64_t before = std::ranges::max(TopologyAt(0).epochs);
  const int64_t began_us = world_.now_us();
  ASSERT_TRUE(world_.RunUntilSettled(5, 600 * kSecond));
  const auto seconds = static_cast<uint64_t>((world_.now_us() - began_us) / kSecond);
  ASSERT_GT(seconds, 30);
  EXPECT_LT(std::ranges::max(TopologyAt(0).epochs) - before, 3 * seconds)
      << "one step begins the switches of a second, and one or two end them";
}

TEST_F(MembershipChanges, AClusterAtRestIsIdle) {
  Form(3);
  AllHoldKeys();
  ASSERT_TRUE(IsSettled(TopologyAt(0)));
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_GT(world_.node(i).NextDeadline(), world_.now_us()) << i;
  }
}

TEST_F(MembershipChanges, APlanIsTakenBackByForget) {
  Form(3, AutoCommit::kNo);
  const size_t late = world_.Add({FormingWorld::AddressOf(2)});
  world_.Start(late);
  ASSERT_TRUE(world_.RunUntilOne(5 * kSecond));
  for (size_t i = 0; i < 3; ++i) world_.SetHoldsKeys(i, true);
  world_.RunFor(kSecond);
  EXPECT_EQ(Forget(1, late), "") << "it is alive, and owns nothing";
  world_.RunFor(5 * kSecond);
  EXPECT_EQ(MembersAt(0), 3U);
  EXPECT_EQ(MembersAt(late), 0U);
}

TEST_F(MembershipChanges, TheOnlyOwnerIsNotTakenOut) {
  world_.n = 1;
  Form(3, AutoCommit::kNo);
  world_.Kill(0);
  world_.RunFor(kSecond);
  EXPECT_THAT(Forget(1, 0), HasSubstr("it alone owns what there is"));
}

// Several at once: each comes true in the end, or is refused, and nobody sees two of an epoch.
TEST_F(MembershipChanges, SeveralAtOnceComeAfterEachOther) {
  Form(6);
  for (const size_t dead : {4U, 5U}) world_.Kill(dead);
  world_.RunFor(kSecond);
  EXPECT_EQ(world_.node(1).Request(ForgetMember{world_.IdOf(4)}, world_.now_us()), "");
  EXPECT_EQ(world_.node(2).Request(ForgetMember{world_.IdOf(5)}, world_.now_us()), "");
  EXPECT_EQ(world_.node(1).Request(ReweightMember{world_.IdOf(0), 2}, world_.now_us()), "");
  EXPECT_EQ(world_.node(1).Request(ForgetMember{world_.IdOf(4)}, world_.now_us()),
            "it is no member");
  world_.RunFor(3 * kSecond);
  EXPECT_TRUE(world_.IsOne(4));
  EXPECT_EQ(FindMember(*world_.node(3).topology(), world_.IdOf(0))->planned_weight, 2U);
}

}  // namespace
}  // namespace cartwheel::cluster::membership_changes_test
