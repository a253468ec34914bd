// Members that come back elsewhere, and nodes that say that they are where they are not.
#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/mutation.h"
#include "tests/cluster/forming_world.h"
#include "tests/planted.h"
#include "tests/sanitized.h"

namespace cartwheel::cluster::membership_places_test {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int64_t kSecond = 1'000'000;

std::vector<NodeAddress> Addresses(size_t first, size_t last) {
  std::vector<NodeAddress> addresses;
  for (size_t i = first; i < last; ++i) addresses.push_back(FormingWorld::AddressOf(i));
  return addresses;
}

// Of so many members that run and hold keys, and as many places where nobody is.
FormingWorld Formed(size_t members, uint64_t seed, bool know_their_addresses = false) {
  FormingWorld world(seed);
  for (size_t i = 0; i < 2 * members; ++i) {
    world.Add(Addresses(0, members), know_their_addresses);
  }
  for (size_t i = 0; i < members; ++i) world.Start(i);
  for (int i = 0; i < 100 && !world.IsOne(members); ++i) world.RunFor(100'000);
  EXPECT_TRUE(world.IsOne(members)) << "seed " << seed;
  for (size_t i = 0; i < members; ++i) world.SetHoldsKeys(i, true);
  world.RunFor(kSecond);
  return world;
}

// False: not within that time.
bool IsSoonOne(FormingWorld& world, size_t members, int64_t within_us) {
  for (int64_t passed_us = 0; passed_us < within_us; passed_us += 100'000) {
    if (world.IsOne(members)) return true;
    world.RunFor(100'000);
  }
  return false;
}

// Whether the record has each member that runs where it is.
bool IsRecorded(FormingWorld& world, size_t members) {
  for (size_t i = 0; i < members; ++i) {
    const TopologyMember* const member = FindMember(*world.node(0).topology(), world.IdOf(i));
    if (member == nullptr || member->address != world.WhereIs(i)) return false;
  }
  return true;
}

// What is wrong after some members, at least one, have come back elsewhere, a few times over.
std::string FaultOfMoves(uint64_t seed) {
  Random random(seed);
  const size_t members = 2 + random.Below(4);
  FormingWorld world = Formed(members, seed, random.Percent(50));
  const uint64_t cluster = world.node(0).topology()->cluster_id;
  world.lost_percent = random.Percent(30) ? 3 : 0;
  for (int round = 0; round < 3; ++round) {
    const size_t moved = random.Percent(40) ? members : 1 + random.Below(members);
    for (size_t i = 0; i < moved; ++i) world.Kill(i);
    for (size_t i = 0; i < moved; ++i) world.SwapAddresses(i, members + random.Below(members));
    // One that all can ask is enough.
    const std::vector<NodeAddress> known = {world.WhereIs(random.Below(members))};
    for (size_t i = 0; i < moved; ++i) world.SetSeeds(i, known);
    for (size_t i = 0; i < moved; ++i) world.Start(i);
    if (!IsSoonOne(world, members, 20 * kSecond)) return "they do not find each other again";
    world.RunFor(8 * kSecond);
    if (!world.IsOne(members)) return "they do not stay together";
    if (!IsRecorded(world, members)) return "the record does not follow";
  }
  if (world.node(0).topology()->cluster_id != cluster) return "it is another cluster";
  return world.violations().empty() ? "" : world.violations().front();
}

TEST(MembershipPlaces, MembersThatComeBackElsewhereFindEachOther) {
  for (uint64_t seed = 1; seed <= RunsOf(150); ++seed)
    ASSERT_EQ(FaultOfMoves(seed), "") << "seed " << seed;
}

TEST(MembershipPlaces, TheWorldFindsWhoLooksOnlyWhereTheRecordSays) {
  if (!kHasMutations) GTEST_SKIP() << kNoMutations;
  const Planted planted(Mutation::kDialsRecordOnly);
  size_t found = 0;
  for (uint64_t seed = 1; seed <= 10; ++seed) found += FaultOfMoves(seed).empty() ? 0 : 1;
  EXPECT_GT(found, 0U);
}

TEST(MembershipPlaces, AllMembersComeBackElsewhere) {
  FormingWorld world = Formed(3, 1);
  for (size_t i = 0; i < 3; ++i) world.Kill(i);
  for (size_t i = 0; i < 3; ++i) {
    world.SwapAddresses(i, 3 + i);
    world.SetSeeds(i, Addresses(3, 6));
  }
  for (size_t i = 0; i < 3; ++i) world.Start(i);
  EXPECT_TRUE(IsSoonOne(world, 3, 5 * kSecond));
  world.RunFor(5 * kSecond);
  EXPECT_TRUE(IsRecorded(world, 3));
}

TEST(MembershipPlaces, OneOfTwoGoesAndComesBack) {
  FormingWorld world = Formed(2, 1, true);
  for (int i = 0; i < 4; ++i) {
    world.Kill(1);
    world.SwapAddresses(1, 3);
    world.Start(1);
    EXPECT_TRUE(IsSoonOne(world, 2, 5 * kSecond)) << i;
  }
}

// Until then it says what it waits for.
TEST(MembershipPlaces, ANewAddressWaitsForAMajority) {
  FormingWorld world = Formed(3, 1, true);
  for (size_t i = 0; i < 3; ++i) world.Kill(i);
  world.SwapAddresses(0, 3);
  world.Start(0);
  world.RunFor(10 * kSecond);
  EXPECT_THAT(
      world.notices(0),
      Contains("the new address node-3:7000 of this node cannot be agreed on yet: 2 of the 3 "
               "members that decide do not answer: " +
               std::string(world.IdOf(1) < world.IdOf(2) ? "node-1:7000 and node-2:7000"
                                                         : "node-2:7000 and node-1:7000") +
               "; start them, or see CLUSTER RECOVER if their data are lost"));
}

// ---- a node is recorded only where it is

bool KeepsTheFirst(uint64_t seed) {
  FormingWorld world(seed);
  const size_t first = world.Add({FormingWorld::AddressOf(0)}, true);
  const size_t copied = world.Add({FormingWorld::AddressOf(0)});
  world.Start(first);
  world.RunFor(3 * kSecond);
  world.SetHoldsKeys(first, true);
  world.Announce(copied, FormingWorld::AddressOf(first));
  world.Start(copied);
  world.RunFor(5 * kSecond);
  const Topology* const topology = world.node(first).topology();
  return topology != nullptr && topology->members.size() == 1 &&
         world.node(copied).topology() == nullptr &&
         std::ranges::any_of(world.notices(copied), [](const std::string& line) {
           return line.contains("give it a cluster-announce-bus-ip of its own");
         });
}

TEST(MembershipPlaces, ANodeThatSaysThatItIsWhereAnotherIsIsRefused) {
  EXPECT_TRUE(KeepsTheFirst(1));
}

// Also where the other one is away for a moment.
TEST(MembershipPlaces, NobodyTakesThePlaceOfOneWhoseAddressItOnlyClaims) {
  FormingWorld world = Formed(3, 1, true);
  const size_t copied = world.Add(Addresses(0, 3));
  world.Kill(2);
  world.Announce(copied, FormingWorld::AddressOf(2));
  world.Start(copied);
  world.RunFor(5 * kSecond);
  EXPECT_EQ(world.node(copied).topology(), nullptr);
  world.Start(2);
  EXPECT_TRUE(IsSoonOne(world, 3, 5 * kSecond) || world.node(copied).topology() == nullptr);
  EXPECT_NE(FindMember(*world.node(0).topology(), world.IdOf(2)), nullptr);
  EXPECT_FALSE(FindMember(*world.node(0).topology(), world.IdOf(2))->gone);
}

// Whether a second node that nobody reaches leaves the first as it was, and gets in later.
bool GrowsOnceItCan(uint64_t seed) {
  FormingWorld world(seed);
  const size_t first = world.Add({FormingWorld::AddressOf(0)}, true);
  const size_t second = world.Add({FormingWorld::AddressOf(0)});
  world.Start(first);
  world.RunFor(3 * kSecond);
  world.Announce(second, NodeAddress{.host = "nowhere", .port = 1});
  world.Start(second);
  world.RunFor(5 * kSecond);
  if (world.node(first).topology()->members.size() != 1) return false;
  const auto& notices = world.notices(second);
  const bool is_told = std::ranges::any_of(notices, [](const std::string& line) {
    return line.contains("it cannot be reached at nowhere:1; cluster-announce-bus-ip");
  });
  world.Kill(second);
  world.Announce(second, std::nullopt);
  world.Start(second);
  return is_told && world.RunUntilOne(5 * kSecond);
}

TEST(MembershipPlaces, ANodeBecomesAMemberWhereItIsReached) {
  EXPECT_TRUE(GrowsOnceItCan(1));
}

TEST(MembershipPlaces, TheWorldFindsNodesThatAreRecordedUnreached) {
  if (!kHasMutations) GTEST_SKIP() << kNoMutations;
  const Planted planted(Mutation::kRecordsUnreached);
  EXPECT_FALSE(GrowsOnceItCan(1));
}

// The one that decides takes the other out, or in again.
bool OutlivesTheSecond(uint64_t seed) {
  FormingWorld world = Formed(2, seed);
  const NodeId decides = world.node(0).roster().Proposer();
  const size_t other = decides == world.IdOf(0) ? 1 : 0;
  world.Kill(other);
  world.SetHoldsKeys(other, false);
  world.Wipe(other);
  world.Start(other);
  return IsSoonOne(world, 2, 20 * kSecond);
}

TEST(MembershipPlaces, TheFirstOfTwoOutlivesTheSecond) {
  EXPECT_TRUE(OutlivesTheSecond(1));
}

TEST(MembershipPlaces, TheWorldFindsTwoThatNeedEachOther) {
  if (!kHasMutations) GTEST_SKIP() << kNoMutations;
  const Planted planted(Mutation::kTwoDecide);
  EXPECT_FALSE(OutlivesTheSecond(1));
}

// ---- said to a member

TEST(MembershipPlaces, AMemberInvitesANode) {
  FormingWorld world = Formed(3, 1);
  const size_t alone = world.Add({});
  world.Start(alone);
  world.RunFor(kSecond);
  world.node(1).addresses().Meet(FormingWorld::AddressOf(alone));
  EXPECT_TRUE(IsSoonOne(world, 4, 8 * kSecond));
}

}  // namespace
}  // namespace cartwheel::cluster::membership_places_test
