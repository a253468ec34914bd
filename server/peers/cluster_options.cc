#include "server/peers/cluster_options.h"

#include "cluster/coordinator/node.h"

namespace cartwheel::server {

cluster::Ring RingOf(const ClusterOptions& options, const cluster::Ring* before) {
  const cluster::Viewpoint viewpoint{options.self, options.home, options.former_home};
  if (!options.owners.nodes.empty())
    return {options.members, options.owners, options.moves, options.epochs, before, viewpoint};
  const cluster::OwnerTable owners = cluster::RotatedTable(options.members, options.levels.n);
  return {options.members, owners, {}, {}, nullptr, viewpoint};
}

cluster::Ownership OwnershipOf(const ClusterOptions& options, const cluster::Ring& ring) {
  if (options.cluster_id == 0) return {.alone = false, .owned = {}};
  return cluster::OwnershipOf(ring, options.self);
}

void TakeTopology(const cluster::Topology* topology, ClusterOptions& options) {
  options.listed.clear();
  if (topology == nullptr) {
    options.cluster_id = 0;
    options.members = {{.node = options.self, .zone = ""}};
    options.owners = {};
    options.moves.clear();
    options.epochs.clear();
    options.former_home.clear();
    options.tagging = {};
    return;
  }
  options.cluster_id = topology->cluster_id;
  options.members = cluster::RingMembers(*topology);
  options.owners = topology->owners;
  options.moves = topology->moves;
  options.epochs = topology->epochs;
  options.home = topology->home;
  options.former_home = topology->former_home;
  options.tagging = topology->tagging;
  for (const cluster::TopologyMember& member : topology->members) {
    if (member.gone) continue;  // another may be at its address
    options.listed[member.node] = {.host = member.address.host, .port = member.address.port};
  }
}

cluster::Ownership OwnershipOf(const ClusterOptions& options) {
  return OwnershipOf(options, RingOf(options));
}

ClusterOptions OptionsOf(const ClusterConfig& config, uint64_t boot_nonce) {
  ClusterOptions options;
  options.self = config.self;
  options.cluster_id = config.cluster_id;
  options.boot_nonce = boot_nonce;
  options.levels = config.levels;
  options.rpc_timeout_us = config.rpc_timeout_us;
  options.deadline_us = config.deadline_us;
  options.client_address = {
      .host = config.client_host, .port = config.client_port, .tls_port = config.client_tls_port};
  if (config.forms) TakeTopology(nullptr, options);
  for (const ClusterMember& member : config.members) {
    options.members.push_back({.node = member.id, .zone = member.zone});
    options.listed[member.id] = {.host = member.host, .port = member.port};
  }
  return options;
}

}  // namespace cartwheel::server
