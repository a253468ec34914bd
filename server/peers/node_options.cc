#include "server/peers/node_options.h"

#include <algorithm>

namespace cartwheel::server {
namespace {

// Returns what the data may take, or 0 if they have no limit.
uint64_t LimitOfData(const Config& config) {
  return config.memory_only() ? config.max_memory() : config.max_storage();
}

// As long as there is no limit nothing goes.
cluster::EvictionPolicy PolicyOf(const Config& config) {
  return LimitOfData(config) != 0 ? config.eviction_policy : cluster::EvictionPolicy::kNoEviction;
}

uint64_t AbsenceBudgetOf(const Config& config) {
  constexpr uint64_t kMost = cluster::Absences::Options().budget_bytes;
  if (config.cluster_absence_budget != 0) return config.cluster_absence_budget;
  return LimitOfData(config) == 0 ? kMost : std::min(kMost, LimitOfData(config) / 16);
}

// About as often as owners compare, but never twice within what can be under way between two nodes.
int64_t ClosesEvery(const Config& config) {
  constexpr int64_t kLeastUs = 10 * cluster::kSecondUs;
  constexpr int64_t kMostUs = 30 * cluster::kSecondUs;
  const int64_t compares_us = config.cluster_repair_interval * cluster::kSecondUs;
  return compares_us == 0 ? kMostUs : std::clamp(compares_us, kLeastUs, kMostUs);
}

// A peer has at least dyn-rpc-timeout to answer a ping before it counts as silent. The first ping
// that it misses leaves up to one interval after its last message.
cluster::Peers::Options PeerOptions(int64_t rpc_timeout_us) {
  cluster::Peers::Options peers;
  const int64_t intervals = (rpc_timeout_us + peers.ping_every_us - 1) / peers.ping_every_us;
  peers.silent_intervals = std::max(peers.silent_intervals, 1 + intervals);
  peers.accused_answers_within_us = std::max(peers.accused_answers_within_us, rpc_timeout_us);
  peers.probed_answers_within_us = rpc_timeout_us;
  return peers;
}

}  // namespace

cluster::Node::Options NodeOptions(const ClusterOptions& options, const Config& config) {
  cluster::Node::Options node;
  node.self = options.self;
  node.has_disk = !config.memory_only();
  node.write.rpc_timeout_us = node.read.rpc_timeout_us = options.rpc_timeout_us;
  node.write.deadline_us = node.read.deadline_us = options.deadline_us;
  node.peers = PeerOptions(options.rpc_timeout_us);
  node.teams.timeout_us = options.rpc_timeout_us;
  node.teams.deadline_us = options.deadline_us;
  node.repair.fetcher.levels = node.lone_reads.levels = options.levels;
  node.repair.fetcher.max_bytes_per_second = config.cluster_move_bandwidth;
  node.repair.anti_entropy.every_us = config.cluster_repair_interval * cluster::kSecondUs;
  node.repair.anti_entropy.scrub_every_us = config.cluster_scrub_interval * cluster::kSecondUs;
  node.repair.anti_entropy.first_after_us =
      std::min(node.repair.anti_entropy.first_after_us, node.repair.anti_entropy.every_us);
  node.repair.anti_entropy.max_bytes_per_second = config.cluster_repair_bandwidth;
  node.repair.anti_entropy.eviction_policy = PolicyOf(config);
  node.repair.absences.budget_bytes = AbsenceBudgetOf(config);
  node.repair.retirement.every_us = ClosesEvery(config);
  node.gossip.boot_nonce = options.boot_nonce;
  node.repair.eviction.seed = options.boot_nonce ^ static_cast<uint64_t>(options.self);
  node.gossip.seed = options.boot_nonce ^ static_cast<uint64_t>(options.self);
  node.gossip.incarnation = options.incarnation;
  return node;
}

void Reconfigure(cluster::Node& node, const Config& config, int64_t now_us) {
  node.leases().SetEnabled(config.dyn_lone_reads);
  node.repair().absences().SetBudget(AbsenceBudgetOf(config));
  node.JoinSlots(config.dyn_one_coordinator);
  node.repair().fetcher().SetMaxBytesPerSecond(config.cluster_move_bandwidth);
  node.repair().anti_entropy().schedule().SetEvery(
      config.cluster_repair_interval * cluster::kSecondUs, now_us);
  node.repair().retirement().SetEvery(ClosesEvery(config));
  node.repair().anti_entropy().trees().SetScrubEvery(
      config.cluster_scrub_interval * cluster::kSecondUs, now_us);
  node.repair().anti_entropy().SetMaxBytesPerSecond(config.cluster_repair_bandwidth);
  node.repair().anti_entropy().SetEvictionPolicy(PolicyOf(config));
}

}  // namespace cartwheel::server
