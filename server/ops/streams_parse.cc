// The parsers of the operations in streams.h.
#include <algorithm>

#include "server/ops/collection_value.h"
#include "server/ops/parsers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::optional<References> ReferencesNamed(std::string_view word) {
  if (EqualsIgnoreCase(word, "keepref")) return References::kKeep;
  if (EqualsIgnoreCase(word, "delref")) return References::kDelete;
  return EqualsIgnoreCase(word, "acked") ? std::optional(References::kAcknowledged) : std::nullopt;
}

// Takes MAXLEN or MINID, [= | ~] and the threshold off `options`.
ParseResult TakeThreshold(Args& options, Trim& trim) {
  if (trim.by != Trim::By::kNothing)
    return Fail("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
  trim.by = EqualsIgnoreCase(options[0], "maxlen") ? Trim::By::kLength : Trim::By::kId;
  const bool has_sign = options.size() > 2 && (options[1] == "~" || options[1] == "=");
  trim.is_approximate = has_sign && options[1] == "~";
  const std::string_view threshold = options[has_sign ? 2 : 1];
  options = options.subspan(has_sign ? 3 : 2);
  if (trim.by == Trim::By::kId) {
    const auto id = ParseStreamId(threshold);
    if (!id) return Fail(kInvalidStreamId);
    trim.first_id = *id;
    return {};
  }
  const auto length = ParseInteger(threshold);
  if (!length) return Fail(kNotInteger);
  if (*length < 0) return Fail("ERR The MAXLEN argument must be >= 0.");
  trim.most_entries = static_cast<uint64_t>(*length);
  return {};
}

// Takes IDMP or IDMPAUTO, which has `count` arguments, off `options`.
ParseResult TakeIdempotence(Args& options, size_t count, XAddOp& op) {
  if (!op.idempotence.empty())
    return Fail("ERR syntax error, IDMP/IDMPAUTO specified multiple times");
  if (options[1].empty()) {
    return Fail(count == 1 ? "ERR syntax error, IDMPAUTO requires a non-empty producer ID"
                           : "ERR syntax error, IDMP requires a non-empty producer ID");
  }
  if (options[count].empty())
    return Fail("ERR syntax error, IDMP requires a non-empty idempotent ID");
  op.idempotence = options.subspan(1, count);
  options = options.subspan(1 + count);
  return {};
}

// Takes options off `options` up to the first word that is none. `add` is nullptr for XTRIM.
ParseResult TakeTrimOptions(Args& options, Trim& trim, XAddOp* add) {
  bool has_references = false;
  while (!options.empty() && options[0] != "*") {
    const auto is = [&options](std::string_view name) {
      return EqualsIgnoreCase(options[0], name);
    };
    if (options.size() > 1 && (is("maxlen") || is("minid"))) {
      if (auto taken = TakeThreshold(options, trim); !taken) return taken;
      continue;
    }
    if (const size_t count = is("idmp")       ? 2
                             : is("idmpauto") ? 1
                                              : 0;
        add != nullptr && count > 0 && options.size() > count) {
      if (auto taken = TakeIdempotence(options, count, *add); !taken) return taken;
      continue;
    }
    if (options.size() > 1 && is("limit")) {
      options = options.subspan(1);
      const auto limit = ParseInteger(options[0]);
      if (!limit) return Fail(kNotInteger);
      if (*limit < 0) return Fail("ERR The LIMIT argument must be >= 0.");
      trim.limit = *limit;
    } else if (add != nullptr && is("nomkstream")) {
      add->creates = false;
    } else if (const auto references = ReferencesNamed(options[0]); references && !has_references) {
      trim.references = *references;
      has_references = true;
    } else {
      break;
    }
    options = options.subspan(1);
  }
  return {};
}

ParseResult CheckTrim(const Trim& trim, bool is_needed) {
  if (trim.limit.value_or(0) != 0 && trim.by == Trim::By::kNothing)
    return Fail("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
  if (is_needed && trim.by == Trim::By::kNothing)
    return Fail("ERR syntax error, XTRIM must be called with a trimming strategy");
  if (trim.limit && !trim.is_approximate)
    return Fail("ERR syntax error, LIMIT cannot be used without the special ~ option");
  return {};
}

// Returns false unless the text is "*", "ms-*" or an id.
bool ParseIdToAdd(std::string_view text, XAddOp& op) {
  if (text == "*") return true;
  const bool has_star = text.ends_with("-*") && text.find('-') == text.size() - 2;
  const auto id = ParseStreamId(has_star ? text.substr(0, text.size() - 2) : text);
  op.given = has_star ? XAddOp::Given::kMs : XAddOp::Given::kId;
  op.id = id.value_or(StreamId{});
  return id.has_value();
}

ParseResult ParseXRangeOf(Args args, bool from_end, OperationRequest& request) {
  const auto first = ParseFirstId(args[from_end ? 3 : 2]);
  if (!first) return Fail(first.error());
  const auto last = ParseLastId(args[from_end ? 2 : 3]);
  if (!last) return Fail(last.error());
  XRangeOp op{.range = {*first, *last}, .from_end = from_end};
  for (size_t i = 4; i < args.size(); i += 2) {
    if (i + 1 == args.size() || !EqualsIgnoreCase(args[i], "count")) return Fail(kSyntaxError);
    const auto count = ParseInteger(args[i + 1]);
    if (!count) return Fail(kNotInteger);
    op.most = static_cast<uint64_t>(std::max<int64_t>(*count, 0));
  }
  request.operation = op;
  return {};
}

// [KEEPREF | DELREF | ACKED] IDS numids id [id ...]
ParseResult ParseDeletion(Args options, XDelOp op, OperationRequest& request) {
  for (size_t i = 0; i < options.size(); ++i) {
    if (const auto references = ReferencesNamed(options[i]); references && !op.references) {
      op.references = references;
      continue;
    }
    if (i + 1 == options.size() || !EqualsIgnoreCase(options[i], "ids")) return Fail(kSyntaxError);
    const auto count =
        static_cast<size_t>(std::max<int64_t>(ParseInteger(options[++i]).value_or(0), 0));
    if (count == 0) return Fail("ERR Number of IDs must be a positive integer");
    if (count >= options.size() - i)
      return Fail("ERR The `numids` parameter must match the number of arguments");
    op.ids = options.subspan(i + 1, count);
    i += count;
  }
  if (op.ids.empty()) return Fail("ERR IDS option is required");
  op.references = op.references.value_or(References::kKeep);
  request.operation = op;
  return {};
}

}  // namespace

ParseResult ParseXAdd(Args args, const ParseContext&, OperationRequest& request) {
  XAddOp op;
  Args rest = args.subspan(2);
  if (auto taken = TakeTrimOptions(rest, op.trim, &op); !taken) return taken;
  if (!rest.empty() && !ParseIdToAdd(rest[0], op)) return Fail(kInvalidStreamId);
  if (!op.idempotence.empty() && op.given != XAddOp::Given::kNothing)
    return Fail("ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
  if (auto checked = CheckTrim(op.trim, /*is_needed=*/false); !checked) return checked;
  if (rest.size() < 3 || rest.size() % 2 == 0) return Fail(WrongNumberOfArguments("xadd"));
  if (op.given == XAddOp::Given::kId && op.id == StreamId{})
    return Fail("ERR The ID specified in XADD must be greater than 0-0");
  op.fields_and_values = rest.subspan(1);
  request.operation = op;
  return {};
}

ParseResult ParseXTrim(Args args, const ParseContext&, OperationRequest& request) {
  XTrimOp op;
  Args rest = args.subspan(2);
  if (auto taken = TakeTrimOptions(rest, op.trim, nullptr); !taken) return taken;
  if (!rest.empty()) return Fail(kSyntaxError);
  request.operation = op;
  return CheckTrim(op.trim, /*is_needed=*/true);
}

ParseResult ParseXLen(Args, const ParseContext&, OperationRequest& request) {
  request.operation = XLenOp{};
  return {};
}

ParseResult ParseXRange(Args args, const ParseContext&, OperationRequest& request) {
  return ParseXRangeOf(args, /*from_end=*/false, request);
}

ParseResult ParseXRevRange(Args args, const ParseContext&, OperationRequest& request) {
  return ParseXRangeOf(args, /*from_end=*/true, request);
}

ParseResult ParseXDel(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = XDelOp{.ids = args.subspan(2)};
  return {};
}

ParseResult ParseXDelEx(Args args, const ParseContext&, OperationRequest& request) {
  return ParseDeletion(args.subspan(2), {}, request);
}

ParseResult ParseXAckDel(Args args, const ParseContext&, OperationRequest& request) {
  return ParseDeletion(args.subspan(3), {.ids = {}, .group = args[2]}, request);
}

ParseResult ParseXSetId(Args args, const ParseContext&, OperationRequest& request) {
  const auto last_id = ParseStreamId(args[2]);
  if (!last_id) return Fail(kInvalidStreamId);
  XSetIdOp op{.last_id = *last_id};
  for (size_t i = 3; i < args.size(); i += 2) {
    if (i + 1 < args.size() && EqualsIgnoreCase(args[i], "entriesadded")) {
      const auto added = ParseInteger(args[i + 1]);
      if (!added) return Fail(kNotInteger);
      if (*added < 0) return Fail("ERR entries_added must be positive");
      op.entries_added = *added;
    } else if (i + 1 < args.size() && EqualsIgnoreCase(args[i], "maxdeletedid")) {
      const auto id = ParseStreamId(args[i + 1]);
      if (!id) return Fail(kInvalidStreamId);
      if (op.last_id < *id)
        return Fail(
            "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
      op.max_deleted_id = *id;
    } else {
      return Fail(kSyntaxError);
    }
  }
  request.operation = op;
  return {};
}

ParseResult ParseDynExtend(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = ExtendStreamOp{.payload = args[2]};
  return {};
}

}  // namespace cartwheel::server
