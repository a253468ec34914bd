#include "cluster/ring/known_addresses.h"

#include <algorithm>

namespace cartwheel::cluster {

bool KnownAddresses::Note(NodeId node, const NodeAddress& address) {
  std::vector<NodeAddress>& places = places_[node];
  const auto known = std::ranges::find(places, address);
  if (known != places.end()) {
    std::rotate(places.begin(), known, known + 1);
    return false;
  }
  if (places.size() == kMost) places.pop_back();
  places.insert(places.begin(), address);
  return true;
}

std::span<const NodeAddress> KnownAddresses::Of(NodeId node) const {
  const auto found = places_.find(node);
  if (found == places_.end()) return {};
  return found->second;
}

void KnownAddresses::KeepMembers(const Topology& topology) {
  std::erase_if(places_, [&topology](const auto& places) {
    return FindMember(topology, places.first) == nullptr;
  });
}

}  // namespace cartwheel::cluster
