// The id of a node. It is chosen once for the node's data directory, is never used for another
// node, and does not depend on the node's addresses.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

enum class NodeId : uint64_t {};
inline constexpr NodeId kNoNode{};  // the id that means "no node"

// A node to which a request may be sent, as the request's coordinator sees that node.
struct Candidate {
  NodeId node = kNoNode;
  bool owner = false;    // the node owns the key's partition; otherwise it is a fallback
  bool healthy = false;  // the node is healthy; for a write of a value, its disk also has room
  // For an owner: one bit for each quorum that the owner's copy counts towards. While a partition
  // moves there are two quorums, one of the old owners and one of the new owners, and a write needs
  // both (ring.h).
  uint8_t quorums = 1;
  // True for an owner that may have a lease. A write waits for this owner even after W copies are
  // stored, so that the owner's local reads do not miss the write.
  bool awaited = false;
  // True for an owner that this node has given up. A fallback stands in for this owner only if the
  // write would not reach W copies otherwise.
  bool given_up = false;
};

}  // namespace cartwheel::cluster
