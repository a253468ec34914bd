// What the documents of the search world may be at each time, and the check of an answer by that.
// Each write of a document sets all its fields from one number, its *version*, and one is under way
// at most.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tests/sim/history.h"

namespace cartwheel::sim {

class SearchHistory {
 public:
  enum class Outcome : uint8_t { kAcknowledged, kUncertain, kRefused };

  struct Question {
    int64_t began_us = 0;
    std::function<bool(uint64_t version)> matches;
    // If the answer has only the first `limit` matches: their order.
    std::function<double(uint64_t version)> rank{};
    size_t limit = SIZE_MAX;
    bool may_be_old = false;  // it is asked in another region, or of any owner
  };
  struct Row {
    size_t document;
    uint64_t version;
  };
  struct Answer {
    std::optional<std::vector<Row>> rows{};
    std::optional<uint64_t> total{};
  };

  explicit SearchHistory(size_t documents) : writes_(documents, {Write{}}), known_us_{0} {}

  // The writes that follow belong to one command, and so take effect together.
  void BeginCommand() { known_us_.push_back(INT64_MAX); }
  // Version 0 deletes the document. With a life of 0 it does not expire.
  void Begin(size_t document, uint64_t version, int64_t life_us, int64_t now_us);
  void End(size_t document, Outcome outcome, int64_t now_us);
  // Whether a write that keeps the expiry leaves the document without one.
  bool HasNoExpiry(size_t document) const;

  // Returns the first rule that the answer breaks. Later answers must show no older versions.
  std::optional<Violation> Check(const Question& question, const Answer& answer, int64_t now_us);

 private:
  struct Write {
    uint64_t version = 0;
    size_t command = 0;
    int64_t life_us = 0;
    int64_t may_expire_us = INT64_MAX;
    int64_t has_expired_us = INT64_MAX;
  };

  std::span<Write> PossibleSince(size_t document, int64_t since_us);
  std::optional<Violation> CheckRows(const Question& question, const std::vector<Row>& rows,
                                     int64_t now_us);

  std::vector<std::vector<Write>> writes_;  // by document
  std::vector<int64_t> known_us_;  // by command: since when a client knows that it has taken effect
};

}  // namespace cartwheel::sim
