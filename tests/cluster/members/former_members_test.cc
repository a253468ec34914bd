#include "cluster/members/former_members.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::cluster::former_members_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

NodeAddress At(uint16_t port) {
  return {.host = "host", .port = port};
}

Topology Of(std::vector<TopologyMember> members) {
  return {.cluster_id = 1, .n = 3, .members = std::move(members), .owners = {}};
}

// Of three members the second is gone, and the third is none any more.
FormerMembers TwoOfThree() {
  const TopologyMember first{.node = NodeId{1}, .address = At(1)};
  FormerMembers former;
  former.Note(
      Of({first, {.node = NodeId{2}, .address = At(2)}, {.node = NodeId{3}, .address = At(3)}}),
      Of({first, {.node = NodeId{2}, .address = At(2), .weight = 0, .gone = true}}));
  return former;
}

TEST(FormerMembers, AreAskedUntilTheyKnowOrAnotherNodeIsThere) {
  FormerMembers former = TwoOfThree();
  EXPECT_FALSE(former.Answered(At(2), NodeId{2}, false));
  EXPECT_THAT(former.by_address(), ElementsAre(Pair(At(2), NodeId{2}), Pair(At(3), NodeId{3})));
  EXPECT_TRUE(former.Answered(At(2), NodeId{2}, true));
  EXPECT_TRUE(former.Answered(At(3), NodeId{9}, false));
  EXPECT_THAT(former.by_address(), IsEmpty());
}

TEST(FormerMembers, AreNotAskedAtTheAddressOfAMember) {
  FormerMembers former = TwoOfThree();
  former.DropTaken(Of({{.node = NodeId{2}, .address = At(2), .weight = 0, .gone = true},
                       {.node = NodeId{9}, .address = At(3)}}));
  EXPECT_THAT(former.by_address(), ElementsAre(Pair(At(2), NodeId{2})));
}

TEST(FormerMembers, DecodeUnlessAByteIsDamagedOrMissing) {
  const std::string bytes = TwoOfThree().Encode();
  ASSERT_TRUE(FormerMembers::Decode(bytes));
  EXPECT_EQ(FormerMembers::Decode(bytes)->by_address(), TwoOfThree().by_address());
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    damaged[i] ^= 1;
    EXPECT_FALSE(FormerMembers::Decode(damaged)) << i;
    EXPECT_FALSE(FormerMembers::Decode(bytes.substr(0, i))) << i;
  }
}

}  // namespace
}  // namespace cartwheel::cluster::former_members_test
