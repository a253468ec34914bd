// Unions, intersections and differences of sorted sets, and of sets, whose members have the
// score 1.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/ops/op.h"
#include "server/ops/sets.h"

namespace cartwheel::server {

// How sources become one sorted set.
struct ScoreCombination {
  // kCount, of Redis 8.8, adds up the weights alone.
  enum class Aggregate : uint8_t { kSum, kMin, kMax, kCount };
  SetCombination combination = SetCombination::kUnion;
  Aggregate aggregate = Aggregate::kSum;
  std::vector<double> weights{};  // one for each source; empty: each has 1
};

// ZUNION, ZINTER, ZDIFF.
struct ZCombineOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  ScoreCombination how;
  bool with_scores = false;
  std::string_view error{};  // the reply if the types are right: Redis looks at them before options
};

// ZUNIONSTORE, ZINTERSTORE, ZDIFFSTORE. Keys: destination, sources.
struct ZCombineStoreOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  ScoreCombination how;
  std::string_view error{};  // as above
};

struct ZInterCardOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  uint64_t limit = 0;        // 0: none
  std::string_view error{};  // as above
};

void Apply(const ZCombineOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZCombineStoreOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZInterCardOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
