// BITFIELD: integers of any width up to 64 bits at any bit of a string, highest bit first.
#include <algorithm>
#include <array>
#include <optional>

#include "server/ops/bits.h"
#include "server/ops/string_value.h"

namespace cartwheel::server {
namespace {

using cluster::Value;
using Step = BitFieldOp::Step;

// The bytes of a string that hold the field of one step. Those past its end are zero.
class FieldBytes {
 public:
  FieldBytes(const StringEditor& string, const Step& step) : step_(step) {
    string.Read(step.offset / 8, {bytes_.data(), size()});
  }

  // The field's bits, right-aligned.
  uint64_t Get() const {
    uint64_t field = 0;
    for (uint64_t bit = first_bit(); bit < first_bit() + step_.bits; ++bit)
      field = field << 1 | (static_cast<uint8_t>(bytes_[bit / 8]) >> (7 - bit % 8) & 1);
    return field;
  }
  void Set(uint64_t field, StringEditor& string) {
    const uint64_t differing = field ^ Get();
    if (differing << (64U - step_.bits) == 0) return;
    for (unsigned i = 0; i < step_.bits; ++i) {
      const uint64_t bit = first_bit() + i;
      if ((differing >> (step_.bits - 1U - i) & 1) != 0)
        bytes_[bit / 8] = static_cast<char>(bytes_[bit / 8] ^ 0x80 >> bit % 8);
    }
    string.Write(step_.offset / 8, {bytes_.data(), size()});
  }

 private:
  uint64_t first_bit() const { return step_.offset % 8; }
  size_t size() const { return (first_bit() + step_.bits + 7) / 8; }

  const Step& step_;
  std::array<char, 1 + sizeof(uint64_t)> bytes_{};
};

// The low bits of `number` as the number that the step's type sees in them.
int64_t Truncate(const Step& step, uint64_t number) {
  const unsigned unused = 64U - step.bits;
  const uint64_t shifted = number << unused;
  if (!step.is_signed) return static_cast<int64_t>(shifted >> unused);
  return static_cast<int64_t>(shifted) >> unused;
}

struct Bounds {
  int64_t min;
  int64_t max;
};

Bounds BoundsOf(const Step& step) {
  if (!step.is_signed) return {.min = 0, .max = static_cast<int64_t>((1ULL << step.bits) - 1)};
  const auto max = static_cast<int64_t>((1ULL << (step.bits - 1U)) - 1);
  return {.min = -max - 1, .max = max};
}

// What a step wants to store, before its type limits it.
struct Wanted {
  uint64_t low_bits;  // of the exact result
  enum class Fit : uint8_t { kFits, kTooSmall, kTooBig } fit;
};

// Unsigned SET reads its operand as 64 unsigned bits, so that a negative one is too big.
Wanted WantedBySet(const Step& step) {
  const auto [min, max] = BoundsOf(step);
  const auto low_bits = static_cast<uint64_t>(step.operand);
  const bool too_small = step.operand < min;
  if (too_small && step.is_signed) return {low_bits, Wanted::Fit::kTooSmall};
  return {low_bits, too_small || step.operand > max ? Wanted::Fit::kTooBig : Wanted::Fit::kFits};
}

Wanted WantedByIncrement(const Step& step, int64_t old) {
  const auto [min, max] = BoundsOf(step);
  const uint64_t low_bits = static_cast<uint64_t>(old) + static_cast<uint64_t>(step.operand);
  int64_t sum = 0;
  const bool overflows = __builtin_add_overflow(old, step.operand, &sum);
  if (overflows ? step.operand > 0 : sum > max) return {low_bits, Wanted::Fit::kTooBig};
  if (overflows || sum < min) return {low_bits, Wanted::Fit::kTooSmall};
  return {low_bits, Wanted::Fit::kFits};
}

// nullopt: OVERFLOW FAIL leaves the field as it is.
std::optional<int64_t> Limit(const Step& step, const Wanted& wanted) {
  const bool fits = wanted.fit == Wanted::Fit::kFits;
  if (fits || step.overflow == BitFieldOp::Overflow::kWrap) return Truncate(step, wanted.low_bits);
  if (step.overflow == BitFieldOp::Overflow::kFail) return std::nullopt;
  const auto [min, max] = BoundsOf(step);
  return wanted.fit == Wanted::Fit::kTooBig ? max : min;
}

void ApplyStep(const Step& step, StringEditor& string, resp::ReplyWriter& reply) {
  FieldBytes field(string, step);
  const int64_t old = Truncate(step, field.Get());
  if (step.kind == Step::Kind::kGet) return reply.Integer(old);
  const bool is_set = step.kind == Step::Kind::kSet;
  const auto next = Limit(step, is_set ? WantedBySet(step) : WantedByIncrement(step, old));
  if (!next) return reply.Null();
  field.Set(static_cast<uint64_t>(*next), string);
  reply.Integer(is_set ? old : *next);
}

// The bytes that hold every field the steps write; 0 when none writes.
size_t BytesWritten(const BitFieldOp& op) {
  size_t bytes = 0;
  for (const Step& step : op.steps) {
    if (step.kind == Step::Kind::kGet) continue;
    bytes = std::max<size_t>(bytes, (step.offset + step.bits - 1) / 8 + 1);
  }
  return bytes;
}

}  // namespace

// Steps see the effects of those before them. As in Redis the string grows to hold every field that
// is to be written even when OVERFLOW FAIL then leaves them alone.
void Apply(const BitFieldOp& op, const OpInput& in, OpOutput& out) {
  const std::optional<Value>& value = in.values[0];
  if (!CheckString(value, out)) return;
  StringEditor string(value);
  if (const size_t written = BytesWritten(op); written > string.length())
    string.Write(written - 1, {"\0", 1});
  out.reply.Array(op.steps.size());
  for (const Step& step : op.steps) ApplyStep(step, string, out.reply);
  if (!string.has_changes()) return;
  out.changes[0] = string.TakeChange();
  out.Tell(kSetBitEvent);
}

}  // namespace cartwheel::server
