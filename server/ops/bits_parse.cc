#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "server/ops/parsers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kBitOffset = "ERR bit offset is not an integer or out of range";
constexpr std::string_view kBitValue = "ERR bit is not an integer or out of range";
constexpr std::string_view kFieldType =
    "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 "
    "is.";

// A bit's number, which must lie in the longest string there may be.
std::optional<uint64_t> ParseBitOffset(std::string_view text, const ParseContext& context) {
  const std::optional<int64_t> offset = ParseInteger(text);
  if (!offset || *offset < 0) return std::nullopt;
  const auto bit = static_cast<uint64_t>(*offset);
  return bit / 8 < context.max_string_bytes ? std::optional(bit) : std::nullopt;
}

// "BIT" or "BYTE"; false for anything else.
bool ParseUnit(std::string_view text, BitRange& range) {
  range.in_bits = EqualsIgnoreCase(text, "bit");
  return range.in_bits || EqualsIgnoreCase(text, "byte");
}

// [start [end [BYTE|BIT]]]. With two mistakes, BITPOS names a wrong unit first and BITCOUNT a wrong
// end, as in Redis.
std::expected<BitRange, std::string> ParseRange(Args args, bool checks_unit_first) {
  BitRange range;
  if (args.empty()) return range;
  if (args.size() > 3) return Fail(kSyntaxError);
  range.end_given = args.size() >= 2;
  const auto start = ParseInteger(args[0]);
  const auto end = range.end_given ? ParseInteger(args[1]) : range.end;
  const bool has_wrong_unit = args.size() == 3 && !ParseUnit(args[2], range);
  if (start && has_wrong_unit && (end || checks_unit_first)) return Fail(kSyntaxError);
  if (!start || !end) return Fail(kNotInteger);
  range.start = *start;
  range.end = *end;
  return range;
}

// u1..u63, i1..i64
bool ParseFieldType(std::string_view text, BitFieldOp::Step& step) {
  if (text.empty() || (text[0] != 'i' && text[0] != 'u')) return false;
  step.is_signed = text[0] == 'i';
  const std::optional<int64_t> bits = ParseInteger(text.substr(1));
  if (!bits || *bits < 1 || *bits > (step.is_signed ? 64 : 63)) return false;
  step.bits = static_cast<uint8_t>(*bits);
  return true;
}

// An offset in bits or, after '#', in fields of the step's width. A step that writes must end
// within the longest string there may be.
bool ParseFieldOffset(std::string_view text, const ParseContext& context, BitFieldOp::Step& step) {
  const bool in_fields = text.starts_with('#');
  const auto offset = ParseBitOffset(text.substr(in_fields ? 1 : 0), context);
  if (!offset) return false;
  step.offset = *offset * (in_fields ? step.bits : 1);
  const bool writes = step.kind != BitFieldOp::Step::Kind::kGet;
  const uint64_t last_bit = step.offset + (writes ? step.bits - 1U : 0U);
  return last_bit / 8 < context.max_string_bytes;
}

std::optional<BitFieldOp::Overflow> ParseOverflow(std::string_view text) {
  if (EqualsIgnoreCase(text, "wrap")) return BitFieldOp::Overflow::kWrap;
  if (EqualsIgnoreCase(text, "sat")) return BitFieldOp::Overflow::kSat;
  if (EqualsIgnoreCase(text, "fail")) return BitFieldOp::Overflow::kFail;
  return std::nullopt;
}

std::optional<BitFieldOp::Step::Kind> ParseStepKind(std::string_view text) {
  if (EqualsIgnoreCase(text, "get")) return BitFieldOp::Step::Kind::kGet;
  if (EqualsIgnoreCase(text, "set")) return BitFieldOp::Step::Kind::kSet;
  if (EqualsIgnoreCase(text, "incrby")) return BitFieldOp::Step::Kind::kIncrBy;
  return std::nullopt;
}

// The words after a step's name: type, offset and, for what writes, an operand.
std::expected<void, std::string> ParseStep(Args words, const ParseContext& context,
                                           BitFieldOp::Step& step) {
  if (!ParseFieldType(words[0], step)) return Fail(kFieldType);
  if (!ParseFieldOffset(words[1], context, step)) return Fail(kBitOffset);
  if (step.kind == BitFieldOp::Step::Kind::kGet) return {};
  const std::optional<int64_t> operand = ParseInteger(words[2]);
  if (!operand) return Fail(kNotInteger);
  step.operand = *operand;
  return {};
}

