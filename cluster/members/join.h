// How a node that is in no cluster finds one and asks to be let in: a question on a connection of
// its own, and its answer. Any node of the cluster can be asked.
//
// Both carry a MAC of the cluster's secret, and an answer names its question: a node without the
// secret can neither get in nor draw a node into its own cluster, and an old answer cannot be
// replayed.
//
//   u8 format, u8 1 request, 2 reply
//   request  u16 oldest, u16 newest protocol, u64 nonce, u64 node, u64 boot nonce, u64 cluster,
//            u8 holds keys, bytes host, u16 port asked, bytes host, u16 port, bytes
//            zone, varint weight, bytes record (register_codec.h: chosen); unless it is 0,
//            u8 flags: 1 the ring hash is MD5, 2 bytes region follow
//   reply    u64 nonce of the request, u64 node, u64 boot nonce, u64 cluster, varint members,
//            u8 verdict, bytes seen host, bytes reason, bytes record
//   16       first bytes of HMAC-SHA-256 over all that
//
// Integers are little endian, bytes have their length before them as a varint.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "cluster/ring/topology.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

struct JoinRequest {
  uint16_t oldest_protocol = kOldestProtocol;
  uint16_t newest_protocol = kNewestProtocol;
  uint64_t nonce = 0;     // of this question
  NodeId node = kNoNode;  // the asking node
  // New for each start of the asking node. 0 marks a request that is not one to join. Over a link
  // such a request says that the member `node` was found at `asked`. As a question it invites the
  // asked node into the cluster, after an operator's CLUSTER MEET.
  uint64_t boot_nonce = 0;
  uint64_t cluster_id = 0;  // the cluster that the node is in or wants to join; 0: none yet
  bool holds_keys = false;
  NodeAddress asked;    // the address to which the question was sent
  NodeAddress address;  // where the asking node listens; an empty host: the host it asks from
  std::string zone;
  uint32_t weight = 1;
  // The asking node's topology as an encoded Chosen, or empty. A receiver that is behind adopts it.
  std::string record;
  RingHash ring_hash = RingHash::kCrc16;
  std::string region{kDefaultRegion};

  bool operator==(const JoinRequest&) const = default;
};

struct JoinReply {
  enum class Verdict : uint8_t {
    kUnformed = 0,  // the answering node is in no cluster itself
    kFormed = 1,    // it is in the cluster `cluster_id`: ask again with that id
    kPending = 2,   // the asking node will be let in: ask again
    kMember = 3,    // the asking node is a member, as the record says
    kRefused = 4,   // see reason
  };
  uint64_t nonce = 0;
  NodeId node = kNoNode;  // the answering node
  uint64_t boot_nonce = 0;
  uint64_t cluster_id = 0;  // 0: none
  uint64_t members = 0;     // how many that cluster has
  Verdict verdict = Verdict::kUnformed;
  std::string seen_host;  // where the question came from
  std::string reason;     // for the log and the operator
  std::string record;     // as a Chosen; empty: none

  bool operator==(const JoinReply&) const = default;
};

using JoinMessage = std::variant<JoinRequest, JoinReply>;
using JoinKey = std::span<const uint8_t, 32>;

std::string EncodeJoin(const JoinMessage& message, JoinKey key);
// Never trusts the bytes. The error says what is wrong, as a part of one line for the log.
std::expected<JoinMessage, std::string> DecodeJoin(std::string_view bytes, JoinKey key);

}  // namespace cartwheel::cluster
