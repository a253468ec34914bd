// The messages that forward a client's command from its gateway to a coordinator, and bring the
// reply back. Further messages tell a gateway whether a node takes commands, and what its time is.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/record/container.h"
#include "cluster/record/own_writes.h"
#include "cluster/record/session_context.h"
#include "cluster/record/value.h"
#include "cluster/wire/message_kind.h"

namespace cartwheel::cluster {

// What a client's connection has seen of the keys of one command.
struct SeenOfKeys {
  struct Named {
    Database database = 0;
    std::string key{};
    Seen seen{};

    static void Fields(auto& io, auto& m) {
      io.DatabaseNumber(m.database).Bytes(m.key).Value(m.seen);
    }
    bool operator==(const Named&) const = default;
  };
  // The most keys in `named`. A connection does not remember more keys than this.
  static constexpr size_t kMostNamed = SessionContext::kMaxKeys;

  Seen of_only_key{};          // used if the command has exactly one key
  std::vector<Named> named{};  // used if the command has several keys

  bool empty() const { return of_only_key.empty() && named.empty(); }
  // Returns nullptr if the key is not among the named ones.
  const Seen* Find(const KeyRef& ref) const;
  void Learn(const KeyRef& ref, const Seen& seen, bool is_only_key);
  // Writes or reads the list `named`, which is at the end of a message and is left out if empty.
  static void NamedFields(auto& io, bool is_there, auto& named) {
    io.If(is_there, named, [&](auto& list) { io.List(list, kMostNamed).Require(!list.empty()); });
  }
  bool operator==(const SeenOfKeys&) const = default;
};

// The place of a command in a *line*: a connection's unanswered commands to one team. The receiver
// runs a command only after the one before it.
struct LinePlace {
  uint64_t line = 0;    // 0 if the command is in none
  uint64_t number = 0;  // of this command, and not 0
  uint64_t before = 0;  // the number of the one before it; 0 begins the line anew

  bool operator==(const LinePlace&) const = default;
};

// A client's command, which its gateway sends to the coordinator.
//
// If no reply comes, the gateway finally answers its client with an error. A command that ran after
// that could replace what a client has written since. So the command makes its changes within
// `within_us` after `sent_us`, or not at all. `sent_us` is the time of sending on the receiver's
// monotonic clock, as the sender estimates it. So the limit includes the time that the message
// spends in the sender's queue, in the network, and in the socket of a paused receiver.
struct Forward {
  // The number of this command, which grows within one run of the gateway's process. A message that
  // repeats a number is dropped.
  uint64_t sequence = 0;
  Database database = 0;
  uint8_t resp = 2;  // the protocol in which the client is to be answered: 2 or 3
  Levels levels{};
  SeenOfKeys session{};
  std::vector<std::string_view> arguments{};  // the command's name first
  int64_t sent_us = 0;
  // A `within_us` of 0 means no time limit: the sender does not know the receiver's clock yet.
  int64_t within_us = 0;
  // For a script, the ACL user with whose rights it runs. It is empty if that user may do
  // everything.
  std::optional<std::string_view> user{};
  // A gateway of release 0.4 says so that its earlier writes have to run first. It is never set
  // together with `user`.
  bool follows = false;
  // The time that the versions of a plain SET get, by which the gateway knows these versions. It is
  // never set together with `user`.
  Hlc stamp{};
  // Whether the command needs a lease or the term of its team. Otherwise it is sloppy.
  bool is_exact = false;
  // Whether the sender has looked for the command's way, and looks again if it is refused.
  bool is_relayed = false;
  uint8_t relays = 0;  // how many nodes have passed the command on for its gateway
  // The remaining fields are set only together with `is_exact`.
  LinePlace place{};
  bool wants_version = false;  // in the summary of the reply
  bool no_touch = false;       // the client has sent CLIENT NO-TOUCH ON
  // The gateway has to learn which keys a script reads, for CLIENT TRACKING. So a script that reads
  // an undeclared key ends with Status::kSpans.
  bool tracks_reads = false;
  // Unless it is 0, the long arguments have come ahead, in the ForwardParts of this number. They
  // are empty here, and `long_sizes` has the size of each argument that is long, and 0 for each
  // other.
  uint64_t parts = 0;
  std::vector<uint64_t> long_sizes{};

  static constexpr uint8_t kMostRelays = 2;

