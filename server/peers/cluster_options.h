// What a node that has peers is told of itself and of them when it starts.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/replica/ownership.h"
#include "cluster/ring/ring.h"
#include "cluster/ring/topology.h"
#include "server/config/cluster_config.h"
#include "server/peers/cluster_map.h"

namespace cartwheel::server {

// Of a node that has peers.
struct ClusterOptions {
  cluster::NodeId self = cluster::kNoNode;
  uint64_t cluster_id = 0;
  uint64_t boot_nonce = 0;   // new for every start
  uint64_t incarnation = 0;  // larger than those of earlier starts
  std::vector<cluster::Member> members;
  cluster::OwnerTable owners;  // empty: as RotatedTable says
  std::vector<cluster::Move> moves;
  std::vector<uint64_t> epochs;  // of each partition; empty: 0
  std::string home{cluster::kDefaultRegion};
  std::string former_home;
  cluster::Tagging tagging;
  // Where they listen for each other, and where clients reach this node.
  std::map<cluster::NodeId, ClientAddress> listed;
  ClientAddress client_address;
  cluster::Levels levels;  // of requests that ask for nothing else
  int64_t rpc_timeout_us = 250'000;
  int64_t deadline_us = 1'000'000;
  // An argument of this size is forwarded in parts. To copy a shorter one takes a millisecond.
  size_t long_argument_bytes = 2UL << 20;
};

// Those of the topology; nullptr: of a node that is in no cluster.
void TakeTopology(const cluster::Topology* topology, ClusterOptions& options);

// `before` may be the ring that it follows: what has not changed is taken from there.
cluster::Ring RingOf(const ClusterOptions& options, const cluster::Ring* before = nullptr);
// What the store has to know of it when it is opened. A node that is in no cluster owns nothing.
cluster::Ownership OwnershipOf(const ClusterOptions& options, const cluster::Ring& ring);
cluster::Ownership OwnershipOf(const ClusterOptions& options);
ClusterOptions OptionsOf(const ClusterConfig& config, uint64_t boot_nonce);

}  // namespace cartwheel::server
