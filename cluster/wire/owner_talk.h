// What the owners of a partition say to each other in order to read alone (lone_reads.h), to decide
// (decision/), and to acknowledge many copies at once. Only release 0.3 asks for promises.
//
//   AskNews      59  u64 round, varint number, of each: u16 partition, varint epoch, u64 digest
//   TellNews     60  u64 round, u8 passes over, varint number, of each: u16 partition, u8 differs,
//                    [received]
//   AskPromise   61  u16 partition, varint epoch, varint term
//   TellPromise  62  u16 partition, varint term asked for, varint term promised, u8 refusal;
//                    [received]
//   Stored       63  u8 durable, varint number, of each: u64 id
//   TeamTalk     80  u8 is last, bytes
//   Standing     81  varint sequence; three times: varint number, of each: u64 node; varint
//                    number, of each: u16 partition
//   TellHorizons 82  varint number, of each: u16 partition, received of any, received of a majority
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

namespace cartwheel::cluster {

// Has the receiver received other writes than the sender?
struct AskNews {
  struct OfPartition {
    Partition partition = 0;
    uint64_t epoch = 0;
    uint64_t digest = 0;  // of the sender's received dots

    bool operator==(const OfPartition&) const = default;
  };

  uint64_t round = 0;
  std::vector<OfPartition> partitions{};  // ascending

  bool operator==(const AskNews&) const = default;
};

// Names only partitions in which the sender is complete, and at the epoch of the question.
struct TellNews {
  struct OfPartition {
    Partition partition = 0;
    std::optional<ReceivedDots> received{};  // unless they have the digest of the question

    bool operator==(const OfPartition&) const = default;
  };

  uint64_t round = 0;                     // 0: there was no question
  bool passes_over = false;               // the sender's writes do not wait for the receiver
  std::vector<OfPartition> partitions{};  // ascending

  bool operator==(const TellNews&) const = default;
};

// With kNoTerm the sender only asks which term is promised, and that a decider resigns.
struct AskPromise {
  Partition partition = 0;
  uint64_t epoch = 0;
  Term term = kNoTerm;

  bool operator==(const AskPromise&) const = default;
};

struct TellPromise {
  Partition partition = 0;
  Term asked = kNoTerm;
  Term promised = kNoTerm;
  Refusal refusal = Refusal::kNone;
  std::optional<ReceivedDots> received{};  // what the sender had when it made the promise

  bool operator==(const TellPromise&) const = default;
};

// Stands for one ReplicateReply without a refusal for each id.
struct Stored {
  bool durable = false;
  std::vector<uint64_t> ids{};

  bool operator==(const Stored&) const = default;
};

// A message about a team, or a part of it (decision/team_talk.h).
struct TeamTalk {
  bool is_last = true;
  std::string_view bytes{};

  bool operator==(const TeamTalk&) const = default;
};

// What bears on the choice of coordinators (members/standings.h). Each list ascends.
struct Standing {
  uint64_t sequence = 0;            // grows with each message of the sender
  std::vector<NodeId> unreached{};  // the members of the sender's region that do not answer it
  std::vector<NodeId> behind{};     // they are back, and the sender still has hints for them
  std::vector<NodeId> missing_receiver{};  // they have told the sender that they miss the receiver
  std::vector<Partition> without_vote{};   // the sender has lost its part in the log of their teams

  bool operator==(const Standing&) const = default;
};

// The sender keeps no hints and tombstones within these horizons (repair/horizons.h).
struct TellHorizons {
  struct OfPartition {
    Partition partition = 0;
    Horizon horizon{};

    bool operator==(const OfPartition&) const = default;
  };

  std::vector<OfPartition> partitions{};  // ascending

  bool operator==(const TellHorizons&) const = default;
};

// As in message_codec.h.
bool AppendFrame(const TellHorizons& message, std::string& out);
bool AppendFrame(const TeamTalk& message, std::string& out);
bool AppendFrame(const Standing& message, std::string& out);
bool AppendFrame(const AskNews& message, std::string& out);
bool AppendFrame(const TellNews& message, std::string& out);
bool AppendFrame(const AskPromise& message, std::string& out);
bool AppendFrame(const TellPromise& message, std::string& out);
bool AppendFrame(const Stored& message, std::string& out);

}  // namespace cartwheel::cluster
