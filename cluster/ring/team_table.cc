#include "cluster/ring/team_table.h"

#include <algorithm>
#include <map>
#include <utility>

namespace cartwheel::cluster {

TeamId TeamIdOf(std::span<const NodeId> owners) {
  TeamId id(owners.begin(), owners.end());
  std::ranges::sort(id);
  return id;
}

TeamTable::TeamTable(std::span<const TeamId> owners) : index_of_(owners.size()) {
  std::map<TeamId, PartitionSet> partitions;
  for (size_t partition = 0; partition < owners.size(); ++partition)
    partitions[owners[partition]].set(partition);
  for (const auto& [id, its] : partitions) teams_.push_back({id, id, its});
  for (size_t partition = 0; partition < owners.size(); ++partition)
    index_of_[partition] = static_cast<uint16_t>(Find(owners[partition]) - teams_.data());
  Rank();
}

const Team* TeamTable::Find(const TeamId& owners) const {
  const auto found = std::ranges::lower_bound(teams_, owners, std::less(), &Team::owners);
  return found == teams_.end() || found->owners != owners ? nullptr : &*found;
}

// Ranks the teams in the order of their numbers of partitions, the largest first. Each rank goes to
// the owner that has the lowest `load` for it so far.
void TeamTable::Rank() {
  std::vector<std::pair<size_t, Team*>> by_size;
  by_size.reserve(teams_.size());
  for (Team& team : teams_) by_size.emplace_back(team.partitions.count(), &team);
  std::ranges::sort(by_size, [](const auto& a, const auto& b) {
    return a.first != b.first ? a.first > b.first : a.second->owners < b.second->owners;
  });
  // For a pair of nodes: in how many partitions the first node is ranked directly behind the
  // second. A node in the first rank counts as ranked behind kNoNode.
  std::map<std::pair<NodeId, NodeId>, size_t> load;
  for (const auto& [size, team] : by_size) {
    NodeId before = kNoNode;
    for (auto rank = team->ranked.begin(); rank != team->ranked.end(); ++rank) {
      const auto least = std::ranges::min_element(
          rank, team->ranked.end(), {}, [&](NodeId node) { return load[{node, before}]; });
      std::rotate(rank, least, least + 1);
      load[{*rank, before}] += size;
      before = *rank;
    }
  }
}

}  // namespace cartwheel::cluster
