// Messages that bring a client's command from the node that the client is connected to, the
// gateway, to one that can coordinate it, and its reply back.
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
  // A connection remembers no more.
  static constexpr size_t kMostNamed = SessionContext::kMaxKeys;

  Seen of_only_key{};          // if the command has one key
  std::vector<Named> named{};  // otherwise. Release 0.3 is not sent them

  bool empty() const { return of_only_key.empty() && named.empty(); }
  // Returns nullptr if the key is not among the named ones.
  const Seen* Find(const KeyRef& ref) const;
  void Learn(const KeyRef& ref, const Seen& seen, bool is_only_key);
  // The named keys stand at the end of a message, and only if there are any.
  static void NamedFields(auto& io, bool is_there, auto& named) {
    io.If(is_there, named, [&](auto& list) { io.List(list, kMostNamed).Require(!list.empty()); });
  }
  bool operator==(const SeenOfKeys&) const = default;
};

// From the gateway to the coordinator.
//
// The gateway answers its client in any case, in the end with an error. So a command makes its
// changes within `within_us` after `sent_us`, or not at all. Otherwise it could replace what a
// client has written since. `sent_us` is a time of the receiver's monotonic clock, as far as the
// sender knows that clock. So the time that the message waits in the sender's queue, on its way,
// and in the socket of a process that stands still counts too.
struct Forward {
  // Ascends within one run of the gateway. The same number again asks for the same result.
  uint64_t sequence = 0;
  Database database = 0;
  uint8_t resp = 2;  // the protocol in which the client is to be answered: 2 or 3
  Levels levels{};
  SeenOfKeys session{};
  std::vector<std::string_view> arguments{};  // the command's name first
  int64_t sent_us = 0;
  int64_t within_us = 0;  // 0: no limit, as the sender does not know the receiver's clock yet
  // The user whose rights a script has, unless that user may do everything.
  std::optional<std::string_view> user{};
  // Its client has an earlier write of the key under way, which has to run first. Never with a
  // user.
  bool follows = false;
  // The time that the versions of a plain SET get, by which the gateway can retract them
  // (record/retraction.h). Never with a user, nor to release 0.3.
  Hlc stamp{};

  static constexpr uint8_t kTimedType = 51;  // with sent_us and within_us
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
    io.LastBits(has_user, follows, has_stamp, has_named).Set(m.follows, follows);
    io.Require(!has_user || (!follows && !has_stamp));
    io.If(has_user, m.user, [&](auto& user) { io.Bytes(user); });
    io.If(has_stamp, m.stamp.bits,
          [&](auto& bits) { io.U64(bits).Require(bits != 0 && bits <= kMaxDotNumber); });
    SeenOfKeys::NamedFields(io, has_named, m.session.named);
  }
  bool operator==(const Forward&) const = default;
};
constexpr MessageKind<Forward> KindOf(MessageType<6>) {
  return {"Forward", Taker::kServer};
}
constexpr MessageKind<Forward> KindOf(MessageType<Forward::kTimedType>) {
  return KindOf(MessageType<6>{});
}

// What a reply means to the nodes that handle it. It travels beside the reply's bytes, which are
// for the client alone. The numbers are part of the protocol.
enum class Status : uint8_t {
  kDone = 0,
  kEmpty = 1,  // a null: there was nothing to show or to take
  // Errors. Nothing was changed, unless the status is kUncertain.
  kError = 2,
  kWrongType = 3,
  kUncertain = 4,
  kRetry = 5,     // the node could not get a term; another attempt may succeed
  kTooLarge = 6,  // a key of another node is too large to be borrowed
};
inline constexpr Status kLastStatus = Status::kTooLarge;

struct ReplySummary {
  Status status = Status::kDone;
  int64_t integer = 0;  // the reply, if that is an integer

  bool is_error() const { return status >= Status::kError; }
  bool may_have_written() const { return !is_error() || status == Status::kUncertain; }
  bool operator==(const ReplySummary&) const = default;
};

struct ForwardReply {
  uint64_t sequence = 0;
  std::string_view reply{};          // RESP, as the client gets it
  SeenOfKeys seen{};                 // what the client has seen with this reply
  std::vector<WriteRange> writes{};  // the command's writes, as OwnWrites::Ranges has them
  ReplySummary summary{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.sequence).Value(m.seen.of_only_key).Writes(m.writes).Bytes(m.reply);
    io.U8(m.summary.status).Require(m.summary.status <= kLastStatus).Varint(m.summary.integer);
    SeenOfKeys::NamedFields(io, io.Continues(!m.seen.named.empty()), m.seen.named);
  }
  bool operator==(const ForwardReply&) const = default;
};
constexpr MessageKind<ForwardReply> KindOf(MessageType<7>) {
  return {"ForwardReply", Taker::kServer};
}

// The sender has waited for its links, and takes commands.
struct Started {
  static void Fields(auto& /*io*/, auto& /*m*/) {}
  bool operator==(const Started&) const = default;
};
constexpr MessageKind<Started> KindOf(MessageType<65>) {
  return {"Started", Taker::kServer};
}

// The sender is about to stop, so the receiver chooses other coordinators while this link stands.
struct Stopping {
  static void Fields(auto& /*io*/, auto& /*m*/) {}
  bool operator==(const Stopping&) const = default;
};
constexpr MessageKind<Stopping> KindOf(MessageType<66>) {
  return {"Stopping", Taker::kServer};
}

// The answer to Stopping: the sender has the replies to all that it has passed to the receiver.
struct Released {
  static void Fields(auto& /*io*/, auto& /*m*/) {}
  bool operator==(const Released&) const = default;
};
constexpr MessageKind<Released> KindOf(MessageType<67>) {
  return {"Released", Taker::kServer};
}

// What the sender's clocks show: cluster_clock.h. With each Pong, and as soon as a link is there.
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