  // The type number of a Forward that has `sent_us` and `within_us`.
  static constexpr uint8_t kTimedType = 51;
  static constexpr bool kComesInRuns = true;
  static void Fields(auto& io, auto& m) {
    if (io.HasType(kTimedType, m.within_us != 0)) {
      io.Microseconds(m.sent_us).Microseconds(m.within_us).Require(m.within_us > 0);
    } else {
      io.Set(m.sent_us, 0).Set(m.within_us, 0);
    }
    io.U64(m.sequence).DatabaseNumber(m.database).U8(m.resp).Require(m.resp == 2 || m.resp == 3);
    io.Value(m.levels).Value(m.session.of_only_key).List(m.arguments).Require(!m.arguments.empty());
    bool has_user = m.user.has_value();
    bool follows = m.follows && !has_user;
    bool has_stamp = m.stamp != Hlc{} && !has_user;
    bool has_named = !m.session.named.empty();
    bool once = m.relays == 1;
    bool twice = m.relays == 2;
    io.LastBits(has_user, follows, has_stamp, has_named, m.is_exact, m.is_relayed, once, twice);
    io.Set(m.follows, follows).Require(!once || !twice).Set(m.relays, twice ? 2 : once ? 1 : 0);
    io.Require(!has_user || (!follows && !has_stamp));
    io.If(has_user, m.user, [&](auto& user) { io.Bytes(user); });
    io.If(has_stamp, m.stamp.bits,
          [&](auto& bits) { io.U64(bits).Require(bits != 0 && bits <= kMaxDotNumber); });
    SeenOfKeys::NamedFields(io, has_named, m.session.named);
    const auto has_more = [&m] {
      return m.place.line != 0 || m.wants_version || m.no_touch || m.tracks_reads || m.parts != 0;
    };
    const bool continues = io.Continues(has_more());
    if (continues) {
      io.Varint(m.place.line).Varint(m.place.number).Varint(m.place.before);
      io.Bits(m.wants_version, m.no_touch, m.tracks_reads);
    } else {
      io.Set(m.place, LinePlace{}).Set(m.wants_version, false);
      io.Set(m.no_touch, false).Set(m.tracks_reads, false);
    }
    if (io.Continues(m.parts != 0)) {
      io.U64(m.parts).ListOf(m.long_sizes, [&](auto& size) { io.Varint(size); });
      io.Require(m.parts != 0 && m.long_sizes.size() == m.arguments.size());
    } else {
      io.Set(m.parts, 0).Set(m.long_sizes, std::vector<uint64_t>());
    }
    io.Require(continues == has_more() && (m.is_exact || !continues));
  }
  bool operator==(const Forward&) const = default;
};
constexpr MessageKind<Forward> KindOf(MessageType<6>) {
  return {"Forward", Taker::kServer};
}
constexpr MessageKind<Forward> KindOf(MessageType<Forward::kTimedType>) {
  return KindOf(MessageType<6>{});
}

// The next bytes of the long arguments of a Forward that is yet to come. In one frame they would
// hold up both nodes, and all other messages between them.
struct ForwardPart {
  uint64_t number = 0;  // another one begins the arguments of another command
  uint64_t total_bytes = 0;
  uint64_t offset = 0;
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.number).Varint(m.total_bytes).Varint(m.offset).Bytes(m.bytes);
  }
  bool operator==(const ForwardPart&) const = default;
};
constexpr MessageKind<ForwardPart> KindOf(MessageType<92>) {
  return {"ForwardPart", Taker::kServer};
}

// A coordinator asks the sender of a Forward for a new window, since the command works in slices
// and has outlasted its window. A sender that has given the command up does not answer.
struct AskWindow {
  uint64_t sequence = 0;

  static void Fields(auto& io, auto& m) { io.U64(m.sequence); }
  bool operator==(const AskWindow&) const = default;
};
constexpr MessageKind<AskWindow> KindOf(MessageType<93>) {
  return {"AskWindow", Taker::kServer};
}

// The answer to AskWindow. Its fields replace those of the Forward.
struct NewWindow {
  uint64_t sequence = 0;
  int64_t sent_us = 0;
  int64_t within_us = 0;

  static void Fields(auto& io, auto& m) {
    io.U64(m.sequence).Microseconds(m.sent_us).Microseconds(m.within_us);
  }
  bool operator==(const NewWindow&) const = default;
};
constexpr MessageKind<NewWindow> KindOf(MessageType<94>) {
  return {"NewWindow", Taker::kServer};
}

// The outcome of a command, for the nodes that handle its reply. It is sent beside the reply's
// bytes, so that only the client has to parse these. The numbers are part of the protocol.
enum class Status : uint8_t {
  kDone = 0,
  kEmpty = 1,  // the reply is a null: there was nothing to show or to take
  // The remaining values are errors. The command has changed nothing, except perhaps with
  // kUncertain.
  kError = 2,
  kWrongType = 3,
  kUncertain = 4,
  kRetry = 5,  // the node could not get a term; another attempt may succeed
  kSpans = 6,  // the command needs keys of other teams, and has to run as a spanning block
};
inline constexpr Status kLastStatus = Status::kSpans;

