// What makes a struct a message between nodes:
//
//   struct Ping {
//     uint64_t nonce = 0;
//     static void Fields(auto& io, auto& m) { io.U64(m.nonce); }
//     bool operator==(const Ping&) const = default;
//   };
//   constexpr MessageKind<Ping> KindOf(MessageType<8>) { return {"Ping"}; }
//
// Fields defines the message's format, for both writing and reading (message_fields.h). KindOf
// gives the message its type number and its name, and puts it into the variant Message (message.h).
// A type number is never reused for another kind, and two kinds with one number do not compile.
// Earlier releases have used 61, 62 and 74.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace cartwheel::cluster {

// The id of a request. The asking node chooses it, and the answer repeats it. It is unique within
// one connection.
enum class RequestId : uint64_t {};

inline constexpr size_t kMessageTypes = 128;

template <size_t kNumber>
  requires(kNumber < kMessageTypes)
struct MessageType {};

// The layer that handles a kind of message: the cluster's Node, or the server. For a kind with
// kNode, exactly one part of the Node must have an `On(NodeId, const M&, Time)`, or the Node does
// not compile.
enum class Taker : uint8_t { kNode, kServer };

template <typename M>
struct MessageKind {
  using Struct = M;
  std::string_view name;  // the kind's name, as error messages show it
  Taker taker = Taker::kNode;
};

}  // namespace cartwheel::cluster
