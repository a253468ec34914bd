// Lists the members that a recovery has taken out, and that may not know it (recovery.h). They
// could go on as a cluster of their own and never ask for this node. So this node asks at their
// addresses, also after a restart, until each of them has this node's record of the topology, or
// another node answers there. The list is stored as:
//
//   u8 format, varint number of members, of each: u64 id, varint + bytes host, u16 port;
//   u32 checksum seeded with the key
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/node_id.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// The key of the stored list, in the store's kMeta space.
inline constexpr std::string_view kFormerMembersKey = "former";

class FormerMembers {
 public:
  // The list holds at most this many members. Note leaves out any further ones.
  static constexpr size_t kMost = Ring::kMaxMembers;

  // Notes the members that a recovery between the two topologies has given up.
  void Note(const Topology& before, const Topology& after);
  // Removes from the list each address that belongs to a member of `topology` which is not gone.
  void DropTaken(const Topology& topology);
  // Notes that `node` has answered at `at`. `is_current` says that it has this node's topology or a
  // later one. The address is removed if so, or if `node` is not the former member of that address.
  // Returns whether the address was removed.
  bool Answered(const NodeAddress& at, NodeId node, bool is_current);

  const std::map<NodeAddress, NodeId>& by_address() const { return by_address_; }

  std::string Encode() const;
  // Returns the list, or nullopt if the bytes are damaged or have the format of a later release.
  static std::optional<FormerMembers> Decode(std::string_view bytes);

 private:
  std::map<NodeAddress, NodeId> by_address_;
};

}  // namespace cartwheel::cluster
