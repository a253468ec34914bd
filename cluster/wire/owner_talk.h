// The messages that the owners of a partition send each other for local reads (read_leases.h), for
// decisions (decision/), and to acknowledge many copies at once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/slot.h"
#include "cluster/record/horizon.h"
#include "cluster/record/received_dots.h"
#include "cluster/wire/message_kind.h"

namespace cartwheel::cluster {

// A member of release 0.4 wants a lease for these partitions. It asks whether the receiver's
// received dots differ from its own.
struct LeaseRequest {
  struct OfPartition {
    Partition partition = 0;
    uint64_t epoch = 0;
    uint64_t digest = 0;  // the digest of the sender's received dots

    static void Fields(auto& io, auto& m) { io.Value(m.partition).Varint(m.epoch).U64(m.digest); }
    bool operator==(const OfPartition&) const = default;
  };

  uint64_t round = 0;
  std::vector<OfPartition> partitions{};  // sorted by partition

  static void Fields(auto& io, auto& m) {
    io.U64(m.round).Ascending(m.partitions, &OfPartition::partition);
  }
  bool operator==(const LeaseRequest&) const = default;
};
constexpr MessageKind<LeaseRequest> KindOf(MessageType<59>) {
  return {"LeaseRequest"};
}

// The answer to a LeaseRequest. It lists only the partitions in which the sender is complete and
// has the same epoch as the request.
struct LeaseReply {
  struct OfPartition {
    Partition partition = 0;
    // The sender's received dots; left out if their digest equals the one in the request.
    std::optional<ReceivedDots> received{};

    static void Fields(auto& io, auto& m) {
      bool differs = m.received.has_value();
      io.Value(m.partition).Bits(differs).If(differs, m.received, [&](auto& dots) {
        io.Value(dots);
      });
    }
    bool operator==(const OfPartition&) const = default;
  };

  uint64_t round = 0;  // the round of the LeaseRequest, or 0 if the message is sent unasked
  // The sender's writes do not wait for the receiver, so the receiver's lease is revoked.
  bool passes_over = false;
  std::vector<OfPartition> partitions{};  // sorted by partition

  static void Fields(auto& io, auto& m) {
    io.U64(m.round).Bits(m.passes_over).Ascending(m.partitions, &OfPartition::partition);
  }
  bool operator==(const LeaseReply&) const = default;
};
constexpr MessageKind<LeaseReply> KindOf(MessageType<60>) {
  return {"LeaseReply"};
}

// Acknowledges several Replicate messages at once. It means the same as a ReplicateReply without a
// refusal for each of `ids`.
struct Stored {
  bool durable = false;
  std::vector<uint64_t> ids{};

  static void Fields(auto& io, auto& m) { io.Bits(m.durable).List(m.ids); }
  bool operator==(const Stored&) const = default;
};
constexpr MessageKind<Stored> KindOf(MessageType<63>) {
  return {"Stored"};
}

// A message about a team (decision/team_talk.h). A long message is sent in several parts, and
// `is_last` marks the last part.
struct TeamTalk {
  bool is_last = true;
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bits(m.is_last).Bytes(m.bytes); }
  bool operator==(const TeamTalk&) const = default;
};
constexpr MessageKind<TeamTalk> KindOf(MessageType<80>) {
  return {"TeamTalk"};
}

// What the sender knows that matters for the choice of coordinators (members/standings.h). Each
// list is sorted in ascending order.
struct Standing {
  uint64_t sequence = 0;  // grows with each Standing that the sender sends
  // The members of the sender's region that do not answer the sender.
  std::vector<NodeId> unreached{};
  // The members that answer again after an absence, and for which the sender still has hints.
  std::vector<NodeId> behind{};
  // The members that have told the sender that they do not reach the receiver.
  std::vector<NodeId> missing_receiver{};
  // The partitions of the teams in whose log the sender has lost data, so that its vote does not
  // count.
  std::vector<Partition> without_vote{};
  // Whether all members speak kExactProtocol, as far as the sender knows. The remaining fields are
  // sent only then.
  bool is_exact = false;
  // The partitions of which the sender itself reaches no owner that hears a majority.
  std::vector<Partition> without_way{};
  int64_t lost_for_us = 0;  // how long ago the latest loss of a link began that the sender knows of

  static void Fields(auto& io, auto& m) {
    io.Varint(m.sequence).Ascending(m.unreached).Ascending(m.behind);
    io.Ascending(m.missing_receiver).Ascending(m.without_vote);
    if (!io.Continues(m.is_exact)) return;
    io.Set(m.is_exact, true).Ascending(m.without_way).Microseconds(m.lost_for_us);
  }
  bool operator==(const Standing&) const = default;
};
constexpr MessageKind<Standing> KindOf(MessageType<81>) {
  return {"Standing"};
}

// Some member misses an answer. The receiver pings all members of its region, so that all learn at
// about the same time who is silent.
struct RollCall {
  // The members whose answers the sender misses. They may not hear the sender though it hears them,
  // so the receiver calls the roll there.
  std::vector<NodeId> missed{};

  static void Fields(auto& io, auto& m) { io.Ascending(m.missed); }
  bool operator==(const RollCall&) const = default;
};
constexpr MessageKind<RollCall> KindOf(MessageType<90>) {
  return {"RollCall"};
}

// The sender's horizons (repair/horizons.h). The sender keeps no hints and no tombstones for the
// writes within a partition's horizon.
struct TellHorizons {
  struct OfPartition {
    Partition partition = 0;
    Horizon horizon{};

    static void Fields(auto& io, auto& m) {
      io.Value(m.partition).Value(m.horizon.of_any).Value(m.horizon.of_majority);
    }
    bool operator==(const OfPartition&) const = default;
  };

  std::vector<OfPartition> partitions{};  // sorted by partition

  static void Fields(auto& io, auto& m) { io.Ascending(m.partitions, &OfPartition::partition); }
  bool operator==(const TellHorizons&) const = default;
};
constexpr MessageKind<TellHorizons> KindOf(MessageType<82>) {
  return {"TellHorizons"};
}

}  // namespace cartwheel::cluster
