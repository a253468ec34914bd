// The messages that the owners of a team send each other about the team's log (team_log.h). The
// entries in a message are views: the message does not own their bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/term.h"

namespace cartwheel::cluster {

// The number of an entry in a team's log. The first entry has the number 1.
using LogIndex = uint64_t;

// A candidate, an owner that wants to become the coordinator, asks another owner to promise a term.
struct LogPrepare {
  Term term = kNoTerm;
  uint64_t epoch = 0;  // the epoch of the topology that the candidate knows

  bool operator==(const LogPrepare&) const = default;
};

// The answer to a LogPrepare: the sender promises to follow no term before `term`, and sends its
// log.
struct LogPromise {
  Term term = kNoTerm;
  bool has_lost_data = false;
  Term log_term = kNoTerm;
  LogIndex start = 0;  // the index before that of the first entry in `entries`
  std::vector<std::string_view> entries{};
  // The leases that the sender has granted, each with the microseconds that it may still last. With
  // nullopt the sender does not tell. TeamLog leaves this field to its caller.
  std::optional<std::vector<std::pair<NodeId, int64_t>>> leases{};

  bool operator==(const LogPromise&) const = default;
};

// The coordinator sends entries to a follower. If `after == start`, they are its whole log.
struct LogAppend {
  Term term = kNoTerm;
  uint64_t epoch = 0;         // the epoch of the topology that the coordinator knows
  bool is_unanimous = false;  // all owners have promised the term
  LogIndex start = 0;         // the entries up to this index are released
  LogIndex chosen = 0;
  LogIndex after = 0;  // the index before that of the first entry in `entries`
  std::vector<std::string_view> entries{};

  bool operator==(const LogAppend&) const = default;
};

// A follower tells the coordinator of `term` up to which index it has stored and applied the log.
struct LogAck {
  Term term = kNoTerm;
  LogIndex stored = 0;
  LogIndex applied = 0;
  LogIndex skipped = 0;  // the follower may never have got the entries up to this index

  bool operator==(const LogAck&) const = default;
};

// An owner refuses a LogPrepare or a LogAppend.
struct LogRefusal {
  enum class Reason : uint8_t {
    kLaterTerm,     // the owner has promised or inherited this term or a later one
    kLaterEpoch,    // the owner's LogState::sealed_epoch is later than the candidate's epoch
    kGap,           // the owner lacks entries before those that were sent, or cannot store these
    kLostData,      // the owner has lost data, and may not follow in this term yet
    kNotUnanimous,  // the owner has lost data, and follows once all owners have promised the term
  };
  Term term = kNoTerm;  // the term of the refused message
  Reason reason = Reason::kLaterTerm;
  Term highest_term = kNoTerm;  // a candidate needs a larger term than this one
  LogIndex after = 0;           // with Reason::kGap: the `after` of the refused LogAppend

  bool operator==(const LogRefusal&) const = default;
};

using LogMessage = std::variant<LogPrepare, LogPromise, LogAppend, LogAck, LogRefusal>;

}  // namespace cartwheel::cluster
