#include "server/ops/bits.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "cluster/base/encoding.h"
#include "server/ops/string_value.h"

namespace cartwheel::server {
namespace {

using cluster::Change;
using cluster::Value;

static_assert(std::endian::native == std::endian::little, "Bit 0 is the first byte's highest");

constexpr uint64_t kWordBits = 64;

bool BitAt(std::string_view bytes, uint64_t bit) {
  return (static_cast<uint8_t>(bytes[bit / 8]) >> (7 - bit % 8) & 1) != 0;
}

// 64 bits from a byte boundary, the first of them highest.
uint64_t WordAt(std::string_view bytes, uint64_t bit) {
  uint64_t word = 0;
  std::memcpy(&word, bytes.data() + bit / 8, sizeof(word));
  return std::byteswap(word);
}

struct BitSpan {
  uint64_t first;
  uint64_t last;

  bool HoldsWordAt(uint64_t bit) const { return bit % 8 == 0 && bit + kWordBits - 1 <= last; }
  uint64_t first_byte() const { return first / 8; }
  uint64_t end_byte() const { return last / 8 + 1; }
  // Returns the bits that lie in the string's `part` at `offset`, counted from the part's first.
  BitSpan Within(uint64_t offset, std::string_view part) const {
    return {std::max(first, offset * 8) - offset * 8,
            std::min(last - offset * 8, part.size() * 8 - 1)};
  }
};

// The bits that `range` selects; nullopt for none. A position before the start is the start.
std::optional<BitSpan> Resolve(const BitRange& range, const Value& string) {
  const auto total = static_cast<int64_t>(cluster::LengthOf(string)) * (range.in_bits ? 8 : 1);
  const int64_t start = std::max<int64_t>(0, range.start < 0 ? range.start + total : range.start);
  const int64_t end =
      std::min(total - 1, std::max<int64_t>(0, range.end < 0 ? range.end + total : range.end));
  if (start > end) return std::nullopt;
  const auto first = static_cast<uint64_t>(start);
  const auto last = static_cast<uint64_t>(end);
  if (range.in_bits) return BitSpan{.first = first, .last = last};
  return BitSpan{.first = first * 8, .last = last * 8 + 7};
}

[[gnu::always_inline]] inline uint64_t CountOnesOfWords(const char* bytes, uint64_t words) {
  uint64_t ones = 0;
#pragma GCC unroll 4
  for (uint64_t i = 0; i < words; ++i) {
    uint64_t word = 0;
    std::memcpy(&word, bytes + i * sizeof(word), sizeof(word));
    ones += static_cast<uint64_t>(__builtin_popcountll(word));
  }
  return ones;
}

// Not every x86 processor has an instruction for that, so the compiler would make a call of it.
#if defined(__x86_64__)
[[gnu::target("popcnt")]] uint64_t CountOnesByInstruction(const char* bytes, uint64_t words) {
  return CountOnesOfWords(bytes, words);
}
#endif

uint64_t CountOnes(const char* bytes, uint64_t words) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("popcnt")) return CountOnesByInstruction(bytes, words);
#endif
  return CountOnesOfWords(bytes, words);
}

uint64_t CountOnes(std::string_view bytes, const BitSpan& span) {
  uint64_t ones = 0;
  for (uint64_t bit = span.first; bit <= span.last;) {
    if (span.HoldsWordAt(bit)) {
      const uint64_t words = (span.last + 1 - bit) / kWordBits;
      ones += CountOnes(bytes.data() + bit / 8, words);
      bit += words * kWordBits;
    } else {
      ones += BitAt(bytes, bit) ? 1 : 0;
      ++bit;
    }
  }
  return ones;
}

std::optional<uint64_t> FindFirst(bool wanted, std::string_view bytes, const BitSpan& span) {
  for (uint64_t bit = span.first; bit <= span.last;) {
    if (span.HoldsWordAt(bit)) {
      const uint64_t word = wanted ? WordAt(bytes, bit) : ~WordAt(bytes, bit);
      if (word != 0) return bit + static_cast<uint64_t>(std::countl_zero(word));
      bit += kWordBits;
    } else {
      if (BitAt(bytes, bit) == wanted) return bit;
      ++bit;
    }
  }
  return std::nullopt;
}

