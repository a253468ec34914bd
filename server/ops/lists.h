// Operations on lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "server/ops/collection_value.h"
#include "server/ops/op.h"

namespace cartwheel::server {

enum class ListEnd : uint8_t { kLeft, kRight };

// LPUSH, RPUSH, LPUSHX, RPUSHX.
struct PushOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  Args values;
  ListEnd end = ListEnd::kLeft;
  bool only_if_exists = false;
};

// LPOP and RPOP of one key; LMPOP, BLPOP, BRPOP and BLMPOP of the first that has any.
struct PopOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  // The last two name the key.
  enum class Reply : uint8_t { kValue, kValues, kKeyAndValue, kKeyAndValues };
  ListEnd end = ListEnd::kLeft;
  uint64_t count = 1;
  Reply reply = Reply::kValue;
  bool blocks = false;
  int64_t timeout_ms = 0;  // 0: for ever
};

// LMOVE, RPOPLPUSH, BLMOVE, BRPOPLPUSH. Keys: source, destination.
struct LMoveOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  ListEnd from = ListEnd::kRight;
  ListEnd to = ListEnd::kLeft;
  bool blocks = false;
  int64_t timeout_ms = 0;  // 0: for ever
};

// Negative positions count from the end.
struct LRangeOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  int64_t start = 0;
  int64_t stop = 0;
};

struct LTrimOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  int64_t start = 0;
  int64_t stop = 0;
};

// nullopt: no integer. Redis looks at the key first.
struct LIndexOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  std::optional<int64_t> index;
};

struct LSetOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  std::optional<int64_t> index;
  std::string_view value;
};

struct LInsertOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  std::string_view pivot;
  std::string_view value;
  bool behind = false;
};

struct LRemOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  int64_t count = 0;  // 0: all; below 0: from the end
  std::string_view value;
};

struct LPosOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kList;
  std::string_view value;
  int64_t rank = 1;                 // of the first match that counts; below 0: from the end
  std::optional<uint64_t> count{};  // 0: all; nullopt: a single match, no array
  uint64_t most_compared = 0;       // 0: any number
};

void Apply(const PushOp& op, const OpInput& in, OpOutput& out);
void Apply(const PopOp& op, const OpInput& in, OpOutput& out);
void Apply(const LMoveOp& op, const OpInput& in, OpOutput& out);
void Apply(const LRangeOp& op, const OpInput& in, OpOutput& out);
void Apply(const LTrimOp& op, const OpInput& in, OpOutput& out);
void Apply(const LIndexOp& op, const OpInput& in, OpOutput& out);
void Apply(const LSetOp& op, const OpInput& in, OpOutput& out);
void Apply(const LInsertOp& op, const OpInput& in, OpOutput& out);
void Apply(const LRemOp& op, const OpInput& in, OpOutput& out);
void Apply(const LPosOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
