// The messages that tell other nodes what the clients of one node do: what they publish, which
// scripts and libraries they load, which keys they wait for, and what they subscribe to.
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
  bool shard = false;  // sent by SPUBLISH, whose channels are separate from those of PUBLISH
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
  std::string_view name{};  // the script's SHA-1 in lower case, or "fcall:" and a function's name

  static void Fields(auto& io, auto& m) { io.Bytes(m.name); }
  bool operator==(const AskScript&) const = default;
};
constexpr MessageKind<AskScript> KindOf(MessageType<53>) {
  return {"AskScript", Taker::kServer};
}

// The answer to AskScript. It is also sent unasked when a client has loaded a script. If `name` is
// that of a function, `body` is empty, and a TellLibrary with the function's library comes first.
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

// A client of the sender has sent SCRIPT FLUSH, so the receiver forgets all its scripts too.
struct ForgetScripts {
  static void Fields(auto& /*io*/, auto& /*m*/) {}
  bool operator==(const ForgetScripts&) const = default;
};
constexpr MessageKind<ForgetScripts> KindOf(MessageType<55>) {
  return {"ForgetScripts", Taker::kServer};
}

// The latest version that the sender knows of a library of functions. A node sends it to all peers
// when a client has changed the library, and to each peer that gets a new link.
struct TellLibrary {
  std::string_view name{};
  // `time_ms` and `node` order the versions of a library, and the larger pair wins. They say about
  // when (in Unix milliseconds) and at which node the version was made.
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

// A client of the sender is blocked, as by BLPOP, on a key that the receiver coordinates. With
// `is_over`, the message says that this client waits no longer.
struct AwaitKey {
  uint64_t wait = 0;  // the id of the wait at the sender
  KeyRef ref{};
  // The Unix time at which the wait began; the client that has waited longest is served first.
  uint64_t since_ms = 0;
  bool is_over = false;
  Type type = Type::kList;       // the type that the client waits for: list, sorted set or stream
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

// The answer to an AwaitKey: the key now has something that the client of the wait `wait` can take.
struct KeyReady {
  uint64_t wait = 0;
  KeyRef ref{};

  static void Fields(auto& io, auto& m) { io.U64(m.wait).Value(m.ref); }
  bool operator==(const KeyReady&) const = default;
};
constexpr MessageKind<KeyReady> KindOf(MessageType<58>) {
  return {"KeyReady", Taker::kServer};
}

// The records of ACL users, as the server encodes them. On a new link a node sends the records of
// all users.
struct TellUsers {
  std::string_view records{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.records); }
  bool operator==(const TellUsers&) const = default;
};
constexpr MessageKind<TellUsers> KindOf(MessageType<64>) {
  return {"TellUsers", Taker::kServer};
}

// ---- subscribers, monitors and scripts at other nodes

// The kind of a name that a client subscribes to. The numbers are part of the protocol between
// nodes.
enum class ChannelKind : uint8_t { kChannel = 0, kPattern = 1, kShard = 2 };
inline constexpr size_t kChannelKinds = 3;

// What the sender's clients subscribe to, monitor and track. On a new link the sender lists all
// names that have subscribers. Later it lists only the names whose count has changed.
struct TellSubscribers {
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
  uint64_t round = 0;  // if it is not 0, the receiver confirms this round with an SubscribersKnown
  // A client of the sender runs MONITOR, so the sender wants Monitored messages.
  bool monitors = false;
  // The sender has a tracking client or a Redis replica, so it wants KeysChanged messages.
  bool tracks = false;
  // The sender is out of memory, so the scripts that it forwards are treated as out of memory too.
  bool is_full = false;
  // The sender's option slowlog-log-slower-than: the receiver reports slower calls in a SlowCall.
  // It is negative if the sender logs nothing.
  int64_t slow_us = 0;
  std::vector<Count> counts{};

  static void Fields(auto& io, auto& m) {
    io.Varint(m.round).Bits(m.monitors).Bits(m.tracks).Bits(m.is_full);
    io.U64(m.slow_us).List(m.counts);
  }
  bool operator==(const TellSubscribers&) const = default;
};
constexpr MessageKind<TellSubscribers> KindOf(MessageType<70>) {
  return {"TellSubscribers", Taker::kServer};
}

// The answer to a TellSubscribers: the sender has applied all of these messages up to that of
// `round`.
struct SubscribersKnown {
  uint64_t round = 0;

  static void Fields(auto& io, auto& m) { io.Varint(m.round); }
  bool operator==(const SubscribersKnown&) const = default;
};
constexpr MessageKind<SubscribersKnown> KindOf(MessageType<71>) {
  return {"SubscribersKnown", Taker::kServer};
}

// A command that has run at the sender, as MONITOR shows it. An empty line, which needs
// kExactProtocol, says that the sender leaves lines out until the next TellSubscribers.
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

// An entry for the receiver's SLOWLOG: a slow command that a script has called at the sender. The
// receiver had forwarded that script to the sender.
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

// ---- changed keys, shared options and long scripts

// Keys that have changed in the sender's replica, and that the receiver does not own. A message
// without keys means that a database is being flushed, so any key may have changed.
struct KeysChanged {
  struct Key {
    std::string_view name{};
    Context::Interval write{};  // the dots of the write that changed the key, as in KeyEvent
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
  // `time_ms` and `node` order the values of an option, and the larger pair wins, as in
  // TellLibrary.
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

// Says whether a script that runs at the sender has exceeded lua-time-limit. The sender sends this
// message each time that state changes.
struct LongScript {
  bool runs = false;
  bool is_function = false;
  bool is_killable = false;
  // The command that started the script, if a client of the receiver has sent that command. For
  // EVAL, this is only the command's name.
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

// A question or an answer about the statistics that operators see. The server encodes it
// (server/stats/report_talk.h).
struct ReportTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const ReportTalk&) const = default;
};
constexpr MessageKind<ReportTalk> KindOf(MessageType<79>) {
  return {"ReportTalk", Taker::kServer};
}

// A message about an index or a search. server/features/search/search_talk.h defines its bytes.
struct SearchTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const SearchTalk&) const = default;
};
constexpr MessageKind<SearchTalk> KindOf(MessageType<91>) {
  return {"SearchTalk", Taker::kServer};
}

// A message about a moment or a backup. server/features/moment/moment_messages.h defines its bytes.
struct MomentTalk {
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bytes(m.bytes); }
  bool operator==(const MomentTalk&) const = default;
};
constexpr MessageKind<MomentTalk> KindOf(MessageType<89>) {
  return {"MomentTalk", Taker::kServer};
}

}  // namespace cartwheel::cluster
