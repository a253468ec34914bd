#include "cluster/members/home_rules.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "cluster/base/region_name.h"

namespace cartwheel::cluster {
namespace {

// Whether the region has a member other than `without` whose weight is above 0, both now and after
// the plan is carried out.
bool KeepsOwnerIn(const Topology& topology, std::string_view region, NodeId without = kNoNode) {
  return std::ranges::any_of(topology.members, [&](const TopologyMember& member) {
    return member.region == region && member.node != without && member.weight > 0 &&
           member.weight_to_be() > 0;
  });
}

std::set<std::string_view> RegionNamesOf(const Topology& topology) {
  std::set<std::string_view> names;
  for (const TopologyMember& member : topology.members) names.insert(member.region);
  return names;
}

bool HasAllPartitionsIn(const Topology& topology, std::string_view region) {
  const auto is_there = [&](NodeId owner) { return FindMember(topology, owner)->region == region; };
  return std::ranges::all_of(
      std::views::iota(Partition{0}, Partition{kPartitions}), [&](Partition partition) {
        return std::ranges::any_of(RowOf(topology.owners, partition), is_there);
      });
}

}  // namespace

std::string WhyNotRegions(const Topology& topology, std::span<const std::string_view> newcomers) {
  std::set<std::string_view> names = RegionNamesOf(topology);
  names.insert(newcomers.begin(), newcomers.end());
  if (names.size() <= kMaxRegions) return {};
  return "the cluster has " + std::to_string(kMaxRegions) + " other regions, which is the most";
}

std::string WhyNotLeaveHome(const Topology& topology, const TopologyMember& member) {
  if (member.region != topology.home || member.weight == 0 || RegionNamesOf(topology).size() == 1 ||
      KeepsOwnerIn(topology, topology.home, member.node))
    return {};
  return "it is the last owner in the home region; CLUSTER HOME moves the home first";
}

std::string WhyNotMoveHome(const Topology& topology, std::string_view region, bool is_forced,
                           const std::function<bool(NodeId)>& answers) {
  const std::string name(region);
  if (!KeepsOwnerIn(topology, region))
    return "no member of the region " + name + " has a share that it keeps";
  if (!HasAllPartitionsIn(topology, region))
    return "the region " + name + " does not have all partitions yet";
  if (is_forced || region == topology.home) return {};
  const std::string or_force =
      "; with FORCE the home moves without the decisions that have not arrived";
  if (!topology.former_home.empty()) return "the home is moving already" + or_force;
  for (const TopologyMember& member : topology.members) {
    if (member.region == topology.home && !member.gone && IsOwner(topology, member.node) &&
        !answers(member.node))
      return "the member at " + Text(member.address) + " does not answer" + or_force;
  }
  return topology.moves.empty() ? "" : "partitions are moving; try again after CLUSTER WAIT";
}

Topology WithHome(Topology topology, std::string_view region, bool is_forced) {
  if (region != topology.home)
    topology.former_home = std::exchange(topology.home, std::string(region));
  if (is_forced) topology.former_home.clear();
  return topology;
}

}  // namespace cartwheel::cluster
