// CLUSTER RING: who holds how much of the ring, as lines for whoever looks after it.
//
// It counts what the owner table says, whoever is lost: a lost node keeps what it holds. Stand-ins
// and data on their way do not show.
#pragma once

#include <string>

#include "cluster/ring/ring.h"
#include "server/peers/cluster_map.h"
#include "server/text/json.h"

namespace cartwheel::server {

// Where a member is: host:port@cluster-port.
std::string AddressText(const ClusterMap::Node& node);

// `map.nodes` are the ring's members.
std::string RingReport(const cluster::Ring& ring, const ClusterMap& map);
// The same for programs (docs/cluster.md).
std::string RingJson(const cluster::Ring& ring, const ClusterMap& map);
// Returns an object with the member's names, and then the `facts`.
JsonObject JsonOfMember(const ClusterMap::Node& node, const JsonObject& facts);

}  // namespace cartwheel::server
