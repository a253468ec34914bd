// The addresses at which other members have been found, besides those in the topology. A node may
// come back at another address, and the topology follows only once a majority has agreed on it.
//
// A node that answers at an address with a member's id, and proves it, is that member. So a wrong
// address costs an attempt to dial it, and nothing more.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

class KnownPlaces {
 public:
  // Addresses for each member. With one more, the address that was noted longest ago is forgotten.
  static constexpr size_t kMost = 4;

  // The member answered there, or says that it is there. Returns true if the address is new.
  bool Note(NodeId node, const NodeAddress& address);
  // The last one noted comes first.
  std::span<const NodeAddress> Of(NodeId node) const;
  // Forgets the addresses of all nodes that are not members.
  void KeepMembers(const Topology& topology);

 private:
  std::map<NodeId, std::vector<NodeAddress>> places_;
};

}  // namespace cartwheel::cluster
