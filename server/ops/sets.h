// Operations on sets.
#pragma once

#include <string_view>

#include "server/ops/collection_value.h"
#include "server/ops/op.h"

namespace cartwheel::server {

struct SAddOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSet;
  Args members;
};

struct SRemOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSet;
  Args members;
};

// SISMEMBER; SMISMEMBER replies an array.
struct SIsMemberOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSet;
  Args members;
  bool replies_array = false;
};

// Keys: source, destination.
struct SMoveOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSet;
  std::string_view member;
};

struct SPopOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSet;
  std::optional<uint64_t> count;  // nullopt: a single member, no array
};

struct SRandMemberOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSet;
  PickOptions options;
};

enum class SetCombination : uint8_t { kInter, kUnion, kDiff };

// SINTER, SUNION, SDIFF; SMEMBERS of one key.
struct SCombineOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSet;
  SetCombination combination = SetCombination::kInter;
};

// SINTERSTORE, SUNIONSTORE, SDIFFSTORE. Keys: destination, sources.
struct SCombineStoreOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSet;
  SetCombination combination = SetCombination::kInter;
};

struct SInterCardOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSet;
  uint64_t limit = 0;  // 0: none
};

void Apply(const SAddOp& op, const OpInput& in, OpOutput& out);
void Apply(const SRemOp& op, const OpInput& in, OpOutput& out);
void Apply(const SIsMemberOp& op, const OpInput& in, OpOutput& out);
void Apply(const SMoveOp& op, const OpInput& in, OpOutput& out);
void Apply(const SPopOp& op, const OpInput& in, OpOutput& out);
void Apply(const SRandMemberOp& op, const OpInput& in, OpOutput& out);
void Apply(const SCombineOp& op, const OpInput& in, OpOutput& out);
void Apply(const SCombineStoreOp& op, const OpInput& in, OpOutput& out);
void Apply(const SInterCardOp& op, const OpInput& in, OpOutput& out);

// The size of the intersection, but no more than `limit`, unless that is 0. It stops there.
uint64_t CountCommonMembers(std::span<cluster::Collection* const> sets, uint64_t limit);

}  // namespace cartwheel::server
