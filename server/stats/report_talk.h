// What nodes tell each other for the sake of operators: the content of a cluster::ReportTalk.
//
// A message is its index in `Talk` as one byte, and then its fields in their order. A number is a
// varint, and a text or list has its length before it. A later release may add further messages,
// and fields at the end of these.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "server/stats/hot_keys.h"
#include "server/stats/slow_log.h"
#include "server/text/log.h"

namespace cartwheel::server {

// What a node has done since its last sample, and its memory at the end.
struct Sample {
  uint64_t span_ms = 0;
  uint64_t commands = 0;
  uint64_t errors = 0;
  uint64_t hits = 0;
  uint64_t misses = 0;
  uint64_t evicted = 0;
  uint64_t p99_us = 0;  // without the commands that block
  uint64_t memory = 0;  // what maxmemory bounds
  uint64_t max_memory = 0;
  bool operator==(const Sample&) const = default;
};

using OptionValues = std::vector<std::pair<std::string, std::string>>;

// The sender's values of the options that should agree.
struct ToldOptions {
  OptionValues values;
  bool operator==(const ToldOptions&) const = default;
};

// The sender keeps no more hints for the receiver. It says so once on each link.
struct NothingOwed {
  bool operator==(const NothingOwed&) const = default;
};

struct ReportRequest {
  // The numbers are part of the protocol.
  enum Kind : uint8_t { kActivity = 0, kGetOptions = 1, kSetOptions = 2, kRewriteOptions = 3 };
  uint64_t id = 0;
  uint64_t kind = kActivity;
  uint64_t count = 0;                // of hot keys and of slow commands
  std::vector<std::string> words{};  // the arguments of CONFIG GET or SET
  bool operator==(const ReportRequest&) const = default;
};

// The answer to a request.
struct Report {
  struct Count {
    std::string name;
    uint64_t times = 0;
    uint64_t microseconds = 0;
    bool operator==(const Count&) const = default;
  };
  uint64_t id = 0;
  std::string error{};
  OptionValues options{};
  std::vector<HotKey> hot_keys{};
  std::vector<SlowLog::Entry> slowest{};
  std::vector<Count> commands{};
  std::vector<Count> errors{};  // by code
  std::vector<LogLine> events{};
  bool operator==(const Report&) const = default;
};

// What is wrong at a node. It comes with a sample, unless there is nothing.
struct Troubles {
  std::vector<Report::Count> faults{};  // Statistics::faults, since the last sample
  std::vector<Report::Count> hints{};   // by the id of their target
  std::vector<Report::Count> lags{};    // by region: bytes, and the age of the oldest write
  bool operator==(const Troubles&) const = default;
};

// The sender's sentinel-port. It says so once on each link.
struct SentinelPort {
  uint64_t port = 0;
  bool operator==(const SentinelPort&) const = default;
};

// What may go wrong at a node. It comes with a sample, unless there is nothing.
struct Outlook {
  uint64_t writes_without_majority = 0;  // since the last sample
  uint64_t full_in_seconds = 0;          // 0 if its room does not shrink
  bool operator==(const Outlook&) const = default;
};

// The question whether the sender's region has all writes that the receiver has begun, and the
// answer, which comes once that is so (transfer/region_drain.h).
struct AskDrained {
  uint64_t round = 0;
  bool operator==(const AskDrained&) const = default;
};
struct TellDrained {
  uint64_t round = 0;
  bool operator==(const TellDrained&) const = default;
};

using Talk = std::variant<Sample, ToldOptions, NothingOwed, ReportRequest, Report, Troubles,
                          SentinelPort, Outlook, AskDrained, TellDrained>;

std::string EncodeTalk(Talk talk);
// Returns nullopt if the bytes are ill-formed, or a message of a later release.
std::optional<Talk> DecodeTalk(std::string_view bytes);

}  // namespace cartwheel::server
