// The steps of a spanning block (docs/internals/spanning-blocks.md), as its gateway sends them to
// the coordinators of its keys. A step is an internal command in the form of a block (block.h), so
// it is forwarded, gets its term and goes into the team's log as any decision does:
//
//   command name, head, number of keys, the keys, body
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/block_record.h"
#include "server/table/command.h"

namespace cartwheel::server {

inline constexpr Command kRunStep = {.name = "runstep",
                                     .arity = -5,
                                     .keys = {.flags = kKeyRw, .count_at = 2},
                                     .traits = kCarriesStep,
                                     .ordering = Ordering::kLinearizable,
                                     .needs = cluster::Needs::kOrder,
                                     .group = "transactions",
                                     .summary = "Commands of a spanning block."};
inline constexpr Command kOtherStep = {.name = "step",
                                       .arity = -5,
                                       .keys = {.flags = kKeyRw, .count_at = 2},
                                       .traits = kCarriesStep,
                                       .ordering = Ordering::kLinearizable,
                                       .group = "transactions",
                                       .summary = "A step of a spanning block's commit."};

// The numbers are part of the protocol. All keys are block records, unless it says otherwise.
enum class StepKind : uint8_t {
  kBegin = 0,    // makes the branch, and goes on as kRun
  kRun = 1,      // holds its keys, which are the client's, and runs the actions in the body
  kRenew = 2,    // says that the gateway is alive
  kPrepare = 3,  // stores an intent for each held key; the body is the name of the outcome
  kCommit = 4,   // makes the branch's changes, and stores the body, if any, as the outcome
  kApply = 5,    // each intent is followed by its key: makes its changes, and deletes the intent
  kErase = 6,    // ends the branch, and deletes the records
  kAsk = 7,      // replies a Verdict on the outcome
  kSweep = 8,    // deletes some keys for the intents of a flush; replies how many have ended
};
enum class Verdict : uint8_t { kAborted = 0, kCommitted = 1, kRuns = 2 };

// When a client's command first wanted its keys. The smaller one is the older.
struct BlockAge {
  int64_t unix_us = 0;
  uint64_t tie_break = 0;

  auto operator<=>(const BlockAge&) const = default;
};

struct BranchId {
  uint64_t block = 0;   // random, and new for each attempt
  uint32_t number = 0;  // from 1 on; 0 in a step that is about no branch

  auto operator<=>(const BranchId&) const = default;
};

struct StepHead {
  StepKind kind = StepKind::kRun;
  BranchId branch{};
  BlockAge age{};
  cluster::BlockScope scope = cluster::kHomeScope;
  std::vector<cluster::Database> databases{};  // one for each key
  // The greatest of the block's commands, if these are all plain. Both are told only when all
  // members speak kExactProtocol.
  Ordering ordering = Ordering::kLinearizable;
  bool is_batch = false;

  bool takes_holds() const { return kind <= StepKind::kRun; }
  // Whether the step only carries out what has been decided before.
  bool settles() const { return kind >= StepKind::kApply; }

  std::string Encode() const;
  // Returns nullopt if the bytes are ill-formed.
  static std::optional<StepHead> Decode(std::string_view bytes);
};

}  // namespace cartwheel::server
