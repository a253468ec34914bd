#include "cluster/ring/region_filter.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/ring/enough_owners.h"
#include "cluster/ring/moves.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster::region_filter_test {
namespace {

// One node for each letter, which names its region. A capital letter waits for CLUSTER COMMIT.
Topology InRegions(std::string_view letters) {
  std::vector<TopologyMember> members;
  for (const char letter : letters) {
    const bool waits = letter < 'a';
    const auto number = static_cast<uint16_t>(members.size() + 1);
    members.push_back({.node = NodeId{number},
                       .address = {"host", number},
                       .weight = waits ? 0U : 1U,
                       .planned_weight = waits ? std::optional(1U) : std::nullopt,
                       .region = std::string(1, static_cast<char>(letter | ' '))});
  }
  return With({.cluster_id = 1, .n = 3, .members = {}, .owners = {}}, members);
}

Ring RingAt(const Topology& topology, uint64_t node) {
  return {
      RingMembers(topology), topology.owners, topology.moves,
      topology.epochs,       nullptr,         {NodeId{node}, topology.home, topology.former_home}};
}

std::string RegionsOf(const Topology& topology, const auto& nodes) {
  std::string regions;
  for (const NodeId node : nodes) regions += FindMember(topology, node)->region;
  std::ranges::sort(regions);
  return regions;
}

// The nodes from `first` to `last` have adopted everything, and all partitions have arrived there.
MemberStates Ready(uint64_t first, uint64_t last) {
  MemberState state{
      .linked = true, .epoch = UINT64_MAX, .drained = true, .arrived = {}, .trouble = {}};
  for (Partition partition = 0; partition < kPartitions; ++partition)
    state.arrived.push_back(partition);
  MemberStates states;
  for (uint64_t node = first; node <= last; ++node) states[NodeId{node}] = state;
  return states;
}

std::optional<Topology> StepOn(const Topology& topology, const MemberStates& states) {
  return NextMoves(topology, TargetOf(topology), states, {.at_once = kPartitions, .levels = {}});
}

TEST(Regions, EachKeepsNCopiesOrOneForEachOfItsNodes) {
  const Topology topology = InRegions("aaaaabbbcc");
  for (Partition partition = 0; partition < kPartitions; ++partition)
    ASSERT_EQ(RegionsOf(topology, RowOf(topology.owners, partition)), "aaabbbcc");
  EXPECT_EQ(DecodeTopology(EncodeTopology(topology)), topology);
}

TEST(Regions, ANodeHasOnlyItsOwnRegionInThePreferenceList) {
  const Topology topology = InRegions("aaabbbb");
  const Ring ring = RingAt(topology, 4);
  EXPECT_EQ(RegionsOf(topology, ring.PreferenceList(7)), "bbbb");
  EXPECT_EQ(RegionsOf(topology, ring.OwnersOf(7)), "bbb");
  EXPECT_EQ(RegionsOf(topology, ring.FarHoldersOf(7)), "aaa");
  EXPECT_EQ(ring.copies(), 3);
  EXPECT_FALSE(ring.is_home());
  const TeamId& home = ring.home_region().teams.Of(7).owners;
  EXPECT_EQ(RegionsOf(topology, std::span(home.data(), home.size())), "aaa");
}

TEST(Regions, ANewOneSeesAMoveFromTheHomeWhichSeesNone) {
  const Topology waiting = InRegions("aaaBBB");
  EXPECT_EQ(MissingOwners(waiting), 0);
  EXPECT_EQ(RegionsOf(waiting, RingAt(waiting, 4).OwnersOf(0)), "aaa");
  const auto moving = StepOn(Planned(waiting, Placing::kByMoves), Ready(1, 6));
  ASSERT_TRUE(moving);
  EXPECT_EQ(RegionsOf(*moving, RingAt(*moving, 4).HoldersOf(0)), "aaabbb");
  EXPECT_TRUE(RingAt(*moving, 4).IsPreparedFor(NodeId{4}, 0));
  EXPECT_FALSE(RingAt(*moving, 1).IsMoving(0));
  EXPECT_TRUE(RingAt(*moving, 1).Keeps(NodeId{4}, 0));
}

TEST(Regions, OneWhoseOwnersStayIsNotWaitedFor) {
  Topology topology = Planned(InRegions("bbbaaaA"), Placing::kByMoves);
  while (const auto next = StepOn(topology, Ready(4, 7))) topology = *next;
  EXPECT_TRUE(IsSettled(topology));
  EXPECT_TRUE(IsOwner(topology, NodeId{7}));
}

TEST(Regions, TheHomeHasMostVotersOfTwoAndNoneHasOfThree) {
  Topology two = InRegions("aaabbb");
  EXPECT_EQ(RegionsOf(two, VotersOf(two, {})), "aaabb");
  two.home = "b";
  EXPECT_EQ(RegionsOf(two, VotersOf(two, {})), "aabbb");
  const Topology three = InRegions("aaaaabbbccc");
  EXPECT_EQ(RegionsOf(three, VotersOf(three, {NodeId{1}, NodeId{2}, NodeId{3}})), "aabbc");
}

TEST(Regions, TheHomeMovesWhenAMajorityHasItsDecisions) {
  Topology topology = InRegions("aaabbb");
  topology.former_home = std::exchange(topology.home, "b");
  EXPECT_FALSE(RingAt(topology, 1).is_home() || RingAt(topology, 4).is_home());
  EXPECT_FALSE(StepOn(topology, Ready(1, 4)));
  const auto moved = StepOn(topology, Ready(4, 5));
  ASSERT_TRUE(moved);
  EXPECT_TRUE(RingAt(*moved, 4).is_home());
}

TEST(Regions, AHomeWhoseMembersAreAllGoneIsReplaced) {
  const Topology topology = Without(InRegions("abb"), NodeId{1}, Placing::kByMoves);
  EXPECT_EQ(topology.home, "b");
  EXPECT_EQ(topology.former_home, "");
}

TEST(Regions, AClusterWithoutThemKeepsTheFormatOfEarlierReleases) {
  Topology topology = InRegions("aaa");
  EXPECT_EQ(EncodeTopology(topology)[0], 7);
  topology.home = kDefaultRegion;
  for (TopologyMember& member : topology.members) member.region = kDefaultRegion;
  EXPECT_EQ(EncodeTopology(topology)[0], 3);
}

}  // namespace
}  // namespace cartwheel::cluster::region_filter_test
