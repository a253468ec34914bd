// Operations on the expiry of a hash's fields, and the two ways to look at a field that may have
// expired. Such a field stays in its collection until a write removes it.
//
// Redis reads the options with the key at hand. An operation's `error` is the reply unless the key
// has another type.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/ops/keys.h"
#include "server/ops/op.h"

namespace cartwheel::server {

// The latest time that Redis lets a field have: the year 4199.
inline constexpr int64_t kMaxFieldExpireAt = (int64_t{1} << 46) - 1;

// What the options of these commands have in common.
struct FieldOptions {
  Args fields{};  // for HSETEX: field, value, field, value ...
  ExpiryOption expiry{};
  std::string_view command_name{};  // for "invalid expire time in '...' command"
  std::string error{};
};

// HEXPIRE, HPEXPIRE, HEXPIREAT, HPEXPIREAT, HPERSIST. A time that has passed deletes the field.
struct HExpireOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  FieldOptions options;
  ExpireOp::Condition condition = ExpireOp::Condition::kNone;
};

// HTTL, HPTTL, HEXPIRETIME, HPEXPIRETIME: -2 no field, -1 no expiry.
struct HTtlOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  FieldOptions options;
  TtlOp form;
};

// HGETEX, HGETDEL.
struct HGetExOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  FieldOptions options;
  bool deletes = false;
};

struct HSetExOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  enum class Condition : uint8_t { kNone, kIfAllAbsent, kIfAllPresent };
  FieldOptions options;
  Condition condition = Condition::kNone;
};

// Removes those of these fields that have expired. No command of clients.
struct DeleteExpiredFieldsOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  Args fields;
};

void Apply(const HExpireOp& op, const OpInput& in, OpOutput& out);
void Apply(const HTtlOp& op, const OpInput& in, OpOutput& out);
void Apply(const HGetExOp& op, const OpInput& in, OpOutput& out);
void Apply(const HSetExOp& op, const OpInput& in, OpOutput& out);
void Apply(const DeleteExpiredFieldsOp& op, const OpInput& in, OpOutput& out);

inline bool IsExpired(const cluster::Item& field, const OpInput& in) {
  return cluster::IsExpired(field.expire_at, in.now_ms);
}

// Returns a field of the hash at the first key, or nullopt if it is absent or has expired.
inline std::optional<cluster::Item> FindField(std::string_view name, const OpInput& in) {
  const std::optional<cluster::Item> field = in.collections[0]->Find(name);
  return field && IsExpired(*field, in) ? std::nullopt : field;
}
// The same for an update, which also removes a field that has expired.
std::optional<cluster::Item> FindFieldToChange(std::string_view name, const OpInput& in,
                                               OpOutput& out);

}  // namespace cartwheel::server
