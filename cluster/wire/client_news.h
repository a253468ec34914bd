// What clients of one node have done that other nodes are to know: messages published, scripts and
// libraries of functions loaded, keys that they wait for, what they listen to.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/context.h"
#include "cluster/record/value.h"
#include "cluster/wire/message_kind.h"

namespace cartwheel::cluster {

// A message that a client has published at the sender, for the subscribers at the receiver. A node
// that is not linked at that moment misses it, as Redis's subscribers do.
struct Published {
  bool shard = false;  // by SPUBLISH, whose channels are apart from the others
  std::string_view channel{};
  std::string_view message{};

  static void Fields(auto& io, auto& m) { io.Bits(m.shard).Bytes(m.channel).Bytes(m.message); }
  bool operator==(const Published&) const = default;
};
constexpr MessageKind<Published> KindOf(MessageType<13>) {
  return {"Published", Taker::kServer};
}

// Asks whether the receiver knows a script. The answer is a TellScript.
struct AskScript {
  std::string_view name{};  // its SHA-1 in lower case, or "fcall:" and the name of a function

  static void Fields(auto& io, auto& m) { io.Bytes(m.name); }
  bool operator==(const AskScript&) const = default;
};
constexpr MessageKind<AskScript> KindOf(MessageType<53>) {
  return {"AskScript", Taker::kServer};
}

// The answer to AskScript. It is also sent unasked when a client has loaded a script. For a
// function it has no body: a TellLibrary with the function's library comes before it.
struct TellScript {
  std::string_view name{};
  bool is_known = false;
  std::string_view body{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.name).Bits(m.is_known).Bytes(m.body); }
  bool operator==(const TellScript&) const = default;
};
constexpr MessageKind<TellScript> KindOf(MessageType<54>) {
  return {"TellScript", Taker::kServer};
}

// A client has had all scripts forgotten.
struct ForgetScripts {
  static void Fields(auto& /*io*/, auto& /*m*/) {}
  bool operator==(const ForgetScripts&) const = default;
};
constexpr MessageKind<ForgetScripts> KindOf(MessageType<55>) {
  return {"ForgetScripts", Taker::kServer};
}

// The latest that the sender knows of a library of functions. To all when a client has changed it,
// and to each node that comes to be linked.
struct TellLibrary {
  std::string_view name{};
  // Its version: the larger one holds. Unix milliseconds, about, and the node where it was made.
  uint64_t time_ms = 0;
  NodeId node = kNoNode;
  bool is_deleted = false;
  std::string_view code{};

  static void Fields(auto& io, auto& m) {
    io.Bytes(m.name).U64(m.time_ms).U64(m.node).Bits(m.is_deleted).Bytes(m.code);
  }
  bool operator==(const TellLibrary&) const = default;
};
constexpr MessageKind<TellLibrary> KindOf(MessageType<56>) {
  return {"TellLibrary", Taker::kServer};
}

// A client of the sender waits for something to take from a key that the receiver coordinates, or
// it waits no longer.
struct AwaitKey {
  uint64_t wait = 0;  // the id of the wait at the sender
  KeyRef ref{};
  uint64_t since_ms = 0;  // Unix time: the client that has waited longest comes first
  bool is_over = false;
  Type type = Type::kList;       // that the client takes from; or a sorted set, or a stream
  std::string_view of_stream{};  // which entries the client waits for, as the server encodes it

  static void Fields(auto& io, auto& m) {
    bool is_sorted_set = m.type == Type::kSortedSet;
    bool is_stream = m.type == Type::kStream;
    io.U64(m.wait).Value(m.ref).U64(m.since_ms).Bits(m.is_over);
    io.Bits(is_sorted_set, is_stream).Require(!is_sorted_set || !is_stream);
    if (is_sorted_set) io.Set(m.type, Type::kSortedSet);
    if (is_stream) io.Set(m.type, Type::kStream).Bytes(m.of_stream);
  }
  bool operator==(const AwaitKey&) const = default;
};
constexpr MessageKind<AwaitKey> KindOf(MessageType<57>) {
  return {"AwaitKey", Taker::kServer};
}

// The key has something to take, for the client of this wait.
struct KeyReady {
  uint64_t wait = 0;
  KeyRef ref{};

  static void Fields(auto& io, auto& m) { io.U64(m.wait).Value(m.ref); }
  bool operator==(const KeyReady&) const = default;
};
constexpr MessageKind<KeyReady> KindOf(MessageType<58>) {
  return {"KeyReady", Taker::kServer};
}

// Records of users, as the server's register encodes them. A new link begins with all of them.
struct TellUsers {
  std::string_view records{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.records); }
  bool operator==(const TellUsers&) const = default;
};
constexpr MessageKind<TellUsers> KindOf(MessageType<64>) {
  return {"TellUsers", Taker::kServer};
}

// ---- subscribers, monitors and scripts at other nodes

// What a name of publish/subscribe stands for. The numbers are part of the protocol.
enum class ChannelKind : uint8_t { kChannel = 0, kPattern = 1, kShard = 2 };
inline constexpr size_t kChannelKinds = 3;

// What the sender's clients listen to. A new link begins with all names that have subscribers.
// Later messages have only the names whose count has changed.
struct TellAudience {
  struct Count {
    ChannelKind kind = ChannelKind::kChannel;
    std::string_view name{};
    uint32_t subscribers = 0;

