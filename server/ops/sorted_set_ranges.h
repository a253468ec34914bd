// Operations on a range of a sorted set, given by ranks, by scores or by the bytes of members.
//
// Whatever gives it, a range comes down to ranks that follow each other, and so does its LIMIT.
#pragma once

#include <cstdint>
#include <string_view>
#include <variant>

#include "server/ops/op.h"

namespace cartwheel::server {

// Both ends belong to it; below 0 they count from the end.
struct RankRange {
  int64_t first = 0;
  int64_t last = -1;
};

// Where a range begins or ends: before the members with this score, or behind them.
struct ScoreCut {
  double score = 0;
  bool behind = false;
};
struct ScoreRange {
  ScoreCut begin;
  ScoreCut end;
};

// The same by bytes, where all members have one score.
struct MemberCut {
  enum class Place : uint8_t { kBeforeAll, kBefore, kBehind, kBehindAll };
  Place place = Place::kBeforeAll;
  std::string_view member;
};
struct MemberRange {
  MemberCut begin;
  MemberCut end;
};

struct SortedSetRange {
  std::variant<RankRange, ScoreRange, MemberRange> bounds;
  bool reversed = false;  // from the highest member on; a RankRange counts from there, too
  int64_t offset = 0;     // LIMIT; below 0: no members at all
  int64_t limit = -1;     // below 0: all that there are
};

// ZRANGE and its older forms.
struct ZRangeOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  SortedSetRange range;
  bool with_scores = false;
};

// Keys: destination, source.
struct ZRangeStoreOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  SortedSetRange range;
};

// ZREMRANGEBYRANK, ZREMRANGEBYSCORE, ZREMRANGEBYLEX.
struct ZRemRangeOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  SortedSetRange range;
};

// ZCOUNT, ZLEXCOUNT.
struct ZCountOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  SortedSetRange range;
};

void Apply(const ZRangeOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZRangeStoreOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZRemRangeOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZCountOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
