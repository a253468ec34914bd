#include "server/ops/collections.h"

#include <charconv>
#include <vector>

#include "server/ops/collection_value.h"
#include "server/ops/parsers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// The error, or empty.
std::string_view ParseScanOptions(Args options, ScanItemsOp& op) {
  for (size_t i = 0; i < options.size(); ++i) {
    const bool has_value = i + 1 < options.size();
    if (EqualsIgnoreCase(options[i], "novalues")) {
      if (op.type != cluster::Type::kHash) return "ERR NOVALUES option can only be used in HSCAN";
      op.without_values = true;
    } else if (has_value && EqualsIgnoreCase(options[i], "match")) {
      op.pattern = options[++i];
    } else if (has_value && EqualsIgnoreCase(options[i], "count")) {
      const auto count = ParseInteger(options[++i]);
      if (!count) return kNotInteger;
      if (*count < 1) return kSyntaxError;
      op.count = static_cast<size_t>(*count);
    } else {
      return kSyntaxError;
    }
  }
  return {};
}

ParseResult ParseScanOf(cluster::Type type, Args args, OperationRequest& request) {
  const auto cursor = ParseCursor(args[2]);
  if (!cursor) return Fail("ERR invalid cursor");
  ScanItemsOp op{.type = type, .cursor = *cursor};
  op.error = ParseScanOptions(args.subspan(3), op);
  request.operation = op;
  return {};
}

ParseResult ParseSizeOf(cluster::Type type, OperationRequest& request) {
  request.operation = SizeOp{.type = type};
  return {};
}

// How many values the reply has of each item.
size_t WidthOf(const ScanItemsOp& op) {
  return op.type == cluster::Type::kSet || op.without_values ? 1 : 2;
}

constexpr uint64_t kLeastWith15Digits = 100'000'000'000'000;

// Takes "1.25" of "1.25e+14".
std::optional<uint64_t> ParseCursorOfLua(std::string_view mantissa) {
  constexpr size_t kDigits = 15;
  std::string digits(mantissa);
  if (digits.size() > 1 && digits[1] != '.') return std::nullopt;
  if (digits.size() > 1) digits.erase(1, 1);
  if (digits.size() >= kDigits) return std::nullopt;
  digits.resize(kDigits, '0');
  const auto cursor = ParseInteger(digits);
  return cursor > 0 ? std::optional<uint64_t>(cursor) : std::nullopt;
}

}  // namespace

uint64_t CursorFor(uint64_t from, uint64_t next) {
  const uint64_t rounded = next / 10 * 10;
  return next >= kLeastWith15Digits && rounded > from ? rounded : next;
}

std::optional<uint64_t> ParseCursor(std::string_view text) {
  text = text.substr(0, text.find('\0'));
  if (text.empty()) return 0;
  if (text.ends_with("e+14")) return ParseCursorOfLua(text.substr(0, text.size() - 4));
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  uint64_t cursor = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), cursor);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return negative ? 0 - cursor : cursor;
}

ParseResult ParseHLen(Args, const ParseContext&, OperationRequest& request) {
  return ParseSizeOf(cluster::Type::kHash, request);
}

ParseResult ParseSCard(Args, const ParseContext&, OperationRequest& request) {
  return ParseSizeOf(cluster::Type::kSet, request);
}

ParseResult ParseZCard(Args, const ParseContext&, OperationRequest& request) {
  return ParseSizeOf(cluster::Type::kSortedSet, request);
}

ParseResult ParseLLen(Args, const ParseContext&, OperationRequest& request) {
  return ParseSizeOf(cluster::Type::kList, request);
}

ParseResult ParseHScan(Args args, const ParseContext&, OperationRequest& request) {
  return ParseScanOf(cluster::Type::kHash, args, request);
}

ParseResult ParseSScan(Args args, const ParseContext&, OperationRequest& request) {
  return ParseScanOf(cluster::Type::kSet, args, request);
}

ParseResult ParseZScan(Args args, const ParseContext&, OperationRequest& request) {
  return ParseScanOf(cluster::Type::kSortedSet, args, request);
}

void Apply(const SizeOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], op.type, out)) return;
  out.reply.Integer(static_cast<int64_t>(in.collections[0]->size()));
}

void Apply(const ScanItemsOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], op.type, out)) return;
  if (in.values[0] && !op.error.empty()) return out.reply.Error(op.error);
  std::vector<cluster::Item> items;
  const auto take = [&](const cluster::Item& item) {
    if (IsExpired(item, in)) return;
    if (op.pattern == "*" || GlobMatch(op.pattern, item.name)) items.push_back(item);
  };
  const cluster::ScanPlace next = in.collections[0]->Scan(op.cursor, op.count, take);
  out.reply.Array(2);
  out.reply.Bulk(std::to_string(CursorFor(op.cursor, next)));
  out.reply.Array(items.size() * WidthOf(op));
  for (const cluster::Item& item : items) {
    out.reply.Bulk(item.name);
    if (op.type == cluster::Type::kHash && !op.without_values) out.reply.Bulk(item.value);
    // Of a bulk string in RESP3, too: the array has pairs of them.
    if (op.type == cluster::Type::kSortedSet) out.reply.Bulk(FormatScore(item.score));
  }
}

}  // namespace cartwheel::server
