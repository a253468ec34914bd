// A node's id: chosen once for its data directory, never reused, independent of its addresses.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

enum class NodeId : uint64_t {};
inline constexpr NodeId kNoNode{};  // names no node

// A node to which a request may be sent, as the request's coordinator sees that node.
struct Candidate {
  NodeId node = kNoNode;
  bool owner = false;    // of the key's partition; else a fallback
  bool healthy = false;  // the failure detector has nothing against it
  // Of an owner: the quorums that its copy counts to, as bits. While a partition moves there are
  // two, of the owners before and of those after, and a write needs both (ring.h).
  uint8_t quorums = 1;
  // An owner that may have a lease. A write waits for this owner even when it has W copies.
  bool awaited = false;
  // An owner that is given up. A fallback takes its copy only if the write needs that for W.
  bool given_up = false;
};

}  // namespace cartwheel::cluster
