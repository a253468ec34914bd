#include "server/ops/strings.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "server/ops/expiry.h"
#include "server/ops/repeats.h"
#include "server/ops/string_value.h"
#include "server/text/text.h"
#include "storage/checksum.h"

namespace cartwheel::server {

namespace {

using cluster::Change;
using cluster::ExpireAt;
using OptionalValue = std::optional<cluster::Value>;

// What a blind write sees of its key.
constexpr OptionalValue kUnseen;

void ReplyBytes(const OptionalValue& value, OpOutput& out) {
  if (!value) return out.reply.Null();
  if (value->is_plain()) return out.reply.Bulk(value->bytes);
  cluster::ReadPart(*value, 0, out.reply.BulkToFill(cluster::LengthOf(*value)));
}

constexpr size_t kDigestDigits = 16;

// Redis's digest is XXH3-64 too.
std::string DigestText(std::string_view bytes) {
  return fmt::format("{:0{}x}", storage::ChecksumOf(bytes, /*seed=*/0), kDigestDigits);
}

bool ConditionHolds(SetOp::Condition condition, std::string_view compared,
                    const OptionalValue& value) {
  const auto has_digest = [&] {
    return value && EqualsIgnoreCase(compared, DigestText(value->bytes));
  };
  switch (condition) {
    case SetOp::Condition::kNone: break;
    case SetOp::Condition::kIfAbsent: return !value;
    case SetOp::Condition::kIfPresent: return value.has_value();
    case SetOp::Condition::kIfEqual: return value && value->bytes == compared;
    case SetOp::Condition::kIfNotEqual: return !value || value->bytes != compared;
    case SetOp::Condition::kIfDigestEqual: return has_digest();
    case SetOp::Condition::kIfDigestNotEqual: return !has_digest();
  }
  return true;
}

// False, with the error replied, when a value is to be compared with what is no digest.
bool CheckDigest(SetOp::Condition condition, std::string_view compared, OpOutput& out) {
  if (condition < SetOp::Condition::kIfDigestEqual || compared.size() == kDigestDigits) return true;
  out.reply.Error("ERR must be exactly 16 hexadecimal characters");
  return false;
}

// An expiry that is kept may be this very millisecond's, through which the key still lives.
Change PutUnlessGone(std::string_view bytes, const ExpiryOption& expiry, ExpireAt expire_at,
                     int64_t now_ms) {
  const bool gone = expiry.kind != ExpiryOption::Kind::kKeep && HasPassed(expire_at, now_ms);
  return gone ? Change::Delete() : Change::Put(bytes, expire_at);
}

// False, with the error replied, when `size` + `more` bytes are too many for one value.
bool CheckLength(uint64_t size, uint64_t more, const OpInput& in, OpOutput& out) {
  if (size <= in.max_string_bytes && more <= in.max_string_bytes - size) return true;
  out.reply.Error(kStringTooLong);
  return false;
}

void TellSet(const ExpiryOption& expiry, size_t key, const OpOutput& out) {
  out.Tell(kSetEvent, key);
  if (expiry.kind >= ExpiryOption::Kind::kRelative) out.Tell(kExpireEvent, key);
}

}  // namespace

void Apply(const GetOp&, const OpInput& in, OpOutput& out) {
  if (CheckString(in.values[0], out)) ReplyBytes(in.values[0], out);
}

void Apply(const SetOp& op, const OpInput& in, OpOutput& out) {
  const OptionalValue& old = in.values.empty() ? kUnseen : in.values[0];
  const std::optional<ExpireAt> expire_at = ResolveExpiry(op.expiry, ExpiryOf(old), in.now_ms);
  if (!expire_at) return out.reply.Error(InvalidExpireTime(op.command_name));
  const bool reads_value = op.return_old || op.condition >= SetOp::Condition::kIfEqual;
  if (reads_value && !CheckString(old, out)) return;
  if (old && !CheckDigest(op.condition, op.compared, out)) return;
  const bool sets = ConditionHolds(op.condition, op.compared, old);
  if (sets) {
    out.changes[0] = PutUnlessGone(op.value, op.expiry, *expire_at, in.now_ms);
    TellSet(op.expiry, 0, out);
  }
  if (op.return_old) {
    ReplyBytes(old, out);
  } else if (sets) {
    out.reply.Ok();
  } else {
    out.reply.Null();
  }
}

void Apply(const SetNxOp& op, const OpInput& in, OpOutput& out) {
  const bool sets = !in.values[0];
  if (sets) out.changes[0] = Change::Put(op.value, cluster::kNoExpiry);
  out.ReplyCount(sets ? 1 : 0, kSetEvent);
}

void Apply(const GetDelOp&, const OpInput& in, OpOutput& out) {
  if (!CheckString(in.values[0], out)) return;
  if (in.values[0]) out.changes[0] = Change::Delete();
  ReplyBytes(in.values[0], out);
}

void Apply(const DelIfOp& op, const OpInput& in, OpOutput& out) {
  const OptionalValue& value = in.values[0];
  if (!value) return out.reply.Integer(0);
  if (op.is_delex && HoldsOtherType(value))
    return out.reply.Error("ERR Key should be of string type if conditions are specified");
  if (!op.condition)
    return out.reply.Error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  if (!CheckString(value, out) || !CheckDigest(*op.condition, op.compared, out)) return;
  const bool deletes = ConditionHolds(*op.condition, op.compared, value);
  if (deletes) out.changes[0] = Change::Delete();
  out.reply.Integer(deletes ? 1 : 0);
}

void Apply(const DigestOp&, const OpInput& in, OpOutput& out) {
  if (!CheckString(in.values[0], out)) return;
  in.values[0] ? out.reply.Bulk(DigestText(in.values[0]->bytes)) : out.reply.Null();
}

void Apply(const GetExOp& op, const OpInput& in, OpOutput& out) {
  const OptionalValue& value = in.values[0];
  if (!value) return out.reply.Null();
  if (!CheckString(value, out)) return;
  if (!op.expiry_error.empty()) return out.reply.Error(op.expiry_error);
  // Without an option it is a GET, also of a key in its last millisecond.
  if (op.expiry.kind == ExpiryOption::Kind::kNone) return ReplyBytes(value, out);
  const std::optional<ExpireAt> expire_at = ResolveExpiry(op.expiry, value->expire_at, in.now_ms);
  if (!expire_at) return out.reply.Error(InvalidExpireTime("getex"));
  if (HasPassed(*expire_at, in.now_ms)) {
    out.changes[0] = Change::Delete();
  } else if (*expire_at != value->expire_at) {
    out.changes[0] = Change::Expire(*expire_at);
    out.Tell(*expire_at == cluster::kNoExpiry ? kPersistEvent : kExpireEvent);
  } else if (*expire_at != cluster::kNoExpiry) {
    out.Tell(kExpireEvent);
  }
  ReplyBytes(value, out);
}

void Apply(const MGetOp&, const OpInput& in, OpOutput& out) {
  const auto key = [&](size_t i) { return in.keys[i].key; };
  const auto bytes = [&](size_t i) {
    return HoldsOtherType(in.values[i]) ? 0 : BytesOf(in.values[i]).size();
  };
  if (RepeatsTooMuch(in.values.size(), key, bytes)) return out.reply.Error(kRepeatsTooMuch);
  out.reply.Array(in.values.size());
  for (const OptionalValue& value : in.values) {
    ReplyBytes(HoldsOtherType(value) ? std::nullopt : value, out);
  }
}

void Apply(const MSetOp& op, const OpInput& in, OpOutput& out) {
  for (size_t i = 0; i < in.keys.size(); ++i) {
    out.changes[i] = Change::Put(op.pairs[2 * i + 1], cluster::kNoExpiry);
    out.Tell(kSetEvent, i);
  }
  out.reply.Ok();
}

void Apply(const MSetNxOp& op, const OpInput& in, OpOutput& out) {
  const bool sets = std::none_of(in.values.begin(), in.values.end(),
                                 [](const OptionalValue& value) { return value.has_value(); });
  for (size_t i = 0; sets && i < in.keys.size(); ++i) {
    out.changes[i] = Change::Put(op.pairs[2 * i + 1], cluster::kNoExpiry);
    out.Tell(kSetEvent, i);
  }
  out.reply.Integer(sets ? 1 : 0);
}

void Apply(const MSetExOp& op, const OpInput& in, OpOutput& out) {
  const auto expire_at = ResolveExpiry(op.expiry, cluster::kNoExpiry, in.now_ms);
  if (!expire_at) return out.reply.Error(InvalidExpireTime("msetex"));
  const bool sets = std::ranges::all_of(in.values, [&op](const OptionalValue& value) {
    return ConditionHolds(op.condition, {}, value);
  });
  const bool keeps = op.expiry.kind == ExpiryOption::Kind::kKeep;
  for (size_t i = 0; sets && i < in.keys.size(); ++i) {
    out.changes[i] = PutUnlessGone(op.pairs[2 * i + 1], op.expiry,
                                   keeps ? ExpiryOf(in.values[i]) : *expire_at, in.now_ms);
    TellSet(op.expiry, i, out);
  }
  out.reply.Integer(sets ? 1 : 0);
}

void Apply(const AppendOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckString(in.values[0], out)) return;
  StringEditor string(in.values[0]);
  if (!CheckLength(string.length(), op.suffix.size(), in, out)) return;
  string.Write(string.length(), op.suffix);
  out.Tell({kStringEvents, "append"});
  out.reply.Integer(static_cast<int64_t>(string.length()));
  out.changes[0] = string.TakeChange();
}

