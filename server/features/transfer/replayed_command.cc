#include "server/features/transfer/replayed_command.h"

#include <algorithm>
#include <array>
#include <utility>

#include "server/ops/stream_producers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using ReplayedCommands = std::vector<ReplayedCommand>;

// Returns Unix ms, or nullopt unless `unit` is EX, PX, EXAT or PXAT with a good number.
std::optional<std::string> ReplayedExpiry(std::string_view unit, std::string_view number,
                                          int64_t now_ms) {
  if (unit.empty()) return std::nullopt;
  const std::string name = ToLower(unit);
  auto ms = ParseInteger(number);
  if (!ms || (name != "ex" && name != "px" && name != "exat" && name != "pxat"))
    return std::nullopt;
  if (name[0] == 'e' && __builtin_mul_overflow(*ms, 1000, &*ms)) return std::nullopt;
  if (name.size() == 2 && __builtin_add_overflow(*ms, now_ms, &*ms)) return std::nullopt;
  return std::to_string(std::max<int64_t>(*ms, 1));
}

ReplayedCommand ReplayedSet(std::string_view key, std::string_view value, Args options,
                            int64_t now_ms) {
  ReplayedCommand set{.args = {"set", std::string(key), std::string(value)}, .replaces = true};
  for (size_t i = 0; i < options.size(); ++i) {
    if (EqualsIgnoreCase(options[i].substr(0, 2), "if")) {
      ++i;  // IFEQ and its kind, with their value
    } else if (EqualsIgnoreCase(options[i], "keepttl")) {
      set.args.emplace_back("keepttl");
      set.replaces = false;
    } else if (const auto at = i + 1 < options.size()
                                   ? ReplayedExpiry(options[i], options[i + 1], now_ms)
                                   : std::nullopt) {
      set.args.insert(set.args.end(), {"pxat", *at});
      set.expiry_index = set.args.size() - 1;
    }
  }
  return set;
}

ReplayedCommands ReplayedSets(std::string_view name, Args args, int64_t now_ms) {
  Args pairs;
  Args options;
  if (name == "set" || name == "setnx" || name == "getset") {
    pairs = args.subspan(1, 2);
    options = args.subspan(3);
  } else if (name == "mset" || name == "msetnx") {
    pairs = args.subspan(1);
  } else if (name == "msetex") {
    const auto count = static_cast<size_t>(ParseInteger(args[1]).value_or(0));
    pairs = args.subspan(2, 2 * std::min(count, args.size() / 2 - 1));
    options = args.subspan(2 + pairs.size());
  } else if ((name == "setex" || name == "psetex") && args.size() == 4) {
    const std::array<std::string_view, 2> expiry = {name == "setex" ? "ex" : "px", args[2]};
    return {ReplayedSet(args[1], args[3], expiry, now_ms)};
  }
  ReplayedCommands sets;
  for (size_t i = 0; i + 1 < pairs.size(); i += 2)
    sets.push_back(ReplayedSet(pairs[i], pairs[i + 1], options, now_ms));
  return sets;
}

std::string_view UnitOfExpire(std::string_view name) {
  if (name == "expire") return "ex";
  if (name == "pexpire") return "px";
  if (name == "expireat") return "exat";
  return name == "pexpireat" ? "pxat" : "";
}

ReplayedCommand ReplayedRestore(Args args, int64_t now_ms) {
  const bool is_absolute = std::ranges::any_of(
      args.subspan(4), [](std::string_view word) { return EqualsIgnoreCase(word, "absttl"); });
  const auto at =
      args[2] == "0" ? std::nullopt : ReplayedExpiry(is_absolute ? "pxat" : "px", args[2], now_ms);
  return {.args = {"restore", std::string(args[1]), at.value_or("0"), std::string(args[3]),
                   "replace", "absttl"},
          .expiry_index = at ? 2U : 0U,
          .replaces = true};
}

// XNACK key group mode IDS count id... [RETRYCOUNT n] [FORCE] gives entries back, so that any claim
// gets them. Here they go to a consumer without a name, as in a snapshot.
ReplayedCommand ReplayedNack(Args args) {
  ReplayedCommand claim{.args = {"xclaim", std::string(args[1]), std::string(args[2]), "", "0"}};
  std::vector<std::string> options = {"time", "0", "justid"};
  if (EqualsIgnoreCase(args[3], "fatal"))
    options.insert(options.end(), {"retrycount", std::to_string(INT64_MAX)});
  for (size_t i = 4; i < args.size(); ++i) {
    if (!EqualsIgnoreCase(args[i], "ids") || i + 1 == args.size()) {
      options.emplace_back(args[i]);
      continue;
    }
    for (int64_t left = ParseInteger(args[++i]).value_or(0); left > 0 && i + 1 < args.size();
         --left)
      claim.args.emplace_back(args[++i]);
  }
  claim.args.insert(claim.args.end(), options.begin(), options.end());
  return claim;
}

// HPEXPIREAT, and HSETEX or HGETEX with PXAT: sources pass on no other times.
void FindExpiryOfFields(ReplayedCommand& command) {
  const std::vector<std::string>& args = command.args;
  const size_t width = args[0] == "hsetex" ? 2 : 1;
  size_t time = args[0] == "hpexpireat" ? 2 : 0;
  for (size_t i = 2; i + 1 < args.size(); ++i) {
    if (EqualsIgnoreCase(args[i], "pxat")) time = ++i;
    if (!EqualsIgnoreCase(args[i], "fields")) continue;
    const int64_t count = ParseInteger(args[++i]).value_or(0);
    for (int64_t field = 0; field < count && i + 1 < args.size(); ++field, i += width)
      command.fields.push_back(args[i + 1]);
  }
  if (time != 0 && ParseInteger(args[time])) command.field_expiry_index = time;
}

