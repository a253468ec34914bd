#include "cluster/ring/region_filter.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace cartwheel::cluster {

RegionFilter::RegionFilter(std::span<const Member> members, std::string_view home) {
  std::set<std::string_view> names;
  for (const Member& member : members) names.insert(member.region);
  names_.assign(names.begin(), names.end());
  const auto number_of = [this](std::string_view name) {
    return static_cast<size_t>(std::ranges::find(names_, name) - names_.begin());
  };
  for (const Member& member : members)
    entries_.push_back({member.node, number_of(member.region), member.gone});
  if (names.contains(home)) home_ = number_of(home);
}

const RegionFilter::Entry* RegionFilter::Find(NodeId node) const {
  const auto found = std::ranges::lower_bound(entries_, node, {}, &Entry::node);
  return found == entries_.end() || found->node != node ? nullptr : &*found;
}

size_t RegionFilter::RegionOf(NodeId node) const {
  const Entry* const entry = Find(node);
  return entry == nullptr ? home_ : entry->region;
}

std::vector<NodeId> RegionFilter::In(size_t region, std::span<const NodeId> owners) const {
  if (size() == 1) return {owners.begin(), owners.end()};
  std::vector<NodeId> found;
  for (const NodeId owner : owners) {
    if (RegionOf(owner) == region) found.push_back(owner);
  }
  return found;
}

std::vector<NodeId> RegionFilter::UsedBy(size_t region, std::span<const NodeId> owners) const {
  if (size() == 1 || owners.empty()) return In(region, owners);
  const auto rank = [&](NodeId owner) {
    const Entry* const entry = Find(owner);
    const size_t its = RegionOf(owner);
    return std::tuple(entry == nullptr || entry->gone, its != region, its != home_, its);
  };
  return In(RegionOf(*std::ranges::min_element(owners, {}, rank)), owners);
}

std::vector<std::vector<Member>> MembersByRegion(std::span<const Member> members) {
  std::map<std::string_view, std::vector<Member>> by_name;
  for (const Member& member : members) by_name[member.region].push_back(member);
  std::vector<std::vector<Member>> regions;
  regions.reserve(by_name.size());
  for (auto& [name, of_region] : by_name) regions.push_back(std::move(of_region));
  return regions;
}

}  // namespace cartwheel::cluster
