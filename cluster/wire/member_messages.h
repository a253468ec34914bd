// The messages by which members watch each other, and agree on who they are.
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
  uint64_t nonce = 0;  // of the ping

  static void Fields(auto& io, auto& m) { io.U64(m.nonce); }
  bool operator==(const Pong&) const = default;
};
constexpr MessageKind<Pong> KindOf(MessageType<9>) {
  return {"Pong"};
}

// A member's state. The member sends it to all linked members at each change, and on each new link.
// It also repeats the state now and then, since a failed commit takes messages back.
struct MemberNews {
  uint64_t epoch = 0;  // of the sender's topology
  bool holds_keys = false;
  bool drained = false;  // the sender keeps no records for other nodes
  uint64_t keys = 0;
  uint64_t bytes = 0;  // of keys and values, about
  // The partitions that move to the sender (MoveStep::kPrepare), and that it has in full.
  std::vector<Partition> arrived{};
  // Why the sender cannot take the partitions that move to it, as a part of a line for people.
  std::string trouble{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.epoch).Bits(m.holds_keys).Bits(m.drained).Varint(m.keys).Varint(m.bytes);
    io.Ascending(m.arrived).Bytes(m.trouble);
    io.Require(std::ranges::all_of(m.trouble, [](char c) { return c >= ' ' && c <= '~'; }));
  }
  bool operator==(const MemberNews&) const = default;
};
constexpr MessageKind<MemberNews> KindOf(MessageType<14>) {
  return {"MemberNews", Taker::kServer};
}

// A message between the members' registers (register_codec.h).
struct RegisterTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const RegisterTalk&) const = default;
};
constexpr MessageKind<RegisterTalk> KindOf(MessageType<15>) {
  return {"RegisterTalk", Taker::kServer};
}

// A node's request to join, or the answer (join.h). It is the first message on a connection, or a
// member passes it on over a link.
struct JoinTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const JoinTalk&) const = default;
};
constexpr MessageKind<JoinTalk> KindOf(MessageType<16>) {
  return {"JoinTalk", Taker::kServer};
}

// A message between the members' failure detectors, where a datagram would not do (swim_codec.h).
struct SwimTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const SwimTalk&) const = default;
};
constexpr MessageKind<SwimTalk> KindOf(MessageType<18>) {
  return {"SwimTalk"};
}

}  // namespace cartwheel::cluster
