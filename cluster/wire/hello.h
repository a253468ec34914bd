// The first two messages of a link: which node speaks, in which protocol, and the proof of that.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "cluster/base/mac.h"
#include "cluster/base/node_id.h"
#include "cluster/base/run.h"
#include "cluster/wire/message_kind.h"

namespace cartwheel::cluster {

// The versions of the protocol that this program speaks: 3 with release 0.3, and 4 with later ones.
inline constexpr uint16_t kOldestProtocol = 3;
inline constexpr uint16_t kNewestProtocol = 4;

// The bits of Hello::flags. Releases 0.1 and 0.2 speak version 3 too, but lack some of the first
// bits. Release 0.3 sends a kind of message only to a node that has the bit for it.
inline constexpr uint64_t kFlagsOfRelease03 = 0x7FF5F;
// The node places keys by MD5. Both ends of a link have this bit, or neither.
inline constexpr uint64_t kRingOfMd5 = 0x20;

// Random bytes that the other end's Proof has to cover. No two connections have the same ones, so a
// Proof that was heard on one connection is of no use on another.
using Challenge = std::array<uint8_t, 16>;

// The first message in each direction, and the only one whose form never changes but by additions
// at its end, which older versions pass over. Nothing that it says is proven before the Proof.
struct Hello {
  uint16_t oldest_protocol = kOldestProtocol;
  uint16_t newest_protocol = kNewestProtocol;
  uint64_t cluster_id = 0;  // another cluster's messages are never looked at
  NodeId node = kNoNode;
  // New with every start. Two that live at the same time are a cloned data directory.
  uint64_t boot_nonce = 0;
  uint64_t epoch = 0;  // of the topology
  uint64_t flags = kFlagsOfRelease03;
  // Where clients reach the node. An empty host: where the other nodes do; port 0: nowhere.
  uint16_t client_port = 0;
  std::string client_host{};
  Challenge challenge{};
  uint64_t run_number = 0;  // counts the node's starts; 0 from a release that does not count them
  Acquaintance known{};     // what the sender knows of the receiver
  uint16_t client_tls_port = 0;

  static void Fields(auto& io, auto& m) {
    // Both hosts become words in lines that clients read.
    const auto is_word = [](const std::string& host) {
      return std::ranges::all_of(host, [](char c) { return c > ' ' && c <= '~'; });
    };
    io.U16(m.oldest_protocol).U16(m.newest_protocol).U64(m.cluster_id).U64(m.node);
    io.U64(m.boot_nonce).U64(m.epoch).U64(m.flags);
    io.Require(m.oldest_protocol <= m.newest_protocol && m.node != kNoNode);
    // The Hello of an earlier release ends before one of these parts.
    if (io.Continues(true))
      io.U16(m.client_port).Bytes(m.client_host).Require(is_word(m.client_host));
    if (io.Continues(true)) io.Value(m.challenge);
    if (io.Continues(true)) {
      io.U64(m.run_number).U64(m.known.run.number).U64(m.known.run.nonce).Bits(m.known.goes_on);
      io.U64(m.known.linked_ms).Bytes(m.known.at).Require(is_word(m.known.at));
    }
    if (io.Continues(m.client_tls_port != 0) && !IsBeforeRelease03(m)) io.U16(m.client_tls_port);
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

// Whether the sender runs release 0.1 or 0.2.
inline bool IsBeforeRelease03(const Hello& hello) {
  return (hello.flags & kFlagsOfRelease03) != kFlagsOfRelease03;
}

// Returns the newest version that both speak, or nullopt if there is none.
inline std::optional<uint16_t> CommonProtocol(const Hello& a, const Hello& b) {
  const uint16_t newest = std::min(a.newest_protocol, b.newest_protocol);
  if (newest < std::max(a.oldest_protocol, b.oldest_protocol)) return std::nullopt;
  return newest;
}

}  // namespace cartwheel::cluster
