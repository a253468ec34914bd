#include "cluster/ring/enough_owners.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <vector>

#include "cluster/ring/region_filter.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

std::map<std::string_view, size_t> MissingOwnersByRegion(const Topology& topology) {
  if (IsPlanted(Mutation::kLeavesCopiesMissing)) return {};
  std::map<std::string_view, size_t> missing = {{topology.home, topology.n}};
  for (const TopologyMember& member : topology.members) {
    if (member.weight == 0 || member.gone) continue;
    size_t& of_region = missing.try_emplace(member.region, topology.n).first->second;
    if (of_region > 0) --of_region;
  }
  return missing;
}

}  // namespace

size_t MissingOwners(const Topology& topology) {
  size_t missing = 0;
  for (const auto& [region, count] : MissingOwnersByRegion(topology)) missing += count;
  return missing;
}

Topology WithEnoughOwners(const Topology& before, const std::set<NodeId>& away, Placing placing) {
  auto by_region = MissingOwnersByRegion(before);
  std::vector<TopologyMember> owners;
  for (const TopologyMember& member : before.members) {
    size_t& missing = by_region[member.region];
    if (missing == 0) continue;
    const bool waits = member.weight == 0 && member.weight_to_be() > 0;
    if (!waits || away.contains(member.node)) continue;
    owners.push_back(member);
    owners.back().weight = member.weight_to_be();
    owners.back().planned_weight.reset();
    --missing;
  }
  return owners.empty() ? before : With(before, owners, placing);
}

std::vector<bool> PartitionsBelowN(const Topology& topology) {
  std::vector<bool> below(kPartitions);
  for (const std::vector<Member>& region : MembersByRegion(OwningMembers(topology))) {
    const size_t most = std::min<size_t>(topology.n, region.size());
    for (Partition partition = 0; partition < kPartitions; ++partition) {
      size_t listed = 0;
      size_t alive = 0;
      for (const NodeId owner : RowOf(topology.owners, partition)) {
        const TopologyMember* const member = FindMember(topology, owner);
        if (member != nullptr && member->region != region.front().region) continue;
        ++listed;
        if (member != nullptr && !member->gone) ++alive;
      }
      if (listed > 0 && alive < most) below[partition] = true;
    }
  }
  return below;
}

}  // namespace cartwheel::cluster
