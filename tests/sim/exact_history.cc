#include "tests/sim/exact_history.h"

#include <algorithm>
#include <utility>

#include "tests/sim/linear_order.h"

namespace cartwheel::sim {
namespace exact_history {
namespace {

using Kind = ExactCall::Kind;
using Outcome = ExactCall::Outcome;

// A key at one server. Its expiry is only known to lie within the call that has set it.
struct Value {
  std::string text{};  // as a read shows it; empty if the key does not exist
  int64_t expires_from_us = INT64_MAX;
  int64_t expires_by_us = INT64_MAX;
  std::optional<std::string> hidden{};  // the exact text, while a sloppy sibling is shown
  auto operator<=>(const Value&) const = default;
};

std::string Change(char type, const ExactCall& call, std::string& text) {
  if (type == 't' || type == 's') return std::to_string((text += call.value).size());
  if (type != 'l') return text = std::to_string(text.empty() ? 1 : std::stoll(text) + 1);
  const std::string first = text.substr(0, text.find(','));
  text.erase(0, first.size() + 1);
  return first;
}

std::string Set(char type, const ExactCall& call, Value& value) {
  if (type == 'l') return std::to_string(std::ranges::count(value.text += call.value + ',', ','));
  if (type == 'h') return std::exchange(value.text, call.value).empty() ? "1" : "0";
  value = {call.value};
  return "OK";
}

// The server counts in milliseconds, and a key lasts through its last one.
std::string Expire(const ExactCall& call, int64_t skew_us, Value& value) {
  const int64_t unsure_us = 2000 + skew_us;
  if (value.text.empty()) return "0";
  const int64_t after_us = std::stoll(call.value) * 1000;
  value.expires_from_us = call.invoked + after_us - unsure_us;
  value.expires_by_us =
      call.returned == INT64_MAX ? INT64_MAX : call.returned + after_us + unsure_us;
  return "1";
}

// Changes `value` as one server would, and returns that server's reply.
std::string Run(char type, const ExactCall& call, int64_t skew_us, Value& value) {
  std::string reply;
  switch (call.kind) {
    case Kind::kRead: return value.text;
    case Kind::kSet: return Set(type, call, value);
    case Kind::kExpire: return Expire(call, skew_us, value);
    case Kind::kDelete: return std::exchange(value, {}).text.empty() ? "0" : "1";
    case Kind::kChange: reply = Change(type, call, value.text); break;
  }
  if (value.text.empty()) value = {};
  return reply;
}

bool IsLinear(char type, const std::vector<ExactCall>& calls, int64_t skew_us) {
  return HasOrder<Value>(calls, [=](const ExactCall& call, const Value& before, auto&& go_on) {
    const bool is_acknowledged = call.outcome == Outcome::kAcknowledged;
    const auto run_on = [&](Value value) {
      if (Run(type, call, skew_us, value) == call.reply || !is_acknowledged || call.is_sloppy)
        go_on(std::move(value));
    };
    if (call.is_sloppy && call.kind == Kind::kSet) {
      // With an earlier time than the sloppy value that it replaces, it may uncover the exact one.
      go_on({.text = call.value, .hidden = before.hidden.value_or(before.text)});
      if (before.hidden && !before.hidden->empty()) go_on({*before.hidden});
      return;
    }
    if (call.invoked <= before.expires_by_us) run_on(before);
    if (before.expires_from_us != INT64_MAX && before.expires_from_us <= call.returned) run_on({});
    if (!is_acknowledged && call.returned != INT64_MAX) go_on(before);
  });
}

// Returns the calls that may have had an effect or have shown one, each with the time by which it
// has happened. Unless errors are trusted, a write may happen at any time after its error.
std::vector<ExactCall> ThatCount(std::vector<ExactCall> calls, bool trusts_errors) {
  const int64_t last_read_us = calls.back().invoked;
  std::erase_if(calls, [&](const ExactCall& call) {
    if (call.kind == Kind::kRead) return call.outcome != Outcome::kAcknowledged || call.is_sloppy;
    return trusts_errors && call.outcome == Outcome::kRefused;
  });
  for (ExactCall& call : calls) {
    if (call.is_sloppy) {
      const bool must_last = call.outcome == Outcome::kAcknowledged && call.kind == Kind::kChange;
      call.returned = must_last && trusts_errors ? last_read_us - 1 : INT64_MAX;
    } else if (call.outcome != Outcome::kAcknowledged) {
      call.returned = trusts_errors ? call.next_write_us : INT64_MAX;
    }
  }
  return calls;
}

bool IsOpen(const ExactCall& call) {
  return (call.outcome != Outcome::kAcknowledged || call.is_sloppy) && call.kind != Kind::kRead;
}

std::string Story(const std::string& key, const std::vector<ExactCall>& calls) {
  std::string text;
  for (const ExactCall& call : calls) {
    text += "\n  " + std::to_string(call.invoked) + " to ";
    text += call.outcome == Outcome::kUnanswered ? "?" : std::to_string(call.returned);
    for (const std::string& word : call.Command(key)) text += ' ' + word;
    text += (call.is_sloppy ? " (sloppy): " : ": ") + call.reply.substr(0, 60);
  }
  return text;
}

// Names the rule by the least that has to be overlooked for the history to have an order.
std::string BrokenRule(char type, const std::vector<ExactCall>& calls, int64_t skew_us) {
  std::vector<ExactCall> before_last = ThatCount(calls, /*trusts_errors=*/true);
  if (calls.back().outcome == Outcome::kAcknowledged) before_last.pop_back();
  const bool fails_only_at_end = IsLinear(type, before_last, skew_us);
  if (fails_only_at_end && std::ranges::any_of(calls, &ExactCall::is_sloppy))
    return "E2 no acknowledged write is lost";
  if (IsLinear(type, ThatCount(calls, /*trusts_errors=*/false), skew_us))
    return "E6 a write that has failed has no later effect";
  if (std::ranges::count(calls, Kind::kExpire, &ExactCall::kind) > 0) {
    std::vector<ExactCall> any_time = ThatCount(calls, /*trusts_errors=*/true);
    for (ExactCall& call : any_time) {
      if (call.kind == Kind::kExpire) call.value = "0", call.returned = INT64_MAX;
    }
    if (IsLinear(type, any_time, skew_us)) return "E5 a key expires when its last expiry says";
  }
  if (fails_only_at_end) return "E2 no acknowledged write is lost";
  return "E1 exact commands are linearizable";
}

}  // namespace
}  // namespace exact_history

ExactCall ExactCall::Draw(const std::string& key, uint64_t number, bool may_expire,
                          Random& random) {
  const uint64_t dice = random.Below(100);
  if (dice < 30) return {.kind = Kind::kRead};
  if (key[0] == 'c') return {.kind = Kind::kChange};
  if (dice < 38) return {.kind = Kind::kDelete};
  if (key[0] == 's') return {.kind = Kind::kSet, .value = std::to_string(number)};
  if (dice < 50 && may_expire)
    return {.kind = Kind::kExpire, .value = random.Percent(50) ? "300" : "1000000"};
  const Kind kind = dice < (key[0] == 'l' ? 80U : 60U) ? Kind::kSet : Kind::kChange;
  return {.kind = kind, .value = std::to_string(number) + (key[0] == 't' ? "." : "00")};
}

std::vector<std::string> ExactCall::Command(const std::string& key) const {
  using Words = std::vector<std::string>;
  const char type = key[0];
  switch (kind) {
    case Kind::kRead:
      return type == 'l'   ? Words{"LRANGE", key, "0", "-1"}
             : type == 'h' ? Words{"HGET", key, "f"}
                           : Words{"GET", key};
    case Kind::kSet:
      return type == 'l'   ? Words{"RPUSH", key, value}
             : type == 'h' ? Words{"HSET", key, "f", value}
                           : Words{"SET", key, value};
    case Kind::kChange:
      return type == 'l'                  ? Words{"LPOP", key}
             : type == 'h'                ? Words{"HINCRBY", key, "f", "1"}
             : type == 'n' || type == 'c' ? Words{"INCR", key}
                                          : Words{"APPEND", key, value};
    case Kind::kDelete: return {"DEL", key};
    case Kind::kExpire: return {"PEXPIRE", key, value};
  }
  return {};
}

void ExactCall::Answer(const std::string& text, int64_t now_us) {
  reply = text;
  returned = now_us;
  outcome = !text.starts_with('-')           ? Outcome::kAcknowledged
            : text.starts_with("-UNCERTAIN") ? Outcome::kUncertain
                                             : Outcome::kRefused;
}

bool IsFull(const std::vector<ExactCall>& calls) {
  constexpr size_t kMostCalls = 48;
  constexpr std::ptrdiff_t kMostOpen = 6;
  return calls.size() >= kMostCalls ||
         std::ranges::count_if(calls, exact_history::IsOpen) >= kMostOpen;
}

std::optional<Violation> CheckExact(const std::string& key, const std::vector<ExactCall>& calls,
                                    int64_t skew_us) {
  using namespace exact_history;
  storage::Check(!calls.empty() && calls.back().kind == ExactCall::Kind::kRead,
                 "a history ends with a read");
  if (IsLinear(key[0], ThatCount(calls, /*trusts_errors=*/true), skew_us)) return std::nullopt;
  return Violation{BrokenRule(key[0], calls, skew_us), key, Story(key, calls)};
}

}  // namespace cartwheel::sim
