#include "server/peers/ignored_options.h"

#include <fmt/format.h>

#include "server/config/config.h"
#include "server/peers/cluster_map.h"

namespace cartwheel::server {

std::vector<std::string> IgnoredOptions(const ClusterConfig& config,
                                        const cluster::Topology& topology, cluster::NodeId self) {
  std::vector<std::string> lines;
  if (config.levels.n != topology.n) {
    lines.push_back(fmt::format(
        "dyn-n {} has no effect: it counts when a cluster is created. This one has {}; CLUSTER "
        "COPIES changes that",
        config.levels.n, topology.n));
  }
  const cluster::TopologyMember* const member = FindMember(topology, self);
  if (member == nullptr) return lines;
  if (!config.zone.empty() && config.zone != member->zone) {
    lines.push_back(fmt::format(
        "cluster-zone {} has no effect: it counts when a node joins, and this one did with {}",
        config.zone, member->zone.empty() ? "none" : member->zone));
  }
  if (config.region != cluster::kDefaultRegion && config.region != member->region) {
    lines.push_back(fmt::format(
        "cluster-region {} has no effect: it counts when a node joins, and this one did with {}",
        config.region, member->region));
  }
  // Who does not set it leaves it to the record.
  const bool is_set = config.weight != static_cast<uint32_t>(Config().cluster_weight);
  if (is_set && config.weight != member->weight_to_be()) {
    lines.push_back(fmt::format(
        "cluster-weight {} has no effect: it counts when a node joins; CLUSTER REWEIGHT {} {} "
        "changes it",
        config.weight, RedisNodeId(topology.cluster_id, self), config.weight));
  }
  return lines;
}

}  // namespace cartwheel::server