// The windows grow, so the search costs about as much as the bytes before its result.
std::optional<uint64_t> FindFirstOne(const Value& string, const BitSpan& span) {
  if (string.is_plain()) return FindFirst(true, string.bytes, span);
  std::optional<uint64_t> first;
  for (uint64_t from = span.first_byte(), bytes = 256; !first && from < span.end_byte();
       from += std::exchange(bytes, 4 * bytes)) {
    cluster::ForEachPart(string, from, std::min(from + bytes, span.end_byte()),
                         [&](uint64_t offset, std::string_view part) {
                           if (first && *first < offset * 8) return;
                           if (const auto found = FindFirst(true, part, span.Within(offset, part)))
                             first = offset * 8 + *found;
                         });
  }
  return first;
}

// A string may have no parts for its zeros, so this reads all bytes, a few at a time.
std::optional<uint64_t> FindFirstZero(const Value& string, const BitSpan& span) {
  if (string.is_plain()) return FindFirst(false, string.bytes, span);
  constexpr uint64_t kAtOnce = 2048;
  std::string part;
  for (uint64_t offset = span.first_byte(); offset < span.end_byte(); offset += part.size()) {
    part.resize(std::min(kAtOnce, span.end_byte() - offset));
    cluster::ReadPart(string, offset, part);
    if (const auto found = FindFirst(false, part, span.Within(offset, part)))
      return offset * 8 + *found;
  }
  return std::nullopt;
}

// Replaces the bits of `result` by change(bits of `result`, bits of `source`), a word at a time
// where it can. A source ends in zeros.
template <typename Change>
void ChangeBytes(std::string& result, std::string_view source, Change change) {
  char* const bytes = result.data();
  size_t at = 0;
  for (; at + sizeof(uint64_t) <= source.size(); at += sizeof(uint64_t)) {
    const uint64_t word =
        change(cluster::LoadLittle<8>(bytes + at), cluster::LoadLittle<8>(&source[at]));
    cluster::StoreLittle<8>(word, bytes + at);
  }
  for (; at < result.size(); ++at)
    bytes[at] = static_cast<char>(change(bytes[at], at < source.size() ? source[at] : 0));
}

std::string CombineParts(BitOpOp::Function function, std::span<const std::string_view> sources,
                         size_t length) {
  using enum BitOpOp::Function;
  const auto fold = [length](std::span<const std::string_view> some, auto change) {
    std::string result(some[0]);
    result.resize(length);
    for (const std::string_view source : some.subspan(1)) ChangeBytes(result, source, change);
    return result;
  };
  const auto with_first = [&](auto change) {
    std::string others = fold(sources.subspan(1), std::bit_or());
    ChangeBytes(others, sources[0], change);
    return others;
  };
  switch (function) {
    case kAnd: return fold(sources, std::bit_and());
    case kOr: return fold(sources, std::bit_or());
    case kXor: return fold(sources, std::bit_xor());
    case kDiff: return with_first([](auto others, auto first) { return first & ~others; });
    case kDiff1: return with_first([](auto others, auto first) { return others & ~first; });
    case kAndOr: return with_first(std::bit_and());
    case kNot:
    case kOne: break;
  }
  std::string result(length, '\0');
  if (function == kNot) {
    ChangeBytes(result, sources[0], [](auto /*zero*/, auto first) { return ~first; });
    return result;
  }
  std::string twice(length, '\0');
  for (const std::string_view bytes : sources) {
    for (size_t i = 0; i < bytes.size(); ++i) {
      twice[i] = static_cast<char>(twice[i] | (result[i] & bytes[i]));
      result[i] = static_cast<char>((result[i] | bytes[i]) & ~twice[i]);
    }
  }
  return result;
}