void Apply(const StrLenOp&, const OpInput& in, OpOutput& out) {
  if (!CheckString(in.values[0], out)) return;
  out.reply.Integer(in.values[0] ? static_cast<int64_t>(cluster::LengthOf(*in.values[0])) : 0);
}

void Apply(const GetRangeOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckString(in.values[0], out)) return;
  const cluster::Value string = in.values[0].value_or(cluster::Value{});
  const auto size = static_cast<int64_t>(cluster::LengthOf(string));
  // Clamping would make one byte of two ends before the first byte, as Redis does for 0 -100.
  if (op.start < 0 && op.end < 0 && op.start > op.end) return out.reply.Bulk("");
  const int64_t start = std::max<int64_t>(op.start < 0 ? size + op.start : op.start, 0);
  const int64_t end = std::min(std::max<int64_t>(op.end < 0 ? size + op.end : op.end, 0), size - 1);
  if (start > end) return out.reply.Bulk("");
  const auto offset = static_cast<size_t>(start);
  const auto length = static_cast<size_t>(end - start) + 1;
  cluster::ReadPart(string, offset, out.reply.BulkToFill(length));
}

void Apply(const SetRangeOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckString(in.values[0], out)) return;
  StringEditor string(in.values[0]);
  if (op.patch.empty()) return out.reply.Integer(static_cast<int64_t>(string.length()));
  const auto offset = static_cast<uint64_t>(op.offset);
  if (!CheckLength(offset, op.patch.size(), in, out)) return;
  string.Write(offset, op.patch);
  out.Tell({kStringEvents, "setrange"});
  out.reply.Integer(static_cast<int64_t>(string.length()));
  out.changes[0] = string.TakeChange();
}

