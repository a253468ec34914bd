#include <string>

#include "server/ops/blocking_timeout.h"
#include "server/ops/parsers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kMustBePositive = "ERR value is out of range, must be positive";

std::optional<ListEnd> EndNamed(std::string_view word) {
  if (EqualsIgnoreCase(word, "left")) return ListEnd::kLeft;
  if (EqualsIgnoreCase(word, "right")) return ListEnd::kRight;
  return std::nullopt;
}

ParseResult ParsePush(ListEnd end, bool only_if_exists, Args args, OperationRequest& request) {
  request.operation =
      PushOp{.values = args.subspan(2), .end = end, .only_if_exists = only_if_exists};
  return {};
}

// LPOP key [count]
ParseResult ParsePop(ListEnd end, std::string_view name, Args args, OperationRequest& request) {
  PopOp op{.end = end};
  if (args.size() > 3) return Fail(WrongNumberOfArguments(name));
  if (args.size() == 3) {
    const auto count = ParseInteger(args[2]);
    if (!count || *count < 0) return Fail(kMustBePositive);
    op.count = static_cast<uint64_t>(*count);
    op.reply = PopOp::Reply::kValues;
  }
  request.operation = op;
  return {};
}

// BLPOP key [key ...] timeout
ParseResult ParseBlockingPop(ListEnd end, Args args, OperationRequest& request) {
  const auto timeout_ms = ParseBlockingTimeout(args.back());
  if (!timeout_ms) return std::unexpected(timeout_ms.error());
  request.operation = PopOp{
      .end = end, .reply = PopOp::Reply::kKeyAndValue, .blocks = true, .timeout_ms = *timeout_ms};
  return {};
}

// numkeys key [key ...] <LEFT | RIGHT> [COUNT count]
ParseResult ParsePopOfMany(Args args, size_t at, PopOp op, OperationRequest& request) {
  const auto keys = ParseNumberOfKeys(args, at);
  if (!keys || at + *keys + 1 >= args.size()) {
    return keys || ParseInteger(args[at]).value_or(0) > 0 ? Fail(kSyntaxError)
                                                          : std::unexpected(keys.error());
  }
  const Args rest = args.subspan(at + 1 + *keys);
  const auto end = EndNamed(rest[0]);
  if (!end) return Fail(kSyntaxError);
  op.end = *end;
  op.reply = PopOp::Reply::kKeyAndValues;
  if (rest.size() > 1) {
    if (rest.size() < 3 || !EqualsIgnoreCase(rest[1], "count")) return Fail(kSyntaxError);
    const auto count = ParseInteger(rest[2]);
    if (!count || *count < 1) return Fail("ERR count should be greater than 0");
    if (rest.size() > 3) return Fail(kSyntaxError);
    op.count = static_cast<uint64_t>(*count);
  }
  request.operation = op;
  return {};
}

// source destination <LEFT | RIGHT> <LEFT | RIGHT>
ParseResult ParseMoveOfList(Args args, LMoveOp op, OperationRequest& request) {
  const auto from = EndNamed(args[3]);
  const auto to = EndNamed(args[4]);
  if (!from || !to) return Fail(kSyntaxError);
  op.from = *from;
  op.to = *to;
  request.operation = op;
  return {};
}

// The error, or empty.
std::string ParseLPosOption(std::string_view name, std::string_view text, LPosOp& op) {
  const auto number = ParseInteger(text);
  if (EqualsIgnoreCase(name, "rank")) {
    if (!number) return std::string(kNotInteger);
    if (*number == INT64_MIN) {
      return "ERR value is out of range, value must between -9223372036854775807 and "
             "9223372036854775807";
    }
    op.rank = *number;
    if (op.rank != 0) return {};
    return "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or "
           "use negative to start from the end of the list";
  }
  const bool is_count = EqualsIgnoreCase(name, "count");
  if (!is_count && !EqualsIgnoreCase(name, "maxlen")) return std::string(kSyntaxError);
  if (!number || *number < 0) {
    return is_count ? "ERR COUNT can't be negative" : "ERR MAXLEN can't be negative";
  }
  if (is_count) {
    op.count = static_cast<uint64_t>(*number);
  } else {
    op.most_compared = static_cast<uint64_t>(*number);
  }
  return {};
}

}  // namespace

ParseResult ParseLPush(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePush(ListEnd::kLeft, false, args, request);
}

ParseResult ParseRPush(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePush(ListEnd::kRight, false, args, request);
}

ParseResult ParseLPushX(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePush(ListEnd::kLeft, true, args, request);
}