    static void Fields(auto& io, auto& m) {
      io.U8(m.kind).Require(static_cast<size_t>(m.kind) < kChannelKinds);
      io.Bytes(m.name).Varint(m.subscribers);
    }
    bool operator==(const Count&) const = default;
  };
  uint64_t round = 0;     // unless it is 0, the receiver answers with AudienceKnown
  bool monitors = false;  // a client wants the receiver's commands as Monitored
  bool tracks = false;    // a client tracks keys, so the sender wants KeysChanged
  bool is_full = false;   // the sender is out of memory, and so are its clients' scripts
  // The sender's slowlog-log-slower-than, for SlowCall. Negative if the sender logs nothing.
  int64_t slow_us = 0;
  std::vector<Count> counts{};

  static void Fields(auto& io, auto& m) {
    io.Varint(m.round).Bits(m.monitors).Bits(m.tracks).Bits(m.is_full);
    io.U64(m.slow_us).List(m.counts);
  }
  bool operator==(const TellAudience&) const = default;
};
constexpr MessageKind<TellAudience> KindOf(MessageType<70>) {
  return {"TellAudience", Taker::kServer};
}

// The sender has taken in every TellAudience up to the one of this round.
struct AudienceKnown {
  uint64_t round = 0;

  static void Fields(auto& io, auto& m) { io.Varint(m.round); }
  bool operator==(const AudienceKnown&) const = default;
};
constexpr MessageKind<AudienceKnown> KindOf(MessageType<71>) {
  return {"AudienceKnown", Taker::kServer};
}

// A command that has run at the sender, as MONITOR shows it.
struct Monitored {
  std::string_view line{};  // has no line break

  static void Fields(auto& io, auto& m) {
    io.Bytes(m.line).Require(!m.line.contains('\r') && !m.line.contains('\n'));
  }
  bool operator==(const Monitored&) const = default;
};
constexpr MessageKind<Monitored> KindOf(MessageType<72>) {
  return {"Monitored", Taker::kServer};
}

// A call for the receiver's SLOWLOG, by a script that the receiver has forwarded to the sender.
struct SlowCall {
  static constexpr size_t kMostArguments = 32;
  static constexpr size_t kMostArgumentBytes = 256;

  int64_t took_us = 0;
  std::vector<std::string_view> arguments{};  // shortened, as SLOWLOG shows them

  static void Fields(auto& io, auto& m) {
    io.U64(m.took_us).List(m.arguments, kMostArguments);
    for (const std::string_view argument : m.arguments)
      io.Require(argument.size() <= kMostArgumentBytes);
  }
  bool operator==(const SlowCall&) const = default;
};
constexpr MessageKind<SlowCall> KindOf(MessageType<73>) {
  return {"SlowCall", Taker::kServer};
}

// A script has used keys of several slots, at the sender or at another node.
struct SpanningScript {
  uint32_t seconds_ago = 0;

  static void Fields(auto& io, auto& m) { io.Varint(m.seconds_ago); }
  bool operator==(const SpanningScript&) const = default;
};
constexpr MessageKind<SpanningScript> KindOf(MessageType<74>) {
  return {"SpanningScript", Taker::kServer};
}

// ---- changed keys, shared options and long scripts

// Keys that have changed in the sender's replica, and that the receiver does not own. Without
// keys it says that a database is being flushed.
struct KeysChanged {
  struct Key {
    std::string_view name{};
    Context::Interval write{};  // as in KeyEvent
    Database database = 0;

    static void Fields(auto& io, auto& m) {
      io.Bytes(m.name).U64(m.write.actor).Varint(m.write.first).Varint(m.write.last);
      io.U8(m.database);
    }
    bool operator==(const Key&) const = default;
  };
  std::vector<Key> keys{};

  static void Fields(auto& io, auto& m) { io.List(m.keys); }
  bool operator==(const KeysChanged&) const = default;
};
constexpr MessageKind<KeysChanged> KindOf(MessageType<75>) {
  return {"KeysChanged", Taker::kServer};
}

// The latest value that the sender knows of an option that all members share.
struct TellOption {
  std::string_view name{};
  // Its version, as in TellLibrary.
  uint64_t time_ms = 0;
  NodeId node = kNoNode;
  std::string_view value{};

  static void Fields(auto& io, auto& m) {
    io.Bytes(m.name).U64(m.time_ms).U64(m.node).Bytes(m.value);
  }
  bool operator==(const TellOption&) const = default;
};
constexpr MessageKind<TellOption> KindOf(MessageType<76>) {
  return {"TellOption", Taker::kServer};
}

// Whether a script has outrun lua-time-limit at the sender. The sender reports each change.
struct LongScript {
  bool runs = false;
  bool is_function = false;
  bool is_killable = false;
  // The script's command, if a client of the receiver has sent it. For EVAL only its name.
  std::vector<std::string_view> command{};

  static void Fields(auto& io, auto& m) {
    io.Bits(m.runs).Bits(m.is_function).Bits(m.is_killable).List(m.command);
  }
  bool operator==(const LongScript&) const = default;
};
constexpr MessageKind<LongScript> KindOf(MessageType<77>) {
  return {"LongScript", Taker::kServer};
}

// A client of the sender has sent SCRIPT KILL or FUNCTION KILL for the receiver's long script.
struct KillScript {
  bool is_function = false;

  static void Fields(auto& io, auto& m) { io.Bits(m.is_function); }
  bool operator==(const KillScript&) const = default;
};
constexpr MessageKind<KillScript> KindOf(MessageType<78>) {
  return {"KillScript", Taker::kServer};
}

// ---- reports

// What a node tells or asks for the sake of operators, as the server encodes it.
struct ReportTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const ReportTalk&) const = default;
};
constexpr MessageKind<ReportTalk> KindOf(MessageType<79>) {
  return {"ReportTalk", Taker::kServer};
}

}  // namespace cartwheel::cluster
