// The messages with which a node finds a cluster and asks to join it: a question (JoinRequest) on a
// connection of its own, and the answer (JoinReply). Any node of the cluster can be asked.
//
// Both carry a MAC that is made with the cluster's secret. So a node without the secret can neither
// join nor draw a node into its own cluster. An answer repeats the nonce of its question, so an old
// answer cannot be replayed.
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
// Integers are little endian. A field of the type `bytes` begins with its length as a varint.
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
  Protocol oldest_protocol = kOldestProtocol;
  Protocol newest_protocol = kNewestProtocol;
  uint64_t nonce = 0;     // a random number, which the reply repeats
  NodeId node = kNoNode;  // the asking node
  // A number that is new for each start of the asking node. The value 0 gives the request another
  // meaning than "let me join". If such a request comes over a link, it says that the member `node`
  // was found at the address `asked`. If it comes on a connection of its own, it invites the
  // receiver into the sender's cluster, after an operator's CLUSTER MEET.
  uint64_t boot_nonce = 0;
  uint64_t cluster_id = 0;  // the cluster that the asking node is in or wants to join, or 0
  bool holds_keys = false;
  NodeAddress asked;  // the address to which the question was sent
  // Where the asking node listens. If the host is empty, the receiver takes the host from which the
  // connection comes.
  NodeAddress address;
  std::string zone;
  uint32_t weight = 1;
  // The asking node's record of the topology, as an encoded Chosen (paxos_register.h), or empty. A
  // receiver with an earlier record of the same cluster adopts it.
  std::string record;
  RingHash ring_hash = RingHash::kCrc16;
  std::string region{kDefaultRegion};

  bool operator==(const JoinRequest&) const = default;
};

struct JoinReply {
  enum class Verdict : uint8_t {
    kUnformed = 0,  // the answering node is in no cluster itself
    // The answering node is in the cluster `cluster_id`. To join, the asking node asks again with
    // that id.
    kFormed = 1,
    kPending = 2,  // the request waits to be agreed on; the asking node has to repeat it
    kMember = 3,   // the asking node is a member, as `record` shows
    kRefused = 4,  // the asking node may not join; `reason` says why
  };
  uint64_t nonce = 0;
  NodeId node = kNoNode;  // the answering node
  uint64_t boot_nonce = 0;
  uint64_t cluster_id = 0;  // the cluster of the answering node, or 0 if it is in none
  uint64_t members = 0;     // how many members that cluster has
  Verdict verdict = Verdict::kUnformed;
  std::string seen_host;  // the host from which the answering node saw the question come
  std::string reason;     // why the asking node is refused or has to wait, as text for the log
  std::string record;     // the answering node's record, as an encoded Chosen, or empty

  bool operator==(const JoinReply&) const = default;
};

using JoinMessage = std::variant<JoinRequest, JoinReply>;
using JoinKey = std::span<const uint8_t, 32>;

std::string EncodeJoin(const JoinMessage& message, JoinKey key);
// Checks the MAC and decodes the message. `bytes` may be anything: wrong bytes give an error, which
// says what is wrong in a few words for a line of the log.
std::expected<JoinMessage, std::string> DecodeJoin(std::string_view bytes, JoinKey key);

}  // namespace cartwheel::cluster