std::expected<BitFieldOp, std::string> ParseSteps(Args words, const ParseContext& context) {
  BitFieldOp op;
  auto overflow = BitFieldOp::Overflow::kWrap;
  while (!words.empty()) {
    if (EqualsIgnoreCase(words[0], "overflow") && words.size() >= 2) {
      const auto parsed = ParseOverflow(words[1]);
      if (!parsed) return Fail("ERR Invalid OVERFLOW type specified");
      overflow = *parsed;
      words = words.subspan(2);
      continue;
    }
    const auto kind = ParseStepKind(words[0]);
    const size_t taken = kind == BitFieldOp::Step::Kind::kGet ? 3 : 4;
    if (!kind || words.size() < taken) return Fail(kSyntaxError);
    BitFieldOp::Step step{.kind = *kind, .overflow = overflow};
    if (auto parsed = ParseStep(words.subspan(1), context, step); !parsed) {
      return std::unexpected(parsed.error());
    }
    op.steps.push_back(step);
    words = words.subspan(taken);
  }
  return op;
}

}  // namespace

// SETBIT key offset bit
ParseResult ParseSetBit(Args args, const ParseContext& context, OperationRequest& request) {
  const auto offset = ParseBitOffset(args[2], context);
  if (!offset) return Fail(kBitOffset);
  const std::optional<int64_t> bit = ParseInteger(args[3]);
  if (!bit || (*bit != 0 && *bit != 1)) return Fail(kBitValue);
  request.operation = SetBitOp{.offset = *offset, .bit = *bit == 1};
  return {};
}

// GETBIT key offset
ParseResult ParseGetBit(Args args, const ParseContext& context, OperationRequest& request) {
  const auto offset = ParseBitOffset(args[2], context);
  if (!offset) return Fail(kBitOffset);
  request.operation = GetBitOp{.offset = *offset};
  return {};
}

// BITCOUNT key [start end [BYTE|BIT]]
ParseResult ParseBitCount(Args args, const ParseContext&, OperationRequest& request) {
  if (args.size() == 3) return Fail(kSyntaxError);
  const auto range = ParseRange(args.subspan(2), /*checks_unit_first=*/false);
  if (!range) return Fail(range.error());
  request.operation = BitCountOp{.range = *range};
  return {};
}

// BITPOS key bit [start [end [BYTE|BIT]]]
ParseResult ParseBitPos(Args args, const ParseContext&, OperationRequest& request) {
  const std::optional<int64_t> bit = ParseInteger(args[2]);
  if (!bit) return Fail(kNotInteger);
  if (*bit != 0 && *bit != 1) return Fail("ERR The bit argument must be 1 or 0.");
  const auto range = ParseRange(args.subspan(3), /*checks_unit_first=*/true);
  if (!range) return Fail(range.error());
  request.operation = BitPosOp{.bit = *bit == 1, .range = *range};
  return {};
}

// BITOP AND|OR|XOR|NOT destination source [source ...]
ParseResult ParseBitOp(Args args, const ParseContext&, OperationRequest& request) {
  using enum BitOpOp::Function;
  constexpr std::pair<std::string_view, BitOpOp::Function> kNames[] = {
      {"AND", kAnd}, {"OR", kOr},     {"XOR", kXor},     {"NOT", kNot},
      {"ONE", kOne}, {"DIFF", kDiff}, {"DIFF1", kDiff1}, {"ANDOR", kAndOr}};
  for (const auto& [name, function] : kNames) {
    if (!EqualsIgnoreCase(args[1], name)) continue;
    const bool has_one_source = args.size() == 4;
    if (function == kNot && !has_one_source)
      return Fail("ERR BITOP NOT must be called with a single source key.");
    if (function >= kDiff && has_one_source)
      return Fail("ERR BITOP " + std::string(name) +
                  " must be called with at least two source keys.");
    request.operation = BitOpOp{.function = function};
    return {};
  }
  return Fail(kSyntaxError);
}

// BITFIELD key [GET type offset | [OVERFLOW WRAP|SAT|FAIL] SET type offset value
//   | INCRBY type offset increment ...]
ParseResult ParseBitField(Args args, const ParseContext& context, OperationRequest& request) {
  auto op = ParseSteps(args.subspan(2), context);
  if (!op) return std::unexpected(std::move(op.error()));
  request.operation = *std::move(op);
  return {};
}

// BITFIELD_RO key [GET type offset ...]
ParseResult ParseBitFieldRo(Args args, const ParseContext& context, OperationRequest& request) {
  auto op = ParseSteps(args.subspan(2), context);
  if (!op) return std::unexpected(std::move(op.error()));
  for (const BitFieldOp::Step& step : op->steps) {
    if (step.kind != BitFieldOp::Step::Kind::kGet) {
      return Fail("ERR BITFIELD_RO only supports the GET subcommand");
    }
  }
  request.operation = *std::move(op);
  return {};
}

}  // namespace cartwheel::server