// Goes part by part, so the zeros of its sources never exist at once.
std::string CombineBits(BitOpOp::Function function, std::span<const std::optional<Value>> sources,
                        size_t length) {
  const size_t most = std::clamp<size_t>((4 << 20) / sources.size(), kWordBits, 16 << 10);
  std::vector<std::string> read(sources.size());
  std::vector<std::string_view> parts(sources.size());
  std::string result;
  result.reserve(length);
  while (result.size() < length) {
    const size_t offset = result.size();
    const size_t bytes = std::min(most, length - offset);
    for (size_t i = 0; i < sources.size(); ++i) {
      const Value source = sources[i].value_or(Value{});
      if (source.is_plain()) {
        parts[i] = source.bytes.substr(std::min(offset, source.bytes.size()), bytes);
        continue;
      }
      read[i].resize(bytes);
      cluster::ReadPart(source, offset, read[i]);
      parts[i] = read[i];
    }
    result += CombineParts(function, parts, bytes);
  }
  return result;
}

}  // namespace

void Apply(const SetBitOp& op, const OpInput& in, OpOutput& out) {
  const std::optional<Value>& value = in.values[0];
  if (!CheckString(value, out)) return;
  StringEditor string(value);
  const uint64_t offset = op.offset / 8;
  char byte = 0;
  string.Read(offset, {&byte, 1});
  const bool old_bit = BitAt({&byte, 1}, op.offset % 8);
  out.reply.Integer(old_bit ? 1 : 0);
  if (old_bit == op.bit && (byte != 0 || offset < string.length())) return;
  if (old_bit != op.bit) byte = static_cast<char>(byte ^ 0x80 >> op.offset % 8);
  string.Write(offset, {&byte, 1});
  out.changes[0] = string.TakeChange();
  out.Tell(kSetBitEvent);
}

void Apply(const GetBitOp& op, const OpInput& in, OpOutput& out) {
  const std::optional<Value>& value = in.values[0];
  if (!CheckString(value, out)) return;
  char byte = 0;
  if (value) cluster::ReadPart(*value, op.offset / 8, {&byte, 1});
  out.reply.Integer(BitAt({&byte, 1}, op.offset % 8) ? 1 : 0);
}

void Apply(const BitCountOp& op, const OpInput& in, OpOutput& out) {
  const std::optional<Value>& value = in.values[0];
  if (!value) return out.reply.Integer(0);
  if (!CheckString(value, out)) return;
  // Before the start and backwards at once is empty here, though both ends would clamp to 0.
  const bool backwards = op.range.start < 0 && op.range.end < 0 && op.range.start > op.range.end;
  const auto span = backwards ? std::nullopt : Resolve(op.range, *value);
  if (!span) return out.reply.Integer(0);
  uint64_t ones = 0;
  cluster::ForEachPart(*value, span->first_byte(), span->end_byte(),
                       [&](uint64_t offset, std::string_view part) {
                         ones += CountOnes(part, span->Within(offset, part));
                       });
  out.reply.Integer(static_cast<int64_t>(ones));
}

// Without a given end the string counts as followed by zeros for ever; with one, it does not.
void Apply(const BitPosOp& op, const OpInput& in, OpOutput& out) {
  const std::optional<Value>& value = in.values[0];
  if (!value) return out.reply.Integer(op.bit ? -1 : 0);
  if (!CheckString(value, out)) return;
  const auto span = Resolve(op.range, *value);
  if (!span) return out.reply.Integer(-1);
  const auto found = op.bit ? FindFirstOne(*value, *span) : FindFirstZero(*value, *span);
  if (found) return out.reply.Integer(static_cast<int64_t>(*found));
  const bool zeros_follow = !op.bit && !op.range.end_given;
  out.reply.Integer(zeros_follow ? static_cast<int64_t>(span->last + 1) : -1);
}

void Apply(const BitOpOp& op, const OpInput& in, OpOutput& out) {
  const auto sources = in.values.subspan(1);
  if (std::ranges::any_of(sources, HoldsOtherType)) return out.ReplyWrongType();
  size_t longest = 0;
  for (const auto& source : sources)
    longest = std::max<size_t>(longest, source ? cluster::LengthOf(*source) : 0);
  out.reply.Integer(static_cast<int64_t>(longest));
  if (longest == 0) {
    if (in.values[0]) out.changes[0] = Change::Delete();
    return;
  }
  out.changes[0] = Change::PutOwned(CombineBits(op.function, sources, longest), cluster::kNoExpiry);
  out.Tell(kSetEvent);
}

}  // namespace cartwheel::server