ParseResult ParseRPushX(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePush(ListEnd::kRight, true, args, request);
}

ParseResult ParseLPop(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePop(ListEnd::kLeft, "lpop", args, request);
}

ParseResult ParseRPop(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePop(ListEnd::kRight, "rpop", args, request);
}

ParseResult ParseBLPop(Args args, const ParseContext&, OperationRequest& request) {
  return ParseBlockingPop(ListEnd::kLeft, args, request);
}

ParseResult ParseBRPop(Args args, const ParseContext&, OperationRequest& request) {
  return ParseBlockingPop(ListEnd::kRight, args, request);
}

ParseResult ParseLMPop(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePopOfMany(args, 1, {}, request);
}

// BLMPOP timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]
ParseResult ParseBLMPop(Args args, const ParseContext&, OperationRequest& request) {
  // Redis looks at it last.
  const auto timeout_ms = ParseBlockingTimeout(args[1]);
  const PopOp op{.blocks = true, .timeout_ms = timeout_ms.value_or(0)};
  if (auto parsed = ParsePopOfMany(args, 2, op, request); !parsed) return parsed;
  return timeout_ms ? ParseResult() : std::unexpected(timeout_ms.error());
}

ParseResult ParseLMove(Args args, const ParseContext&, OperationRequest& request) {
  return ParseMoveOfList(args, {}, request);
}

ParseResult ParseRPopLPush(Args, const ParseContext&, OperationRequest& request) {
  request.operation = LMoveOp{};
  return {};
}

// BLMOVE source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout
ParseResult ParseBLMove(Args args, const ParseContext&, OperationRequest& request) {
  const auto timeout_ms = ParseBlockingTimeout(args[5]);
  // Redis looks at the ends first.
  if (!timeout_ms && EndNamed(args[3]) && EndNamed(args[4])) {
    return std::unexpected(timeout_ms.error());
  }
  return ParseMoveOfList(args, {.blocks = true, .timeout_ms = timeout_ms.value_or(0)}, request);
}

ParseResult ParseBRPopLPush(Args args, const ParseContext&, OperationRequest& request) {
  const auto timeout_ms = ParseBlockingTimeout(args[3]);
  if (!timeout_ms) return std::unexpected(timeout_ms.error());
  request.operation = LMoveOp{.blocks = true, .timeout_ms = *timeout_ms};
  return {};
}

ParseResult ParseLRange(Args args, const ParseContext&, OperationRequest& request) {
  const auto start = ParseInteger(args[2]);
  const auto stop = ParseInteger(args[3]);
  if (!start || !stop) return Fail(kNotInteger);
  request.operation = LRangeOp{.start = *start, .stop = *stop};
  return {};
}

ParseResult ParseLTrim(Args args, const ParseContext&, OperationRequest& request) {
  const auto start = ParseInteger(args[2]);
  const auto stop = ParseInteger(args[3]);
  if (!start || !stop) return Fail(kNotInteger);
  request.operation = LTrimOp{.start = *start, .stop = *stop};
  return {};
}

ParseResult ParseLIndex(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = LIndexOp{.index = ParseInteger(args[2])};
  return {};
}

ParseResult ParseLSet(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = LSetOp{.index = ParseInteger(args[2]), .value = args[3]};
  return {};
}

// LINSERT key <BEFORE | AFTER> pivot element
ParseResult ParseLInsert(Args args, const ParseContext&, OperationRequest& request) {
  const bool behind = EqualsIgnoreCase(args[2], "after");
  if (!behind && !EqualsIgnoreCase(args[2], "before")) return Fail(kSyntaxError);
  request.operation = LInsertOp{.pivot = args[3], .value = args[4], .behind = behind};
  return {};
}

ParseResult ParseLRem(Args args, const ParseContext&, OperationRequest& request) {
  const auto count = ParseInteger(args[2]);
  if (!count) return Fail(kNotInteger);
  request.operation = LRemOp{.count = *count, .value = args[3]};
  return {};
}

// LPOS key element [RANK rank] [COUNT num-matches] [MAXLEN len]
ParseResult ParseLPos(Args args, const ParseContext&, OperationRequest& request) {
  LPosOp op{.value = args[2]};
  for (size_t i = 3; i < args.size(); i += 2) {
    if (i + 1 == args.size()) return Fail(kSyntaxError);
    if (std::string error = ParseLPosOption(args[i], args[i + 1], op); !error.empty()) {
      return std::unexpected(std::move(error));
    }
  }
  request.operation = op;
  return {};
}

}  // namespace cartwheel::server
