// Operations on keys whatever they hold.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "cluster/replica/usage_sketch.h"
#include "server/ops/op.h"

namespace cartwheel::server {

// DEL, UNLINK: the reply is the number of keys that went.
struct DelOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
};

// What has expired, if no owner knows of a later expiry. No command of clients.
struct DeleteExpiredOp {
  static constexpr Access kAccess = Access::kUpdate;
};

// EXISTS counts a key named twice twice; TOUCH too.
struct ExistsOp {
  static constexpr Access kAccess = Access::kRead;
  bool touches = false;
};

struct TypeOp {
  static constexpr Access kAccess = Access::kRead;
};

// TTL, PTTL, EXPIRETIME, PEXPIRETIME: -2 no key, -1 no expiry.
struct TtlOp {
  static constexpr Access kAccess = Access::kRead;
  bool milliseconds = false;
  bool absolute = false;
};

// EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT. A time that has passed deletes the key.
struct ExpireOp {
  static constexpr Access kAccess = Access::kUpdate;
  enum class Condition : uint8_t {
    kNone,
    kIfNone,
    kIfAny,
    kIfGreater,
    kIfLess,
    kIfAnyAndGreater,
    kIfAnyAndLess
  };
  int64_t time = 0;  // as given
  bool seconds = true;
  bool absolute = false;
  Condition condition = Condition::kNone;
  std::string_view command_name = "expire";
};

// Whether the condition lets a key or field with the `current` expiry have the `wanted` one.
bool AllowsExpiry(ExpireOp::Condition condition, cluster::ExpireAt current, int64_t wanted);

struct PersistOp {
  static constexpr Access kAccess = Access::kUpdate;
};

// Keys: source, destination.
struct RenameOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kString;
  bool only_if_absent = false;
};

// Keys: source, destination (in another database with DB n).
struct CopyOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kString;
  bool replace = false;
};

// Keys: source, the same key in the target database.
struct MoveOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kString;
};

// Keys: one name in two databases, whose values change places.
struct SwapOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kString;
  // If set, it changes nothing and replies about how many bytes the values have, or more than this.
  uint64_t only_measures_up_to = 0;
};

struct ObjectOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kString;
  enum class Question : uint8_t { kEncoding, kIdleTime, kRefCount, kFreq };
  Question question = Question::kEncoding;
};

// MEMORY USAGE: the bytes the record takes in the store, nil without a key.
struct MemoryUsageOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kString;
};

// DUMP: Redis's own serialization, see redis_dump.h.
struct DumpOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kString;
  bool for_export = false;  // DYN.DUMP
};

struct RestoreOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kString;
  std::string_view payload;
  // As given, 0: none; or the error reply to one that is wrong. Like those to a wrong payload, it
  // is only given when no key is in the way.
  std::expected<int64_t, std::string_view> ttl_ms = 0;
  bool absolute = false;
  bool replace = false;
  cluster::UsageSketch::Earlier use{};
};

void Apply(const DelOp& op, const OpInput& in, OpOutput& out);
void Apply(const DeleteExpiredOp& op, const OpInput& in, OpOutput& out);
void Apply(const ExistsOp& op, const OpInput& in, OpOutput& out);
void Apply(const TypeOp& op, const OpInput& in, OpOutput& out);
void Apply(const TtlOp& op, const OpInput& in, OpOutput& out);
void Apply(const ExpireOp& op, const OpInput& in, OpOutput& out);
void Apply(const PersistOp& op, const OpInput& in, OpOutput& out);
void Apply(const RenameOp& op, const OpInput& in, OpOutput& out);
void Apply(const CopyOp& op, const OpInput& in, OpOutput& out);
void Apply(const MoveOp& op, const OpInput& in, OpOutput& out);
void Apply(const SwapOp& op, const OpInput& in, OpOutput& out);
void Apply(const ObjectOp& op, const OpInput& in, OpOutput& out);
void Apply(const MemoryUsageOp& op, const OpInput& in, OpOutput& out);
void Apply(const DumpOp& op, const OpInput& in, OpOutput& out);
void Apply(const RestoreOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
