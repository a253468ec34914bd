#include "server/ops/field_expiry.h"

#include <algorithm>

#include "server/ops/collection_value.h"
#include "server/ops/expiry.h"
#include "server/ops/repeats.h"

namespace cartwheel::server {
namespace {

// The replies for one field.
enum FieldReply : int8_t {
  kNoField = -2,
  kFieldStays = -1,  // it has no expiry
  kConditionFails = 0,
  kExpiryChanged = 1,
  kFieldDeleted = 2,
};

constexpr Event kHExpireEvent{kHashEvents, "hexpire"};

// Returns the time that the options ask for, or nullopt with the error replied. A time that has
// passed becomes `now_ms`.
std::optional<cluster::ExpireAt> CheckFieldOptions(const FieldOptions& options, const OpInput& in,
                                                   OpOutput& out) {
  using enum ExpiryOption::Kind;
  if (!CheckType(in.values[0], cluster::Type::kHash, out)) return std::nullopt;
  const ExpiryOption& expiry = options.expiry;
  const int64_t at_ms = expiry.ms + (expiry.kind == kRelative ? in.now_ms : 0);
  if (at_ms > kMaxFieldExpireAt || !options.error.empty()) {
    out.reply.Error(at_ms > kMaxFieldExpireAt ? InvalidExpireTime(options.command_name)
                                              : options.error);
    return std::nullopt;
  }
  return expiry.kind == kRelative || expiry.kind == kAbsolute ? std::max(at_ms, in.now_ms)
                                                              : cluster::kNoExpiry;
}

FieldReply MoveExpiryOfField(std::string_view name, const cluster::Item& field,
                             cluster::ExpireAt to, const OpInput& in, OpOutput& out) {
  cluster::Collection& hash = *in.collections[0];
  if (HasPassed(to, in.now_ms)) {
    hash.Remove(name);
    out.TellOnce(kHDelEvent);
    return kFieldDeleted;
  }
  const bool persists = to == cluster::kNoExpiry;
  if (persists && field.expire_at == to) return kFieldStays;
  if (field.expire_at != to) hash.Expire(name, to);
  out.TellOnce(persists ? Event{kHashEvents, "hpersist"} : kHExpireEvent);
  return kExpiryChanged;
}

}  // namespace

std::optional<cluster::Item> FindFieldToChange(std::string_view name, const OpInput& in,
                                               OpOutput& out) {
  const std::optional<cluster::Item> field = in.collections[0]->Find(name);
  if (!field || !IsExpired(*field, in)) return field;
  in.collections[0]->Remove(name);
  out.TellOnce(kHExpiredEvent);
  return std::nullopt;
}

void Apply(const HExpireOp& op, const OpInput& in, OpOutput& out) {
  const auto to = CheckFieldOptions(op.options, in, out);
  if (!to) return;
  out.reply.Array(op.options.fields.size());
  for (const std::string_view name : op.options.fields) {
    const auto field = FindFieldToChange(name, in, out);
    out.reply.Integer(!field ? kNoField
                      : !AllowsExpiry(op.condition, field->expire_at, *to)
                          ? kConditionFails
                          : MoveExpiryOfField(name, *field, *to, in, out));
  }
}

void Apply(const HTtlOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckFieldOptions(op.options, in, out)) return;
  out.reply.Array(op.options.fields.size());
  for (const std::string_view name : op.options.fields) {
    const auto field = FindField(name, in);
    if (!field || field->expire_at == cluster::kNoExpiry) {
      out.reply.Integer(field ? kFieldStays : kNoField);
      continue;
    }
    const int64_t ms = field->expire_at - (op.form.absolute ? 0 : in.now_ms);
    out.reply.Integer(op.form.milliseconds ? ms : (ms + 999) / 1000);
  }
}

void Apply(const HGetExOp& op, const OpInput& in, OpOutput& out) {
  const auto to = CheckFieldOptions(op.options, in, out);
  if (!to) return;
  const Args names = op.options.fields;
  const auto bytes = [&](size_t i) {
    return FindField(names[i], in).value_or(cluster::Item()).value.size();
  };
  if (!op.deletes && RepeatsTooMuch(names.size(), [names](size_t i) { return names[i]; }, bytes))
    return out.reply.Error(kRepeatsTooMuch);
  out.reply.Array(names.size());
  for (const std::string_view name : names) {
    const auto field = FindFieldToChange(name, in, out);
    field ? out.reply.Bulk(field->value) : out.reply.Null();
    if (field && (op.deletes || op.options.expiry.kind != ExpiryOption::Kind::kNone))
      MoveExpiryOfField(name, *field, op.deletes ? in.now_ms : *to, in, out);
  }
}

void Apply(const HSetExOp& op, const OpInput& in, OpOutput& out) {
  const auto to = CheckFieldOptions(op.options, in, out);
  if (!to) return;
  const Args pairs = op.options.fields;
  const bool wants_present = op.condition == HSetExOp::Condition::kIfAllPresent;
  for (size_t i = 0; op.condition != HSetExOp::Condition::kNone && i < pairs.size(); i += 2) {
    if (FindFieldToChange(pairs[i], in, out).has_value() != wants_present)
      return out.reply.Integer(0);
  }
  cluster::Collection& hash = *in.collections[0];
  const bool keeps = op.options.expiry.kind == ExpiryOption::Kind::kKeep;
  const bool has_passed = HasPassed(*to, in.now_ms);
  for (size_t i = 0; i < pairs.size(); i += 2) {
    const auto old = FindFieldToChange(pairs[i], in, out);
    if (has_passed) {
      hash.Remove(pairs[i]);
    } else {
      hash.Put({.name = pairs[i],
                .value = pairs[i + 1],
                .expire_at = keeps && old ? old->expire_at : *to});
    }
  }
  out.Tell(kHSetEvent);
  if (*to != cluster::kNoExpiry) out.Tell(has_passed ? kHDelEvent : kHExpireEvent);
  out.reply.Integer(1);
}

void Apply(const DeleteExpiredFieldsOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kHash, out)) return;
  const uint64_t before = in.collections[0]->size();
  for (const std::string_view name : op.fields) FindFieldToChange(name, in, out);
  out.reply.Integer(static_cast<int64_t>(before - in.collections[0]->size()));
}

}  // namespace cartwheel::server
