// Looks for an order of concurrent calls in which one server could have given their replies (Wing
// and Gong, "Testing and Verifying Concurrent Objects", 1993).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "storage/check.h"

namespace cartwheel::sim {

// Each call has the times `invoked` and `returned`, and happens between them. A call that returns
// at INT64_MAX is open: it happens at any later time, or never. The search takes time exponential
// in the open calls.
//
// The server begins with Value(). `run(call, value, go_on)` passes to `go_on` each value that the
// call may leave with its reply.
template <typename Value, typename Call, typename Run>
bool HasOrder(const std::vector<Call>& calls, const Run& run) {
  storage::Check(calls.size() <= 64, "a history is short");
  using State = std::pair<uint64_t, Value>;  // the calls that have happened, and the value
  uint64_t unanswered = 0;
  for (size_t i = 0; i < calls.size(); ++i)
    unanswered |= uint64_t{calls[i].returned == INT64_MAX} << i;
  // A state is of no use if it was reached before with fewer of the open calls.
  std::map<State, std::vector<uint64_t>> seen;
  const auto is_new = [&](const State& state) {
    std::vector<uint64_t>& ways = seen[{state.first & ~unanswered, state.second}];
    if (std::ranges::any_of(ways, [&](uint64_t way) { return (way & ~state.first) == 0; }))
      return false;
    ways.push_back(state.first);
    return true;
  };
  for (std::deque<State> open(1); !open.empty(); open.pop_front()) {
    const State& state = open.front();
    const auto is_left = [&](size_t i) { return (state.first >> i & 1) == 0; };
    int64_t first_return = INT64_MAX;
    for (size_t i = 0; i < calls.size(); ++i) {
      if (is_left(i)) first_return = std::min(first_return, calls[i].returned);
    }
    if (first_return == INT64_MAX) return true;
    for (size_t i = 0; i < calls.size(); ++i) {
      if (!is_left(i) || calls[i].invoked > first_return) continue;
      run(calls[i], state.second, [&](Value value) {
        State next{state.first | uint64_t{1} << i, std::move(value)};
        if (is_new(next)) open.push_back(std::move(next));
      });
    }
  }
  return false;
}

}  // namespace cartwheel::sim
