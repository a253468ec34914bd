// The messages by which a coordinator writes to replicas and reads from them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/refusal.h"
#include "cluster/base/scan_place.h"
#include "cluster/base/slot.h"
#include "cluster/record/block_record.h"
#include "cluster/record/container.h"
#include "cluster/record/container_digest.h"
#include "cluster/record/delta.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/own_writes.h"
#include "cluster/record/value.h"
#include "cluster/wire/message_kind.h"
#include "cluster/wire/page_reads.h"

namespace cartwheel::cluster {

// Sends a copy of a key, for a write or a read repair. The receiver merges the copy into its
// replica. If `hint_for` is set, the receiver is a stand-in, and keeps a hint for that owner.
struct Replicate {
  RequestId id{};
  KeyRef ref{};
  uint64_t epoch = 0;  // the partition's epoch, as the sender knows it
  // The actor that the sender expects the receiver's vnode to have. A vnode with another actor
  // refuses the copy, since it may lack writes that it had under `target`. For a stand-in, whose
  // actor does not matter, `target` is empty.
  ActorId target{};
  NodeId hint_for = kNoNode;
  bool wants_durable = false;  // the receiver syncs its log before it answers
  DotList dots{};              // the dots of the writes that the copy brings
  Container container{};
  std::optional<Delta> delta{};  // with a delta, `container` has only what has changed
  // The receiver applies the delta directly to the stored bytes (delta.h).
  bool is_in_place = false;
  bool passes_on = false;  // the receiver sends the copy to the other owners of its region

  static constexpr bool kComesInRuns = true;
  static void HeadFields(auto& io, auto& m) {
    bool unused = false;
    bool unused_too = false;
    io.U64(m.id).Value(m.ref).Varint(m.epoch).U64(m.target).U64(m.hint_for);
    io.Bits(m.wants_durable, unused, unused_too, m.is_in_place, m.passes_on);
    io.Require(!unused && !unused_too);
    io.List(m.dots);
  }
  static void Fields(auto& io, auto& m) {
    HeadFields(io, m);
    io.Value(m.container).LastDelta(m.delta, m.is_in_place).Require(m.delta || !m.is_in_place);
  }
  bool operator==(const Replicate&) const = default;
};
constexpr MessageKind<Replicate> KindOf(MessageType<2>) {
  return {"Replicate"};
}

struct ReplicateReply {
  RequestId id{};
  Refusal refusal = Refusal::kNone;
  bool durable = false;
  ActorId actor{};  // the present actor of the sender's vnode

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.refusal).Bits(m.durable).U64(m.actor);
  }
  bool operator==(const ReplicateReply&) const = default;
};
constexpr MessageKind<ReplicateReply> KindOf(MessageType<3>) {
  return {"ReplicateReply"};
}

struct Read {
  RequestId id{};
  KeyRef ref{};
  uint64_t epoch = 0;  // the partition's epoch, as the sender knows it
  // Dots that the client's connection has seen; the reply says which of them the replica has
  // received.
  DotList session_dots{};
  // The digest of the sender's container. A complete replica with the same digest leaves its
  // container out of the reply. A replica that rebuilds ignores the digest.
  std::optional<ContainerDigest> known{};
  std::optional<PagesAsked> pages{};

  static void Fields(auto& io, auto& m) {
    bool has_known = m.known.has_value();
    io.U64(m.id).Value(m.ref).Varint(m.epoch).List(m.session_dots);
    io.Bits(has_known);
    io.If(has_known, m.known, [&](auto& digest) { io.U64(digest.low).U64(digest.high); });
    io.Last(m.pages);
  }
  bool operator==(const Read&) const = default;
};
constexpr MessageKind<Read> KindOf(MessageType<4>) {
  return {"Read"};
}

struct ReadReply {
  RequestId id{};
  Refusal refusal = Refusal::kNone;  // with a refusal the other fields mean nothing
  bool complete = false;             // the replica does not rebuild
  ActorId actor{};
  DotList received{};  // those of Read::session_dots that the replica has received
  // The replica is complete, and its container has the digest Read::known, so it is left out.
  bool as_known = false;
  // If this is empty and `as_known` is false, the replica has no record of the key.
  std::optional<Container> container{};
  std::optional<PagesTold> pages{};  // set if Read::pages asked for pages, and the record is a root
  IntentState intent = IntentState::kNone;

