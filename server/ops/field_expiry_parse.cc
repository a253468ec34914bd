// The parsers of the operations in field_expiry.h. HEXPIRE and its family have the grammar and the
// errors of Redis 7.4, and HGETEX and HSETEX those of Redis 8.8.
#include <algorithm>
#include <utility>

#include "server/ops/expiry.h"
#include "server/ops/parsers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// This function and the next three return the error, or "".
std::string ParseFieldTime(std::string_view text, bool seconds, bool absolute,
                           FieldOptions& options) {
  const auto time = ParseInteger(text);
  if (!time) return std::string(kNotInteger);
  if (*time < 0) return "ERR invalid expire time, must be >= 0";
  if (*time > kMaxFieldExpireAt / (seconds ? 1000 : 1))
    return InvalidExpireTime(options.command_name);
  options.expiry = {absolute ? ExpiryOption::Kind::kAbsolute : ExpiryOption::Kind::kRelative,
                    *time * (seconds ? 1000 : 1)};
  return "";
}

// FIELDS numfields field [field ...]
std::string ParseLastFields(
    Args rest, FieldOptions& options,
    std::string_view not_positive = "ERR Number of fields must be a positive integer") {
  if (!EqualsIgnoreCase(rest[0], "fields"))
    return "ERR Mandatory argument FIELDS is missing or not at the right position";
  const int64_t fields = ParseInteger(rest[1]).value_or(0);
  if (fields < 1) return std::string(not_positive);
  options.fields = rest.subspan(2);
  if (std::cmp_equal(fields, options.fields.size())) return "";
  return "ERR The `numfields` parameter must match the number of arguments";
}

// Takes FIELDS, numfields and so many times `width` words off `rest`.
std::string TakeFields(Args& rest, size_t width, FieldOptions& options) {
  if (!options.fields.empty()) return "ERR FIELDS keyword specified multiple times";
  if (rest.size() < 3)
    return "ERR wrong number of arguments for '" + std::string(options.command_name) + "' command";
  const int64_t fields = ParseInteger(rest[1]).value_or(0);
  if (fields < 1) return "ERR invalid number of fields";
  if (std::cmp_greater(fields, (rest.size() - 2) / width)) return "ERR wrong number of arguments";
  options.fields = rest.subspan(2, static_cast<size_t>(fields) * width);
  rest = rest.subspan(2 + options.fields.size());
  return "";
}

// The options of HSETEX, or those of HGETEX if `condition` is nullptr, in any order.
std::string ParseFieldOptions(Args rest, FieldOptions& options, HSetExOp::Condition* condition) {
  using enum ExpiryOption::Kind;
  const bool sets = condition != nullptr;
  while (!rest.empty()) {
    const std::string word = ToLower(rest[0]);
    const bool has_time = word == "ex" || word == "px" || word == "exat" || word == "pxat";
    if (word == "fields") {
      if (std::string error = TakeFields(rest, sets ? 2 : 1, options); !error.empty()) return error;
      continue;
    }
    if (sets && (word == "fnx" || word == "fxx")) {
      if (*condition != HSetExOp::Condition::kNone)
        return "ERR Only one of FXX or FNX arguments can be specified";
      *condition =
          word == "fnx" ? HSetExOp::Condition::kIfAllAbsent : HSetExOp::Condition::kIfAllPresent;
    } else if (!has_time && word != (sets ? "keepttl" : "persist")) {
      return "ERR unknown argument: " + std::string(ShownInError(rest[0]));
    } else if (options.expiry.kind != kNone) {
      return std::string("ERR Only one of EX, PX, EXAT, PXAT or ") +
             (sets ? "KEEPTTL" : "PERSIST") + " arguments can be specified";
    } else if (!has_time) {
      options.expiry.kind = sets ? kKeep : kPersist;
    } else {
      if (rest.size() < 2) return "ERR missing expire time";
      rest = rest.subspan(1);
      if (std::string error = ParseFieldTime(rest[0], word[0] == 'e', word.size() == 4, options);
          !error.empty())
        return error;
    }
    rest = rest.subspan(1);
  }
  return options.fields.empty() ? "ERR missing FIELDS argument" : "";
}

