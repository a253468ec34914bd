// Operations on hashes.
#pragma once

#include <string_view>

#include "server/ops/collection_value.h"
#include "server/ops/op.h"

namespace cartwheel::server {

// HSET, HMSET: the first replies how many fields are new.
struct HSetOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  Args pairs;  // field, value, field, value ...
  bool replies_ok = false;
};

struct HSetNxOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  std::string_view field;
  std::string_view value;
};

struct HDelOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  Args fields;
};

// HGET, HEXISTS, HSTRLEN.
struct HFieldOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  enum class Question : uint8_t { kValue, kExists, kLength };
  Question question = Question::kValue;
  std::string_view field;
};

struct HMGetOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  Args fields;
};

// HGETALL, HKEYS, HVALS.
struct HGetAllOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  bool names = true;
  bool values = true;
};

struct HIncrByOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  std::string_view field;
  int64_t delta = 0;
};

struct HIncrByFloatOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  std::string_view field;
  long double delta = 0;
};

struct HRandFieldOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;
  PickOptions options;
};

void Apply(const HSetOp& op, const OpInput& in, OpOutput& out);
void Apply(const HSetNxOp& op, const OpInput& in, OpOutput& out);
void Apply(const HDelOp& op, const OpInput& in, OpOutput& out);
void Apply(const HFieldOp& op, const OpInput& in, OpOutput& out);
void Apply(const HMGetOp& op, const OpInput& in, OpOutput& out);
void Apply(const HGetAllOp& op, const OpInput& in, OpOutput& out);
void Apply(const HIncrByOp& op, const OpInput& in, OpOutput& out);
void Apply(const HIncrByFloatOp& op, const OpInput& in, OpOutput& out);
void Apply(const HRandFieldOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
