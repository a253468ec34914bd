#include "cluster/members/member_state_table.h"

#include <gmock/gmock.h>

#include "tests/cluster/members/three_members.h"

namespace cartwheel::cluster::member_state_table_test {
namespace {

using RosterTest = ThreeMembers;

TEST_F(RosterTest, ASilentVoterIsLinkedButDoesNotAnswer) {
  EXPECT_FALSE(roster_.ReachesMajority());
  Link(kSecond);
  EXPECT_FALSE(roster_.MissesMajority());
  roster_.SetSilent({kSecond});
  EXPECT_TRUE(roster_.ReachesMajority());
  EXPECT_TRUE(roster_.MissesMajority());
  EXPECT_THAT(roster_.WhyNoMajority(), testing::HasSubstr("host2:17000 and host3:17000"));
}

TEST_F(RosterTest, TheFirstLinkedVoterWithoutTroubleProposes) {
  Link(kThird);
  EXPECT_EQ(roster_.Proposer(), kSelf);
  roster_.SetReport({.trouble = "its disk is full"});
  EXPECT_EQ(roster_.Proposer(), kThird);
}

TEST_F(RosterTest, AClusterIsKnownToBeEmptyOnlyWhenEveryMemberHasSaidSo) {
  Link(kSecond, {.epoch = 1});
  EXPECT_FALSE(roster_.IsKnownEmpty());
  EXPECT_TRUE(roster_.IsKnownEmpty(kThird));
  Link(kThird, {.epoch = 1});
  EXPECT_TRUE(roster_.IsKnownEmpty());
}

TEST_F(RosterTest, NewsThatAThirdMemberPassesOnReplaceOnlyOlderNews) {
  Link(kSecond, {.epoch = 2, .arrived = {4}});
  Link(kThird);
  roster_.SetNews(kThird, {.epoch = 2, .arrived = {4, 7}, .of = kSecond});
  roster_.SetNews(kThird, {.epoch = 2, .arrived = {4}, .of = kSecond});
  roster_.SetNews(kThird, {.epoch = 1, .arrived = {1, 4, 7}, .of = kSecond});
  EXPECT_THAT(roster_.NewsOf(kSecond)->arrived, testing::ElementsAre(4, 7));
  EXPECT_TRUE(roster_.NewsOf(kThird)->arrived.empty());
}

}  // namespace
}  // namespace cartwheel::cluster::member_state_table_test
