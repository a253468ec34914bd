// What the owners of a partition say to each other in order to read alone (read_leases.h), to
// decide (decision/), and to acknowledge many copies at once. Only release 0.3 asks for promises.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/refusal.h"
#include "cluster/base/slot.h"
#include "cluster/record/horizon.h"
#include "cluster/record/received_dots.h"
#include "cluster/record/term.h"
#include "cluster/wire/message_kind.h"

namespace cartwheel::cluster {

// Has the receiver received other writes than the sender?
struct LeaseRequest {
  struct OfPartition {
    Partition partition = 0;
    uint64_t epoch = 0;
    uint64_t digest = 0;  // of the sender's received dots

    static void Fields(auto& io, auto& m) { io.Value(m.partition).Varint(m.epoch).U64(m.digest); }
    bool operator==(const OfPartition&) const = default;
  };

  uint64_t round = 0;
  std::vector<OfPartition> partitions{};  // ascending

  static void Fields(auto& io, auto& m) {
    io.U64(m.round).Ascending(m.partitions, &OfPartition::partition);
  }
  bool operator==(const LeaseRequest&) const = default;
};
constexpr MessageKind<LeaseRequest> KindOf(MessageType<59>) {
  return {"LeaseRequest"};
}

// Names only partitions in which the sender is complete, and at the epoch of the question.
struct LeaseReply {
  struct OfPartition {
    Partition partition = 0;
    std::optional<ReceivedDots> received{};  // unless they have the digest of the question

    static void Fields(auto& io, auto& m) {
      bool differs = m.received.has_value();
      io.Value(m.partition).Bits(differs).If(differs, m.received, [&](auto& dots) {
        io.Value(dots);
      });
    }
    bool operator==(const OfPartition&) const = default;
  };

  uint64_t round = 0;                     // 0: there was no question
  bool passes_over = false;               // the sender's writes do not wait for the receiver
  std::vector<OfPartition> partitions{};  // ascending

  static void Fields(auto& io, auto& m) {
    io.U64(m.round).Bits(m.passes_over).Ascending(m.partitions, &OfPartition::partition);
  }
  bool operator==(const LeaseReply&) const = default;
};
constexpr MessageKind<LeaseReply> KindOf(MessageType<60>) {
  return {"LeaseReply"};
}

// With kNoTerm the sender only asks which term is promised, and that a decider resigns.
struct AskPromise {
  Partition partition = 0;
  uint64_t epoch = 0;
  Term term = kNoTerm;

  static void Fields(auto& io, auto& m) {
    io.Value(m.partition).Varint(m.epoch).TermNumber(m.term);
  }
  bool operator==(const AskPromise&) const = default;
};
constexpr MessageKind<AskPromise> KindOf(MessageType<61>) {
  return {"AskPromise"};
}

struct TellPromise {
  Partition partition = 0;
  Term asked = kNoTerm;
  Term promised = kNoTerm;
  Refusal refusal = Refusal::kNone;
  std::optional<ReceivedDots> received{};  // what the sender had when it made the promise

  static void Fields(auto& io, auto& m) {
    io.Value(m.partition).TermNumber(m.asked).TermNumber(m.promised).Value(m.refusal);
    io.Last(m.received);
  }
  bool operator==(const TellPromise&) const = default;
};
constexpr MessageKind<TellPromise> KindOf(MessageType<62>) {
  return {"TellPromise"};
}

// Stands for one ReplicateReply without a refusal for each id.
struct Stored {
  bool durable = false;
  std::vector<uint64_t> ids{};

  static void Fields(auto& io, auto& m) { io.Bits(m.durable).List(m.ids); }
  bool operator==(const Stored&) const = default;
};
constexpr MessageKind<Stored> KindOf(MessageType<63>) {
  return {"Stored"};
}

// A message about a team, or a part of it (decision/team_talk.h).
struct TeamTalk {
  bool is_last = true;
  std::string_view bytes{};

  static void Fields(auto& io, auto& m) { io.Bits(m.is_last).Bytes(m.bytes); }
  bool operator==(const TeamTalk&) const = default;
};
constexpr MessageKind<TeamTalk> KindOf(MessageType<80>) {
  return {"TeamTalk"};
}

// What bears on the choice of coordinators (members/standings.h). Each list ascends.
struct Standing {
  uint64_t sequence = 0;            // grows with each message of the sender
  std::vector<NodeId> unreached{};  // the members of the sender's region that do not answer it
  std::vector<NodeId> behind{};     // they are back, and the sender still has hints for them
  std::vector<NodeId> missing_receiver{};  // members that say that they do not reach the receiver
  std::vector<Partition> without_vote{};   // the sender has lost its part in the log of their teams

  static void Fields(auto& io, auto& m) {
    io.Varint(m.sequence).Ascending(m.unreached).Ascending(m.behind);
    io.Ascending(m.missing_receiver).Ascending(m.without_vote);
  }
  bool operator==(const Standing&) const = default;
};
constexpr MessageKind<Standing> KindOf(MessageType<81>) {
  return {"Standing"};
}

// The sender keeps no hints and tombstones within these horizons (repair/horizons.h).
struct TellHorizons {
  struct OfPartition {
    Partition partition = 0;
    Horizon horizon{};

    static void Fields(auto& io, auto& m) {
      io.Value(m.partition).Value(m.horizon.of_any).Value(m.horizon.of_majority);
    }
    bool operator==(const OfPartition&) const = default;
  };

  std::vector<OfPartition> partitions{};  // ascending

  static void Fields(auto& io, auto& m) { io.Ascending(m.partitions, &OfPartition::partition); }
  bool operator==(const TellHorizons&) const = default;
};
constexpr MessageKind<TellHorizons> KindOf(MessageType<82>) {
  return {"TellHorizons"};
}

}  // namespace cartwheel::cluster
