// The messages by which members check each other's health, and agree on which nodes are members.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/wire/message_kind.h"

namespace cartwheel::cluster {

// Finds out whether the link is alive, and how long an answer takes.
struct Ping {
  uint64_t nonce = 0;  // the sender's monotonic time

  static void Fields(auto& io, auto& m) { io.U64(m.nonce); }
  bool operator==(const Ping&) const = default;
};
constexpr MessageKind<Ping> KindOf(MessageType<8>) {
  return {"Ping"};
}

struct Pong {
  uint64_t nonce = 0;  // the nonce of the Ping that this message answers

  static void Fields(auto& io, auto& m) { io.U64(m.nonce); }
  bool operator==(const Pong&) const = default;
};
constexpr MessageKind<Pong> KindOf(MessageType<9>) {
  return {"Pong"};
}

// A member's state. The member sends it to all linked members at each change, and on each new link.
// It also repeats the state now and then, since the messages of a turn are dropped if the turn's
// commit fails.
struct MemberNews {
  uint64_t epoch = 0;  // the epoch of the sender's topology
  bool holds_keys = false;
  bool drained = false;  // the sender keeps no records for other nodes
  uint64_t keys = 0;
  uint64_t bytes = 0;  // the approximate size of the sender's keys and values
  // The partitions that have arrived at the sender. At MoveStep::kPrepare this means that the
  // sender has all their data, and in a hand-over (decision/hand_over.h) all decisions of the
  // former team.
  std::vector<Partition> arrived{};
  // Why the sender cannot take the partitions that move to it, as a phrase for operators. It is
  // empty if there is no such reason.
  std::string trouble{};
  // The member whose state this is, if it goes to the proposer through a third one. That is so only
  // while all members speak kExactProtocol.
  std::optional<NodeId> of{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.epoch).Bits(m.holds_keys).Bits(m.drained).Varint(m.keys).Varint(m.bytes);
    io.Ascending(m.arrived).Bytes(m.trouble).Last(m.of);
    io.Require(std::ranges::all_of(m.trouble, [](char c) { return c >= ' ' && c <= '~'; }));
  }
  bool operator==(const MemberNews&) const = default;
};
constexpr MessageKind<MemberNews> KindOf(MessageType<14>) {
  return {"MemberNews", Taker::kServer};
}

// A message of the protocol by which the members agree on the topology. register_codec.h has the
// format of `bytes`.
struct RegisterTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const RegisterTalk&) const = default;
};
constexpr MessageKind<RegisterTalk> KindOf(MessageType<15>) {
  return {"RegisterTalk", Taker::kServer};
}

// A node's request to join a cluster, or the answer to it (join.h). The joining node sends it as
// the first message on a connection, instead of a Hello. A member may pass it on over a link.
struct JoinTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const JoinTalk&) const = default;
};
constexpr MessageKind<JoinTalk> KindOf(MessageType<16>) {
  return {"JoinTalk", Taker::kServer};
}

// A gossip message (swim_codec.h) that is sent over a link, where a datagram is not enough.
struct SwimTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const SwimTalk&) const = default;
};
constexpr MessageKind<SwimTalk> KindOf(MessageType<18>) {
  return {"SwimTalk"};
}

}  // namespace cartwheel::cluster
