// What the owners of a partition say to each other in order to read alone (lone_reads.h), to choose
// their decider (deciders.h), and to acknowledge many copies at once.
//
//   AskNews      59  u64 round, varint number, of each: u16 partition, varint epoch, u64 digest
//   TellNews     60  u64 round, u8 passes over, varint number, of each: u16 partition, u8 differs,
//                    [received]
//   AskPromise   61  u16 partition, varint epoch, varint term
//   TellPromise  62  u16 partition, varint term asked for, varint term promised, u8 refusal;
//                    [received]
//   Stored       63  u8 durable, varint number, of each: u64 id
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/base/refusal.h"
#include "cluster/base/slot.h"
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

// As in message_codec.h.
bool AppendFrame(const AskNews& message, std::string& out);
bool AppendFrame(const TellNews& message, std::string& out);
bool AppendFrame(const AskPromise& message, std::string& out);
bool AppendFrame(const TellPromise& message, std::string& out);
bool AppendFrame(const Stored& message, std::string& out);

}  // namespace cartwheel::cluster
