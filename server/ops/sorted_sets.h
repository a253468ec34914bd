// Operations on the members of a sorted set and their scores, and how members are replied.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <optional>
#include <string_view>

#include "server/ops/collection_value.h"
#include "server/ops/op.h"

namespace cartwheel::server {

// NX, XX, GT, LT: which members a ZADD leaves as they are.
struct ScoreCondition {
  bool only_new = false;
  bool only_present = false;
  bool only_up = false;  // of those that are present
  bool only_down = false;

  bool AllowsMember(bool present) const { return present ? !only_new : !only_present; }
  bool AllowsScore(double old, double score) const {
    return (!only_up || score > old) && (!only_down || score < old);
  }
};

struct ZAddOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  struct Member {
    double score = 0;
    std::string_view name;
  };
  ScoreCondition condition{};
  bool counts_changed = false;  // CH: the reply counts them beside those that are new
  boost::container::small_vector<Member, 1> members{};
};

// ZINCRBY, ZADD with INCR.
struct ZIncrByOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  ScoreCondition condition{};
  double delta = 0;
  std::string_view member;
  bool writes_sum = false;  // concurrent increments do not add up
};

struct ZRemOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  Args members;
};

// ZSCORE; ZMSCORE replies an array.
struct ZScoreOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  Args members;
  bool replies_array = false;
};

// ZRANK, ZREVRANK.
struct ZRankOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  std::string_view member;
  bool reversed = false;
  bool with_score = false;
};

struct ZRandMemberOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  PickOptions options;
};

void Apply(const ZAddOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZIncrByOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZRemOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZScoreOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZRankOp& op, const OpInput& in, OpOutput& out);
void Apply(const ZRandMemberOp& op, const OpInput& in, OpOutput& out);

// As CheckType.
inline bool CheckSortedSet(const std::optional<cluster::Value>& value, OpOutput& out) {
  return CheckType(value, cluster::Type::kSortedSet, out);
}

// The head of an array of members, and each of them. In RESP3 a member comes in a pair with its
// score; in RESP2 the score follows it.
void ReplyMemberCount(uint64_t count, bool with_scores, resp::ReplyWriter& reply);
void ReplyMember(const cluster::Item& member, bool with_scores, resp::ReplyWriter& reply);

}  // namespace cartwheel::server
