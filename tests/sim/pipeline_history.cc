#include "tests/sim/pipeline_history.h"

#include <algorithm>
#include <set>

namespace cartwheel::sim {
namespace pipeline_history {
namespace {

constexpr const char* kWhole = "E7 a block and a read of several teams are whole";
constexpr const char* kInOrder = "E9 a connection's commands take effect once, in their order";

bool MayHaveWritten(const PipelineHistory& history, size_t number, const std::string& key) {
  return number < history.writes.size() && history.writes[number].outcome != Outcome::kFailed &&
         std::ranges::count(history.writes[number].keys, key) > 0;
}

// Returns the last acknowledged write that the read shows.
size_t LastShown(const PipelineHistory& history, const PipelineHistory::Read& read) {
  size_t last = 0;
  for (const auto& [key, number] : read.shown) {
    if (number < history.writes.size() && history.writes[number].outcome == Outcome::kOk)
      last = std::max(last, number);
  }
  return last;
}

// Returns the last acknowledged write of the key up to the number `last`.
size_t LastOf(const PipelineHistory& history, const std::string& key, size_t last) {
  while (last > 0 &&
         (history.writes[last].outcome != Outcome::kOk || !MayHaveWritten(history, last, key)))
    --last;
  return last;
}

Violation Breach(const char* rule, const PipelineHistory::Read& read, const std::string& key,
                 const std::string& text) {
  return {rule, key,
          "connection " + std::to_string(read.connection) + " from " +
              std::to_string(read.sent_us) + " to " + std::to_string(read.answered_us) +
              " us reads " + std::to_string(read.shown.at(key)) + ", " + text};
}

}  // namespace
}  // namespace pipeline_history

std::optional<Violation> PipelineHistory::CheckReads() const {
  using namespace pipeline_history;
  // The last write that some client knows to have taken effect, from each time on.
  std::map<int64_t, size_t> known;
  const auto learn = [&](int64_t at_us, size_t number) {
    known[at_us] = std::max(known[at_us], number);
  };
  for (size_t number = 0; number < writes.size(); ++number) {
    if (writes[number].outcome == Outcome::kOk) learn(writes[number].answered_us, number);
  }
  for (const Read& read : reads) learn(read.answered_us, LastShown(*this, read));
  for (size_t last = 0; auto& [at_us, number] : known) number = last = std::max(last, number);

  std::map<uint64_t, size_t> seen_by;
  for (const Read& read : reads) {
    size_t& seen = seen_by[read.connection];
    seen = std::max(
        {seen, std::prev(known.lower_bound(read.sent_us))->second, read.own_write.value_or(0)});
    const size_t shown = LastShown(*this, read);
    for (const auto& [key, number] : read.shown) {
      if (number != 0 && !MayHaveWritten(*this, number, key))
        return Breach("E6 a refused write has no effect", read, key, "which was not written");
      if (number > read.own_write.value_or(number))
        return Breach(kInOrder, read, key, "which it writes later");
      if (const size_t due = LastOf(*this, key, seen); number < due)
        return Breach(kInOrder, read, key,
                      "not " + std::to_string(due) + ", after " + std::to_string(seen));
      if (const size_t due = LastOf(*this, key, shown); number < due)
        return Breach(kWhole, read, key,
                      "not " + std::to_string(due) + ", beside " + std::to_string(shown));
      for (const auto& [other, of_other] : read.shown) {
        if (number < of_other && MayHaveWritten(*this, of_other, key) &&
            (number == 0 || writes[number].outcome == Outcome::kOk))
          return Breach(kWhole, read, key, "beside " + std::to_string(of_other) + " of " + other);
      }
    }
    seen = std::max(seen, shown);
  }
  return std::nullopt;
}

std::optional<Violation> PipelineHistory::CheckLog(const std::string& key,
                                                   const std::vector<size_t>& log) const {
  using namespace pipeline_history;
  std::set<size_t> found;
  size_t last_acknowledged = 0;
  for (const size_t number : log) {
    const std::string write = "the write " + std::to_string(number);
    if (!MayHaveWritten(*this, number, key))
      return Violation{"E6 a refused write has no effect", key, write};
    if (!found.insert(number).second) return Violation{kInOrder, key, write + " is there twice"};
    if (number < last_acknowledged)
      return Violation{kInOrder, key, write + " is behind " + std::to_string(last_acknowledged)};
    if (writes[number].outcome == Outcome::kOk) last_acknowledged = number;
  }
  for (size_t number = 1; number < writes.size(); ++number) {
    if (writes[number].outcome == Outcome::kOk && MayHaveWritten(*this, number, key) &&
        !found.contains(number))
      return Violation{"E2 no acknowledged write is lost", key, std::to_string(number)};
  }
  return std::nullopt;
}

}  // namespace cartwheel::sim
