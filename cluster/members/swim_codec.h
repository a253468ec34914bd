// SWIM's packets as bytes: a datagram, or a message on a connection.
//
//   u8  format
//   u64 cluster, u64 from, u64 boot nonce, u64 epoch
//   u8  type, its fields: 1 ping, 3 ping request: u64 sequence, u64 target; 2 ack, 4 nack: u64
//       sequence; 5 gossip: nothing; 6 push-pull: u8 wants_answer
//   u16 number of rumors, of each: u64 node, u64 incarnation, u8 health, u64 by
//   16  first bytes of HMAC-SHA-256 over all that
//
// Integers are little endian. Because of the MAC, a sender without the key cannot make nodes
// suspect each other. Even with a key that anybody can guess, the MAC still reveals damaged
// packets, and packets of other clusters.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "cluster/members/swim_packet.h"

namespace cartwheel::cluster {

struct SwimMessage {
  uint64_t cluster_id = 0;
  NodeId from = kNoNode;
  uint64_t boot_nonce = 0;
  uint64_t epoch = 0;  // the epoch of the sender's topology
  SwimPacket packet;

  bool operator==(const SwimMessage&) const = default;
};

using SwimKey = std::span<const uint8_t, 32>;

// Why DecodeSwim refuses a packet, in the order of its checks.
enum class SwimFault : uint8_t {
  kTooShort,
  kNewerFormat,
  kOtherCluster,  // checked before the MAC, since another cluster has another key
  kForged,        // the MAC is wrong: the packet is forged or damaged
  kMalformed,
};
// Returns what is wrong with the packet, in words that fit into a line of the log.
std::string_view Describe(SwimFault fault);

// Encodes at most the first 65,535 rumors, since their number is stored in 16 bits.
std::string EncodeSwim(const SwimMessage& message, SwimKey key);
// Checks everything that it reads, so it may be given any bytes from the network.
std::expected<SwimMessage, SwimFault> DecodeSwim(std::string_view bytes, uint64_t cluster_id,
                                                 SwimKey key);

}  // namespace cartwheel::cluster
