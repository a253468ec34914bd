// The parsers of the operations in stream_groups.h.
#include <algorithm>

#include "server/ops/parsers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// CREATE and SETID.
ParseResult ParsePlaceOfGroup(XGroupOp::Action action, Args args, OperationRequest& request) {
  const bool creates = action == XGroupOp::Action::kCreate;
  XGroupOp op{.action = action, .group = args[3], .argument = args[4]};
  for (size_t i = 5; i < args.size(); ++i) {
    if (creates && EqualsIgnoreCase(args[i], "mkstream")) {
      op.creates_stream = true;
    } else if (i + 1 < args.size() && EqualsIgnoreCase(args[i], "entriesread")) {
      const auto read = ParseInteger(args[++i]);
      if (!read) return Fail(kNotInteger);
      if (*read < kUnknownEntriesRead)
        return Fail("ERR value for ENTRIESREAD must be positive or -1");
      op.entries_read = *read;
    } else {
      return Fail(WrongSubcommand("XGROUP", args[1]));
    }
  }
  if (args.size() > (creates ? 8 : 7)) op.error = WrongSubcommand("XGROUP", args[1]);
  request.operation = std::move(op);
  return {};
}

// Returns the error, or "".
std::string ParseClaimOptions(Args options, XClaimOp& op) {
  for (size_t i = 0; i < options.size(); ++i) {
    const auto is = [option = options[i]](std::string_view name) {
      return EqualsIgnoreCase(option, name);
    };
    const bool has_value = i + 1 < options.size();
    if (is("force")) {
      op.forces = true;
    } else if (is("justid")) {
      op.claim.only_ids = true;
    } else if (has_value && is("lastid")) {
      const auto id = ParseStreamId(options[++i]);
      if (!id) return std::string(kInvalidStreamId);
      op.last_id = *id;
    } else if (has_value && (is("idle") || is("time") || is("retrycount"))) {
      const auto number = ParseInteger(options[++i]);
      const std::string name = is("idle") ? "IDLE" : is("time") ? "TIME" : "RETRYCOUNT";
      if (!number) return "ERR Invalid " + name + " option argument for XCLAIM";
      (is("retrycount") ? op.deliveries : op.time_ms) = *number;
      if (!is("retrycount")) op.is_idle_time = is("idle");
    } else {
      return "ERR Unrecognized XCLAIM option '" + std::string(ShownInError(options[i])) + "'";
    }
  }
  return "";
}

}  // namespace

ParseResult ParseXGroupCreate(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePlaceOfGroup(XGroupOp::Action::kCreate, args, request);
}

ParseResult ParseXGroupSetId(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePlaceOfGroup(XGroupOp::Action::kSetId, args, request);
}

ParseResult ParseXGroupDestroy(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = XGroupOp{.action = XGroupOp::Action::kDestroy, .group = args[3]};
  return {};
}

ParseResult ParseXGroupCreateConsumer(Args args, const ParseContext&, OperationRequest& request) {
  request.operation =
      XGroupOp{.action = XGroupOp::Action::kCreateConsumer, .group = args[3], .argument = args[4]};
  return {};
}

ParseResult ParseXGroupDelConsumer(Args args, const ParseContext&, OperationRequest& request) {
  request.operation =
      XGroupOp{.action = XGroupOp::Action::kDeleteConsumer, .group = args[3], .argument = args[4]};
  return {};
}

ParseResult ParseXAck(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = XAckOp{.group = args[2], .ids = args.subspan(3)};
  return {};
}

// XPENDING key group [[IDLE ms] first last count [consumer]]
ParseResult ParseXPending(Args args, const ParseContext&, OperationRequest& request) {
  XPendingOp& op = request.operation.emplace<XPendingOp>(XPendingOp{.group = args[2]});
  Args rest = args.subspan(3);
  if (rest.empty()) return {};
  if (rest.size() < 3 || rest.size() > 6) return Fail(kSyntaxError);
  if (EqualsIgnoreCase(rest[0], "idle")) {
    const auto idle_ms = ParseInteger(rest[1]);
    if (!idle_ms) return Fail(kNotInteger);
    op.least_idle_ms = *idle_ms;
    rest = rest.subspan(2);
    if (rest.size() < 3) return Fail(kSyntaxError);
  }
  const auto count = ParseInteger(rest[2]);
  if (!count) return Fail(kNotInteger);
  const auto first = ParseFirstId(rest[0]);
  if (!first) return Fail(first.error());
  const auto last = ParseLastId(rest[1]);
  if (!last) return Fail(last.error());
  op.most = std::max<int64_t>(*count, 0);
  op.range = {*first, *last};
  if (rest.size() > 3) op.consumer = rest[3];
  return {};
}

// The ids end with the first word that is none.
ParseResult ParseXClaim(Args args, const ParseContext&, OperationRequest& request) {
  const auto idle_ms = ParseInteger(args[4]);
  XClaimOp op{.claim = {args[2], args[3], std::max<int64_t>(idle_ms.value_or(0), 0)}};
  size_t end = 5;
  while (end < args.size() && ParseStreamId(args[end])) ++end;
  op.ids = args.subspan(5, end - 5);
  op.error = idle_ms ? ParseClaimOptions(args.subspan(end), op)
                     : "ERR Invalid min-idle-time argument for XCLAIM";
  request.operation = std::move(op);
  return {};
}

ParseResult ParseXAutoClaim(Args args, const ParseContext&, OperationRequest& request) {
  constexpr int64_t kMostCount = INT64_MAX / 16;  // Redis's
  const auto idle_ms = ParseInteger(args[4]);
  if (!idle_ms) return Fail("ERR Invalid min-idle-time argument for XAUTOCLAIM");
  const auto first = ParseFirstId(args[5]);
  if (!first) return Fail(first.error());
  XAutoClaimOp op{.claim = {args[2], args[3], std::max<int64_t>(*idle_ms, 0)}, .first = *first};
  for (size_t i = 6; i < args.size(); ++i) {
    if (EqualsIgnoreCase(args[i], "justid")) {
      op.claim.only_ids = true;
      continue;
    }
    if (i + 1 == args.size() || !EqualsIgnoreCase(args[i], "count")) return Fail(kSyntaxError);
    const int64_t count = ParseInteger(args[++i]).value_or(0);
    if (count < 1 || count > kMostCount) return Fail("ERR COUNT must be > 0");
    op.most = static_cast<uint64_t>(count);
  }
  request.operation = op;
  return {};
}

}  // namespace cartwheel::server
