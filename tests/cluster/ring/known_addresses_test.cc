#include "cluster/ring/known_addresses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::cluster::known_addresses_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr NodeId kOne{1};
constexpr NodeId kOther{2};

NodeAddress At(uint16_t port) {
  return {.host = "host", .port = port};
}

TEST(KnownAddresses, TheLastOneNotedComesFirst) {
  KnownAddresses places;
  EXPECT_THAT(places.Of(kOne), IsEmpty());
  EXPECT_TRUE(places.Note(kOne, At(1)));
  EXPECT_TRUE(places.Note(kOne, At(2)));
  EXPECT_TRUE(places.Note(kOne, At(3)));
  EXPECT_FALSE(places.Note(kOne, At(2))) << "it is known";
  EXPECT_THAT(places.Of(kOne), ElementsAre(At(2), At(3), At(1)));
  EXPECT_THAT(places.Of(kOther), IsEmpty());
}

TEST(KnownAddresses, TheOldestGivesWay) {
  KnownAddresses places;
  for (uint16_t port = 1; port <= KnownAddresses::kMost + 1; ++port) places.Note(kOne, At(port));
  EXPECT_THAT(places.Of(kOne), SizeIs(KnownAddresses::kMost));
  EXPECT_EQ(places.Of(kOne).back(), At(2));
}

TEST(KnownAddresses, OnlyThoseOfMembersAreKept) {
  KnownAddresses places;
  places.Note(kOne, At(1));
  places.Note(kOther, At(2));
  places.KeepMembers({.cluster_id = 1, .n = 1, .members = {{.node = kOther}}, .owners = {}});
  EXPECT_THAT(places.Of(kOne), IsEmpty());
  EXPECT_THAT(places.Of(kOther), SizeIs(1));
}

}  // namespace
}  // namespace cartwheel::cluster::known_addresses_test