// HEXPIRE key time [NX | XX | GT | LT] FIELDS numfields field [field ...]
ParseResult ParseHExpireOf(std::string_view name, bool seconds, bool absolute, Args args,
                           OperationRequest& request) {
  using enum ExpireOp::Condition;
  HExpireOp& op =
      request.operation.emplace<HExpireOp>(HExpireOp{.options = {.command_name = name}});
  op.options.error = ParseFieldTime(args[2], seconds, absolute, op.options);
  if (!op.options.error.empty()) return {};
  const auto is = [&args](std::string_view word) { return EqualsIgnoreCase(args[3], word); };
  op.condition = is("nx")   ? kIfNone
                 : is("xx") ? kIfAny
                 : is("gt") ? kIfGreater
                 : is("lt") ? kIfLess
                            : kNone;
  op.options.error = ParseLastFields(args.subspan(op.condition == kNone ? 3 : 4), op.options,
                                     "ERR Parameter `numFields` should be greater than 0");
  return {};
}

ParseResult ParseHTtlOf(TtlOp form, Args args, OperationRequest& request) {
  HTtlOp& op = request.operation.emplace<HTtlOp>(HTtlOp{.options = {}, .form = form});
  op.options.error = ParseLastFields(args.subspan(2), op.options);
  return {};
}

}  // namespace

ParseResult ParseHExpire(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHExpireOf("hexpire", /*seconds=*/true, /*absolute=*/false, args, request);
}

ParseResult ParseHPExpire(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHExpireOf("hpexpire", /*seconds=*/false, /*absolute=*/false, args, request);
}

ParseResult ParseHExpireAt(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHExpireOf("hexpireat", /*seconds=*/true, /*absolute=*/true, args, request);
}

ParseResult ParseHPExpireAt(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHExpireOf("hpexpireat", /*seconds=*/false, /*absolute=*/true, args, request);
}

ParseResult ParseHPersist(Args args, const ParseContext&, OperationRequest& request) {
  HExpireOp& op = request.operation.emplace<HExpireOp>();
  op.options.error = ParseLastFields(args.subspan(2), op.options);
  return {};
}

ParseResult ParseHTtl(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHTtlOf({}, args, request);
}

ParseResult ParseHPTtl(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHTtlOf({.milliseconds = true}, args, request);
}

ParseResult ParseHExpireTime(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHTtlOf({.absolute = true}, args, request);
}

ParseResult ParseHPExpireTime(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHTtlOf({.milliseconds = true, .absolute = true}, args, request);
}

ParseResult ParseHGetDel(Args args, const ParseContext&, OperationRequest& request) {
  HGetExOp& op = request.operation.emplace<HGetExOp>(HGetExOp{.options = {}, .deletes = true});
  op.options.error = ParseLastFields(args.subspan(2), op.options);
  return {};
}

ParseResult ParseHGetEx(Args args, const ParseContext&, OperationRequest& request) {
  HGetExOp& op =
      request.operation.emplace<HGetExOp>(HGetExOp{.options = {.command_name = "hgetex"}});
  op.options.error = ParseFieldOptions(args.subspan(2), op.options, nullptr);
  return {};
}

// Unlike the others, it reads its options before it looks at the key.
ParseResult ParseHSetEx(Args args, const ParseContext&, OperationRequest& request) {
  HSetExOp& op =
      request.operation.emplace<HSetExOp>(HSetExOp{.options = {.command_name = "hsetex"}});
  const std::string error = ParseFieldOptions(args.subspan(2), op.options, &op.condition);
  return error.empty() ? ParseResult() : Fail(error);
}

ParseResult ParseDeleteExpiredFields(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = DeleteExpiredFieldsOp{.fields = args.subspan(2)};
  return {};
}

}  // namespace cartwheel::server
