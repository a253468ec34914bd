// The members that a recovery has given up, and that may not know it (recovery.h). They could be a
// cluster among themselves and miss nobody. So this node asks at their addresses, also after a
// restart, until each of them has this node's record of the topology, or another node answers
// there.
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

inline constexpr std::string_view kFormerMembersKey = "former";  // in kMeta

class FormerMembers {
 public:
  // Further members are not noted.
  static constexpr size_t kMost = Ring::kMaxMembers;

  // Notes the members that a recovery between the two topologies has given up.
  void Note(const Topology& before, const Topology& after);
  // Drops the addresses that are those of members now.
  void DropTaken(const Topology& topology);
  // The node has answered at the address. `is_current`: with this node's record, or a later one.
  // Returns true if the address is dropped.
  bool Answered(const NodeAddress& at, NodeId node, bool is_current);

  const std::map<NodeAddress, NodeId>& by_address() const { return by_address_; }

  std::string Encode() const;
  // Returns nullopt if the bytes are damaged, or of a later version.
  static std::optional<FormerMembers> Decode(std::string_view bytes);

 private:
  std::map<NodeAddress, NodeId> by_address_;
};

}  // namespace cartwheel::cluster