void Apply(const IncrByOp& op, const OpInput& in, OpOutput& out) {
  const OptionalValue& value = in.values[0];
  if (!CheckString(value, out)) return;
  const std::optional<int64_t> old = value ? ParseInteger(value->bytes) : 0;
  if (!old) return out.reply.Error(kNotInteger);
  int64_t sum = 0;
  if (__builtin_add_overflow(*old, op.delta, &sum)) {
    return out.reply.Error("ERR increment or decrement would overflow");
  }
  out.changes[0] = Change::Add(op.delta);
  out.Tell({kStringEvents, "incrby"});
  out.reply.Integer(sum);
}

void Apply(const IncrByFloatOp& op, const OpInput& in, OpOutput& out) {
  const OptionalValue& value = in.values[0];
  if (!CheckString(value, out)) return;
  const std::optional<long double> old = value ? ParseLongDouble(value->bytes) : 0;
  if (!old || !op.delta) return out.reply.Error(kNotFloat);
  const long double sum = *old + *op.delta;
  if (!std::isfinite(sum)) {
    return out.reply.Error("ERR increment would produce NaN or Infinity");
  }
  std::string text = FormatLongDouble(sum);
  out.reply.Bulk(text);
  out.changes[0] = Change::PutOwned(std::move(text), ExpiryOf(value));
  out.Tell({kStringEvents, "incrbyfloat"});
}

}  // namespace cartwheel::server
