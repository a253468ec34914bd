// What one connection has written to the keys of a database, and what it and others have read. Each
// write has the next number, and gives it to all its keys.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/history.h"

namespace cartwheel::sim {

struct PipelineHistory {
  struct Write {
    std::vector<std::string> keys;
    Outcome outcome = Outcome::kUncertain;
    int64_t answered_us = INT64_MAX;
  };
  // Only reads that have succeeded. Those of a connection are listed in its order.
  struct Read {
    uint64_t connection = 0;
    int64_t sent_us = 0;
    int64_t answered_us = 0;
    std::optional<size_t> own_write{};      // of the writer's connection: the last one before it
    std::map<std::string, size_t> shown{};  // the last number of each key, or 0
  };

  // E7 and E9: whoever has seen an acknowledged write sees all of it, and all earlier ones.
  std::optional<Violation> CheckReads() const;
  // E9 for a key that keeps all its numbers: each acknowledged write is there once, in its order.
  std::optional<Violation> CheckLog(const std::string& key, const std::vector<size_t>& log) const;

  std::vector<Write> writes{{.keys = {}, .outcome = Outcome::kOk, .answered_us = 0}};  // by number
  std::vector<Read> reads;
};

}  // namespace cartwheel::sim
