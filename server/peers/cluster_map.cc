#include "server/peers/cluster_map.h"

#include <algorithm>

#include <fmt/format.h>

#include "cluster/base/node_name.h"
#include "cluster/base/slot.h"
#include "storage/checksum.h"

namespace cartwheel::server {
namespace {

ClusterMap::Node* FindListed(ClusterMap& map, cluster::NodeId id) {
  const auto found = std::ranges::lower_bound(map.nodes, id, {}, &ClusterMap::Node::id);
  if (found == map.nodes.end() || found->id != id || !found->listed()) return nullptr;
  return &*found;
}

void Add(ClusterMap::Node& node, cluster::Slot first, cluster::Slot last) {
  if (!node.slots.empty() && node.slots.back().last + 1 == first) {
    node.slots.back().last = last;
  } else {
    node.slots.push_back({first, last});
  }
}

// `kind` tells apart what has the same two numbers. The first digits are the node's too, as tools
// show no others. A drawn number stands there itself, so it is the name that logs and INFO show.
std::string RedisId(uint64_t cluster_id, uint32_t kind, cluster::NodeId node) {
  constexpr uint64_t kSpreads = 0x9e3779b97f4a7c15;  // small numbers as well
  const auto number = static_cast<uint64_t>(node);
  const uint64_t first = IsDrawn(node) ? number : cluster_id ^ number * kSpreads;
  return fmt::format("{:016x}{:08x}{:016x}", first, kind, number);
}

}  // namespace

void AssignSlots(const cluster::Ring& ring, ClusterMap& map) {
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    // The clients of one team spread their reads over all of its owners.
    const cluster::Team& team = ring.teams().Of(partition);
    const auto list = ring.PreferenceList(partition);
    std::vector<cluster::NodeId> nodes(list.begin(), list.end());
    if (ring.owners_of_all().empty()) std::ranges::copy(team.ranked, nodes.begin());
    for (const cluster::NodeId id : nodes) {
      ClusterMap::Node* const node = FindListed(map, id);
      if (node == nullptr) continue;
      const auto first = static_cast<cluster::Slot>(partition * cluster::kSlotsPerPartition);
      Add(*node, first, static_cast<cluster::Slot>(first + cluster::kSlotsPerPartition - 1));
      break;
    }
  }
}

std::vector<const ClusterMap::Node*> PrimaryAndReplicas(const cluster::Ring& ring,
                                                        const ClusterMap& map,
                                                        cluster::NodeId coordinator) {
  std::vector<const ClusterMap::Node*> nodes;
  for (const ClusterMap::Node& node : map.nodes) {
    if (node.listed() && std::ranges::binary_search(ring.owners_of_all(), node.id))
      nodes.insert(node.id == coordinator ? nodes.begin() : nodes.end(), &node);
  }
  return nodes;
}

std::vector<const ClusterMap::Node*> PrimaryAndReplicas(const ClusterMap& map,
                                                        std::string_view host) {
  std::vector<const ClusterMap::Node*> nodes;
  for (const ClusterMap::Node& node : map.nodes) {
    if (!node.slots.empty()) nodes.push_back(&node);
  }
  std::ranges::sort(nodes, {}, [host](const ClusterMap::Node* node) {
    return storage::ChecksumOf(host, static_cast<uint64_t>(node->id));
  });
  return nodes;
}

std::string RedisNodeId(uint64_t cluster_id, cluster::NodeId node) {
  return RedisId(cluster_id, 0, node);
}

std::string RedisShardId(uint64_t cluster_id, cluster::NodeId node) {
  return RedisId(cluster_id, 1, node);
}

}  // namespace cartwheel::server