// Takes out the options that have had their effect at the source: conditions, and the LIMIT that
// stays behind when the source has made a trim exact.
void DropSpentOptions(std::vector<std::string>& args) {
  const std::string_view name = args[0];
  if (name != "hpexpireat" && name != "hsetex" && name != "xadd" && name != "xtrim") return;
  const auto is = [&args](size_t i, std::string_view word) {
    return i < args.size() && EqualsIgnoreCase(args[i], word);
  };
  const auto drop = [&args](size_t i, ptrdiff_t words) {
    args.erase(args.begin() + static_cast<ptrdiff_t>(i),
               args.begin() + static_cast<ptrdiff_t>(i) + words);
  };
  if (args[0] == "hpexpireat" && is(4, "fields") && !is(3, "fields")) drop(3, 1);
  for (size_t i = 2; args[0] == "hsetex" && i < args.size() && !is(i, "fields"); ++i) {
    if (is(i, "fnx") || is(i, "fxx")) drop(i--, 1);
  }
  // The options of XADD end with its id.
  for (size_t i = 2; (args[0] == "xadd" || args[0] == "xtrim") && i + 1 < args.size(); ++i) {
    if (is(i, "maxlen") || is(i, "minid"))
      i += is(i + 1, "=") || is(i + 1, "~") ? 2 : 1;
    else if (is(i, "limit"))
      drop(i--, 2);
    else if (args[i].contains('-'))
      break;
  }
}

// A source passes IDMP on with the id that it has drawn, which no client may do. So the entry is
// added, remembered and trimmed in three steps. A duplicate still has its "*", and adds nothing.
// Returns nullopt if the XADD has neither IDMP nor IDMPAUTO.
std::optional<ReplayedCommands> ReplayedIdempotentAdd(Args args) {
  Args names;
  Args threshold;
  std::string_view references = "keepref";
  Args rest = args.subspan(2);
  const auto is = [&rest](std::string_view word) { return EqualsIgnoreCase(rest[0], word); };
  while (rest.size() > 3 && rest[0] != "*" && !rest[0].contains('-')) {
    size_t words = is("limit") ? 2 : 1;
    if (is("idmp") || is("idmpauto")) {
      words = is("idmp") ? 3 : 2;
      names = rest.subspan(1, words - 1);
    } else if (is("maxlen") || is("minid")) {
      words = rest[1] == "=" || rest[1] == "~" ? 3 : 2;
      threshold = rest.first(words);
    } else if (is("keepref") || is("delref") || is("acked")) {
      references = rest[0];
    } else if (!is("limit") && !is("nomkstream")) {
      break;
    }
    rest = rest.subspan(words);
  }
  if (names.empty()) return std::nullopt;
  if (rest[0] == "*") return ReplayedCommands();
  const std::string key(args[1]);
  const std::string message =
      names.size() == 2 ? std::string(names[1]) : MessageIdOf(rest.subspan(1));
  ReplayedCommands steps(threshold.empty() ? 2 : 3);
  steps[0].args = {"xadd", key};
  steps[0].args.insert(steps[0].args.end(), rest.begin(), rest.end());
  steps[1].args = {"xidmprecord", key, std::string(names[0]), message, std::string(rest[0])};
  if (!threshold.empty())
    steps[2].args = {"xtrim", key, std::string(threshold.front()), std::string(threshold.back()),
                     std::string(references)};
  return steps;
}

}  // namespace

ReplayedCommands ToReplay(Args args, int64_t now_ms) {
  const std::string lower = ToLower(args[0]);
  const std::string_view name = lower;
  if (args.size() >= 3) {
    if (auto sets = ReplayedSets(name, args, now_ms); !sets.empty()) return sets;
    if (const auto at = ReplayedExpiry(UnitOfExpire(name), args[2], now_ms))
      return {{.args = {"pexpireat", std::string(args[1]), *at}, .expiry_index = 2}};
  }
  if (args.size() >= 4 && (name == "restore" || name == "restore-asking"))
    return {ReplayedRestore(args, now_ms)};
  if (args.size() >= 7 && name == "xnack") return {ReplayedNack(args)};
  if (args.size() >= 7 && name == "xadd") {
    if (auto steps = ReplayedIdempotentAdd(args)) return *std::move(steps);
  }
  ReplayedCommands same(1);
  same[0].args.assign(args.begin(), args.end());
  same[0].args[0] = name == "hsetnx" ? "hset" : name;
  same[0].replaces = name == "del" || name == "unlink";
  DropSpentOptions(same[0].args);
  if (args.size() > 2 && (name == "hpexpireat" || name == "hsetex" || name == "hgetex"))
    FindExpiryOfFields(same[0]);
  return same;
}

// The options of ZADD stand before its only score and member.
void WriteSumOfScore(ReplayedCommand& command) {
  std::vector<std::string>& args = command.args;
  const std::string_view name = args[0];
  if (args.size() < 4 || (name != "zincrby" && name != "zadd")) return;
  bool is_increment = name == "zincrby";
  for (size_t i = 2; i + 2 < args.size() && !ParseDouble(args[i]); ++i)
    is_increment = is_increment || EqualsIgnoreCase(args[i], "incr");
  if (!is_increment) return;
  args.erase(args.begin() + 2, args.end() - 2);
  args[0] = "dyn.zincrby";
}

}  // namespace cartwheel::server
