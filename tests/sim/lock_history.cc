#include "tests/sim/lock_history.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <utility>

#include "storage/check.h"

namespace cartwheel::sim {
namespace {

constexpr size_t kMostLockCalls = 48;
constexpr std::ptrdiff_t kMostOpenCalls = 10;

// Changes `held` as one server would. Returns whether that server could have given the reply.
bool RunOnOneServer(const LockCall& call, std::string& held) {
  using enum LockCall::Kind;
  const auto put_if = [&](bool holds) {
    if (holds) held = call.value;
    return call.reply == (holds ? "OK" : "");
  };
  switch (call.kind) {
    case kTake: return put_if(held.empty());
    case kReplace: return put_if(!held.empty());
    case kSwap: return put_if(held == call.expected);
    case kExchange: return call.reply == std::exchange(held, call.value);
    case kRelease: return call.reply == std::exchange(held, "");
    case kLook: return call.reply == held;
    case kToken: return call.reply.empty() == (held != call.expected);
  }
  return false;
}

}  // namespace

std::vector<std::string> LockCall::Command(const std::string& key) const {
  constexpr const char* kSwap =
      "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('SET', KEYS[1], ARGV[2]) "
      "end";
  switch (kind) {
    case Kind::kTake: return {"SET", key, value, "NX"};
    case Kind::kReplace: return {"SET", key, value, "XX"};
    case Kind::kExchange: return {"GETSET", key, value};
    case Kind::kRelease: return {"GETDEL", key};
    case Kind::kSwap: return {"EVAL", kSwap, "1", key, expected, value};
    case Kind::kLook: return {"EVAL", "return redis.call('GET', KEYS[1])", "1", key};
    case Kind::kToken: return {"DYN.TOKEN", key, expected};
  }
  return {};
}

void LockCall::Answer(std::string_view text, int64_t now) {
  reply = text;
  is_refused = text.starts_with("-NOREPLICAS") || text.starts_with("-CLUSTERDOWN");
  if (!is_refused && !text.starts_with("-UNCERTAIN")) returned = now;
}

bool IsFull(const std::vector<LockCall>& calls) {
  const auto is_open = [](const LockCall& call) {
    return call.returned == LockCall::kOpen && !call.is_refused;
  };
  return calls.size() == kMostLockCalls || std::ranges::count_if(calls, is_open) >= kMostOpenCalls;
}

bool IsLinearizable(const std::vector<LockCall>& calls) {
  storage::Check(calls.size() <= kMostLockCalls, "a history is short");
  using State = std::pair<uint64_t, std::string>;  // the calls that have happened, and the value
  uint64_t unanswered = 0;
  for (size_t i = 0; i < calls.size(); ++i)
    unanswered |= uint64_t{calls[i].returned == LockCall::kOpen} << i;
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
    const auto is_left = [&](size_t i) {
      return (state.first >> i & 1) == 0 && !calls[i].is_refused;
    };
    int64_t first_return = LockCall::kOpen;
    for (size_t i = 0; i < calls.size(); ++i) {
      if (is_left(i)) first_return = std::min(first_return, calls[i].returned);
    }
    if (first_return == LockCall::kOpen) return true;
    for (size_t i = 0; i < calls.size(); ++i) {
      if (!is_left(i) || calls[i].invoked > first_return) continue;
      State next{state.first | uint64_t{1} << i, state.second};
      const bool fits = RunOnOneServer(calls[i], next.second);
      if ((fits || calls[i].returned == LockCall::kOpen) && is_new(next))
        open.push_back(std::move(next));
    }
  }
  return false;
}

bool TokensGrow(const std::vector<LockCall>& calls) {
  const auto has_token = [](const LockCall& call) {
    return call.kind == LockCall::Kind::kToken && call.returned != LockCall::kOpen &&
           !call.reply.empty() && call.reply[0] != '-';
  };
  return std::ranges::none_of(calls, [&](const LockCall& first) {
    return has_token(first) && std::ranges::any_of(calls, [&](const LockCall& second) {
             return has_token(second) && first.returned < second.invoked &&
                    std::stoull(first.reply) >= std::stoull(second.reply);
           });
  });
}

std::string Describe(const std::vector<LockCall>& calls) {
  std::string text;
  for (const LockCall& call : calls) {
    text += "\n  " + std::to_string(call.invoked) + " to ";
    text += call.returned == LockCall::kOpen ? "?" : std::to_string(call.returned);
    for (const std::string& word : call.Command("key")) text += ' ' + word.substr(0, 9);
    text += ": " + call.reply.substr(0, 40);
  }
  return text;
}

}  // namespace cartwheel::sim