  static void Fields(auto& io, auto& m) {
    bool has_container = m.container && !m.as_known;
    bool is_pending = m.intent >= IntentState::kPending;
    bool is_passable = m.intent == IntentState::kPassable;
    io.U64(m.id).Value(m.refusal).Bits(m.complete, is_passable, is_pending);
    io.Require(!is_pending || !is_passable);
    io.Set(m.intent, is_pending    ? IntentState::kPending
                     : is_passable ? IntentState::kPassable
                                   : IntentState::kNone);
    io.U64(m.actor).List(m.received);
    io.Bits(m.as_known, has_container).Require(!m.as_known || !has_container);
    io.If(has_container, m.container, [&](auto& container) { io.Value(container); });
    io.Last(m.pages);
  }
  bool operator==(const ReadReply&) const = default;
};
constexpr MessageKind<ReadReply> KindOf(MessageType<5>) {
  return {"ReadReply"};
}

// Asks for about `count` keys of a database, in store order (Replica::List). The keys are from the
// range that begins at the position `from` and ends before `until`. A KeyList answers.
struct ListKeys {
  RequestId id{};
  uint64_t epoch = 0;  // the largest epoch of the partitions in the range, as the sender knows them
  Database database = 0;
  ScanPlace from = 0;
  ScanPlace until = 0;
  uint64_t count = 0;  // with 0 the sender only wants the number of the database's keys

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Varint(m.epoch).DatabaseNumber(m.database).U64(m.from).U64(m.until);
    io.Varint(m.count).Require(m.from < m.until && m.until <= kEndPlace);
  }
  bool operator==(const ListKeys&) const = default;
};
constexpr MessageKind<ListKeys> KindOf(MessageType<11>) {
  return {"ListKeys"};
}

struct KeyList {
  RequestId id{};
  uint64_t epoch = 0;          // the largest epoch of the partitions in the range, as in ListKeys
  bool complete = false;       // the sender rebuilds none of the partitions that it has listed
  uint64_t database_keys = 0;  // the number of the replica's keys in the whole database
  ScanPlace next = 0;          // the first place that is not listed
  std::vector<std::string_view> keys{};
  bool is_flushing = false;  // a flush of the database has intents at the sender
  // Whether the list has every acknowledged key of its range. For a question without a count:
  // whether `database_keys` has every such key of the sender's partitions.
  bool has_leases = false;

  static void Fields(auto& io, auto& m) {
    io.U64(m.id)
        .Varint(m.epoch)
        .Bits(m.complete, m.is_flushing, m.has_leases)
        .Varint(m.database_keys);
    io.U64(m.next).Require(m.next <= kEndPlace).List(m.keys);
  }
  bool operator==(const KeyList&) const = default;
};
constexpr MessageKind<KeyList> KindOf(MessageType<12>) {
  return {"KeyList"};
}

// Asks for the partitions in which the receiver has received all of `writes`. These are sorted as
// OwnWrites::Ranges returns them. A ReceivedReply answers.
struct AskReceived {
  RequestId id{};
  std::vector<WriteRange> writes{};
  bool on_disk = false;  // the receiver syncs its log before it answers

  static void Fields(auto& io, auto& m) { io.U64(m.id).Writes(m.writes).LastBits(m.on_disk); }
  bool operator==(const AskReceived&) const = default;
};
constexpr MessageKind<AskReceived> KindOf(MessageType<19>) {
  return {"AskReceived"};
}

struct ReceivedReply {
  RequestId id{};
  // The sender owns these partitions, is complete in them, and has the writes that were asked for.
  std::vector<Partition> held{};

  static void Fields(auto& io, auto& m) { io.U64(m.id).Ascending(m.held); }
  bool operator==(const ReceivedReply&) const = default;
};
constexpr MessageKind<ReceivedReply> KindOf(MessageType<20>) {
  return {"ReceivedReply"};
}

// Whether `frames` consists only of complete, valid frames of messages that a Together may contain.
bool MayBeTogether(std::string_view frames);

// Several messages that the receiver handles as one unit, so that no client sees the effects of
// only some of them.
struct Together {
  std::string_view frames{};  // the messages' frames; FramesOf returns them one by one

  static void Fields(auto& io, auto& m) {
    io.Bytes(m.frames).Require([&] { return MayBeTogether(m.frames); });
  }
  bool operator==(const Together&) const = default;
};
constexpr MessageKind<Together> KindOf(MessageType<52>) {
  return {"Together"};
}

}  // namespace cartwheel::cluster