struct ReplySummary {
  Status status = Status::kDone;
  int64_t integer = 0;  // the reply, if that is an integer
  // Of an exact read that was asked for it: the sum of Replica::VersionOf of its keys. Otherwise 0.
  uint64_t version = 0;
  // With a version: the keys had these values together, in the turn that has read them.
  bool is_snapshot = false;

  bool is_error() const { return status >= Status::kError; }
  bool may_have_written() const { return !is_error() || status == Status::kUncertain; }
  bool operator==(const ReplySummary&) const = default;
};

struct ForwardReply {
  uint64_t sequence = 0;
  std::string_view reply{};          // the reply in RESP, as the client gets it
  SeenOfKeys seen{};                 // what the client has seen of the keys once it has this reply
  std::vector<WriteRange> writes{};  // the command's writes, as OwnWrites::Ranges returns them
  ReplySummary summary{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.sequence).Value(m.seen.of_only_key).Writes(m.writes).Bytes(m.reply);
    io.U8(m.summary.status).Require(m.summary.status <= kLastStatus).Varint(m.summary.integer);
    const auto has_more = [&m] { return !m.seen.named.empty() || m.summary.version != 0; };
    const bool continues = io.Continues(has_more());
    io.If(continues, m.seen.named, [&](auto& list) { io.List(list, SeenOfKeys::kMostNamed); });
    io.If(io.Continues(m.summary.version != 0), m.summary.version, [&](auto& version) {
      io.U64(version).Require(version != 0).LastBits(m.summary.is_snapshot);
    });
    io.Require(continues == has_more());
  }
  bool operator==(const ForwardReply&) const = default;
};
constexpr MessageKind<ForwardReply> KindOf(MessageType<7>) {
  return {"ForwardReply", Taker::kServer};
}

// Asks for a WritesEnded with the same number, once the writes that the receiver has begun so far
// wait for no owner any more.
struct AwaitWrites {
  uint64_t number = 0;

  static void Fields(auto& io, auto& m) { io.Varint(m.number); }
  bool operator==(const AwaitWrites&) const = default;
};
constexpr MessageKind<AwaitWrites> KindOf(MessageType<86>) {
  return {"AwaitWrites", Taker::kServer};
}

struct WritesEnded {
  uint64_t number = 0;

  static void Fields(auto& io, auto& m) { io.Varint(m.number); }
  bool operator==(const WritesEnded&) const = default;
};
constexpr MessageKind<WritesEnded> KindOf(MessageType<87>) {
  return {"WritesEnded", Taker::kServer};
}

// The sender has finished waiting for its links after its start, and now takes forwarded commands.
struct Started {
  static void Fields(auto& /*io*/, auto& /*m*/) {}
  bool operator==(const Started&) const = default;
};
constexpr MessageKind<Started> KindOf(MessageType<65>) {
  return {"Started", Taker::kServer};
}

// The sender is about to stop. For as long as this link lasts, the receiver chooses other nodes as
// coordinators.
struct Stopping {
  static void Fields(auto& /*io*/, auto& /*m*/) {}
  bool operator==(const Stopping&) const = default;
};
constexpr MessageKind<Stopping> KindOf(MessageType<66>) {
  return {"Stopping", Taker::kServer};
}

// The answer to Stopping: the sender has the replies to all commands that it has forwarded to the
// receiver.
struct Released {
  static void Fields(auto& /*io*/, auto& /*m*/) {}
  bool operator==(const Released&) const = default;
};
constexpr MessageKind<Released> KindOf(MessageType<67>) {
  return {"Released", Taker::kServer};
}

// The times on the sender's clocks (see cluster_clock.h). A node sends this message with each Pong,
// and as soon as a link is up.
struct Clocks {
  int64_t monotonic_us = 0;
  int64_t unix_ms = 0;

  static void Fields(auto& io, auto& m) {
    constexpr int64_t kMicrosPerMilli = 1000;
    int64_t unix_us = m.unix_ms * kMicrosPerMilli;
    io.Microseconds(m.monotonic_us).Microseconds(unix_us).Require(unix_us % kMicrosPerMilli == 0);
    io.Set(m.unix_ms, unix_us / kMicrosPerMilli);
  }
  bool operator==(const Clocks&) const = default;
};
constexpr MessageKind<Clocks> KindOf(MessageType<50>) {
  return {"Clocks", Taker::kServer};
}

}  // namespace cartwheel::cluster
