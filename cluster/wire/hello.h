// The first two messages of a link. A Hello says which node sends it and which protocols that node
// speaks. A Proof shows that the sender of the Hello knows the cluster's secret.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include "cluster/base/mac.h"
#include "cluster/base/node_id.h"
#include "cluster/base/run.h"
#include "cluster/wire/message_kind.h"
#include "cluster/wire/protocol.h"

namespace cartwheel::cluster {

// Protocol 4 demands these bits in Hello::flags. They mean nothing else.
inline constexpr uint64_t kRequiredFlags = 0x7FF5F;
// This flag says that the node places keys by MD5. Two nodes link only if both have it, or neither.
inline constexpr uint64_t kRingOfMd5 = 0x20;

// Random bytes that the other end's Proof has to cover. No two connections have the same ones, so a
// Proof that was heard on one connection is of no use on another.
using Challenge = std::array<uint8_t, 16>;

// The first message in each direction. It is the only message that a later release may extend, by
// fields at its end, which earlier releases skip. The receiver cannot trust a Hello until it has
// checked the sender's Proof.
struct Hello {
  Protocol oldest_protocol = kOldestProtocol;
  Protocol newest_protocol = kNewestProtocol;
  uint64_t cluster_id = 0;  // a node refuses a link with a node of another cluster
  NodeId node = kNoNode;
  // A number that is new each time the node starts. If two processes with one node id and different
  // nonces run at the same time, a data directory has been cloned.
  uint64_t boot_nonce = 0;
  uint64_t epoch = 0;  // the epoch of the sender's topology
  uint64_t flags = kRequiredFlags;
  // The port and host at which clients reach the node. An empty host means the host at which other
  // nodes reach it. Port 0 means that the node names no such port.
  uint16_t client_port = 0;
  std::string client_host{};
  Challenge challenge{};
  uint64_t run_number = 0;  // counts the node's starts
  Acquaintance known{};     // what the sender knows of the receiver
  uint16_t client_tls_port = 0;

  static void Fields(auto& io, auto& m) {
    // `client_host` and `known.at` appear as words in replies to clients. So they may contain only
    // printable characters, and no spaces.
    const auto is_word = [](const std::string& host) {
      return std::ranges::all_of(host, [](char c) { return c > ' ' && c <= '~'; });
    };
    io.U16(m.oldest_protocol).U16(m.newest_protocol).U64(m.cluster_id).U64(m.node);
    io.U64(m.boot_nonce).U64(m.epoch).U64(m.flags);
    io.Require(m.oldest_protocol <= m.newest_protocol && m.node != kNoNode);
    // The Hello of an earlier release may end before any of the following groups of fields. It is
    // read all the same, so that the refusal can name its cause.
    if (io.Continues(true))
      io.U16(m.client_port).Bytes(m.client_host).Require(is_word(m.client_host));
    if (io.Continues(true)) io.Value(m.challenge);
    if (io.Continues(true)) {
      io.U64(m.run_number).U64(m.known.run.number).U64(m.known.run.nonce).Bits(m.known.goes_on);
      io.U64(m.known.linked_ms).Bytes(m.known.at).Require(is_word(m.known.at));
    }
    if (io.Continues(m.client_tls_port != 0)) io.U16(m.client_tls_port);
    io.SkipRest();
  }
  bool operator==(const Hello&) const = default;
};
constexpr MessageKind<Hello> KindOf(MessageType<1>) {
  return {"Hello", Taker::kServer};
}

// The second message in each direction. It confirms both Hellos, and shows that the sender knows
// the secret of the cluster (link_proof.h).
struct Proof {
  Mac mac{};

  static void Fields(auto& io, auto& m) { io.Value(m.mac); }
  bool operator==(const Proof&) const = default;
};
constexpr MessageKind<Proof> KindOf(MessageType<17>) {
  return {"Proof", Taker::kServer};
}

}  // namespace cartwheel::cluster
