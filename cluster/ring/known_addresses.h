// The addresses at which other members have been found, besides those in the topology. A node may
// come back at another address, and the topology has that address only once a majority of the
// voters has agreed on it.
//
// A node counts as a member only if it answers with that member's id and proves its Hello. So a
// wrong address costs an attempt to connect, and does no other harm.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

class KnownAddresses {
 public:
  // The most addresses that are kept for one member. If one more is noted, the address that was
  // noted longest ago is forgotten.
  static constexpr size_t kMost = 4;

  // Notes that the member has answered at `address`, or has said that it listens there. Returns
  // true if the address is new.
  bool Note(NodeId node, const NodeAddress& address);
  // Returns the addresses that are noted for the member, the most recently noted one first.
  std::span<const NodeAddress> Of(NodeId node) const;
  // Forgets the addresses of all nodes that are not members.
  void KeepMembers(const Topology& topology);

 private:
  std::map<NodeId, std::vector<NodeAddress>> places_;
};

}  // namespace cartwheel::cluster
