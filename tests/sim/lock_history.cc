#include "tests/sim/lock_history.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "tests/sim/linear_order.h"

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
  std::vector<LockCall> made = calls;
  std::erase_if(made, [](const LockCall& call) { return call.is_refused; });
  return HasOrder<std::string>(made, [](const LockCall& call, std::string held, auto&& go_on) {
    if (RunOnOneServer(call, held) || call.returned == LockCall::kOpen) go_on(std::move(held));
  });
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
