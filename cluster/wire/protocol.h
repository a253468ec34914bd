// The versions of the protocol between nodes. A release speaks its own and that of the release
// before it, so a cluster upgrades node by node, one release at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace cartwheel::cluster {

// Release 0.4 has brought protocol 4, and release 0.5 protocol 5.
using Protocol = uint16_t;
inline constexpr Protocol kOldestProtocol = 4;
inline constexpr Protocol kNewestProtocol = 5;
// From this protocol on, every write is an entry of its team's log, and a lease belongs to a term.
inline constexpr Protocol kExactProtocol = 5;

// Returns nullopt if this node speaks one of the protocols from `oldest` to `newest`. Otherwise it
// returns the reason and the cure, as the rest of a sentence that begins with the other node.
std::optional<std::string> WhyNoCommonProtocol(Protocol oldest, Protocol newest);

}  // namespace cartwheel::cluster
