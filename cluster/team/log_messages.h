// What the owners of a team say to each other about its log (team_log.h). A message borrows its
// entries.
#pragma once

#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/record/term.h"

namespace cartwheel::cluster {

// The number of an entry in a team's log. The first entry has the number 1.
using LogIndex = uint64_t;

// A candidate asks for a term.
struct LogPrepare {
  Term term = kNoTerm;
  uint64_t epoch = 0;  // of the topology that the candidate knows

  bool operator==(const LogPrepare&) const = default;
};

// An owner follows no earlier term from now on, and shows its log.
struct LogPromise {
  Term term = kNoTerm;
  bool has_lost_data = false;
  Term log_term = kNoTerm;
  LogIndex start = 0;  // the entries begin behind it
  std::vector<std::string_view> entries{};

  bool operator==(const LogPromise&) const = default;
};

// The coordinator sends entries. With `after == start` they are its whole log.
struct LogAppend {
  Term term = kNoTerm;
  uint64_t epoch = 0;         // of the topology that the coordinator knows
  bool is_unanimous = false;  // all owners have promised the term
  LogIndex start = 0;         // a majority has applied the entries up to here
  LogIndex chosen = 0;
  LogIndex after = 0;  // the entries begin behind it
  std::vector<std::string_view> entries{};

  bool operator==(const LogAppend&) const = default;
};

// A follower tells how far it has stored and applied the log of a term.
struct LogAck {
  Term term = kNoTerm;
  LogIndex stored = 0;
  LogIndex applied = 0;
  LogIndex skipped = 0;  // it may never have got the entries up to here

  bool operator==(const LogAck&) const = default;
};

// An owner does not take a LogPrepare or a LogAppend.
struct LogRefusal {
  enum class Reason : uint8_t {
    kLaterTerm,     // it has promised that term or a later one
    kLaterEpoch,    // its LogState::sealed_epoch is later than the candidate's epoch
    kGap,           // it lacks entries before those that were sent
    kLostData,      // it has lost data, and this term cannot take it back in yet
    kNotUnanimous,  // it has lost data, and follows once all owners have promised this term
  };
  Term term = kNoTerm;  // that it refuses
  Reason reason = Reason::kLaterTerm;
  Term highest_term = kNoTerm;  // a candidate needs a larger one
  LogIndex after = 0;           // of the LogAppend

  bool operator==(const LogRefusal&) const = default;
};

using LogMessage = std::variant<LogPrepare, LogPromise, LogAppend, LogAck, LogRefusal>;

}  // namespace cartwheel::cluster
