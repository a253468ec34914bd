// Operations that hashes, sets, sorted sets and lists have in common.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/ops/op.h"

namespace cartwheel::server {

// As C's strtoul, so that whatever Redis takes for a cursor is one here too: "" is 0, a sign may
// stand before the digits, "-1" is the largest number, and a NUL ends it.
// A cursor of 15 digits may also come as Lua's tostring writes it: 1.2345678901234e+14.
std::optional<uint64_t> ParseCursor(std::string_view text);
// The cursor of a scan that began at `from`, and goes on at `next`. Lua writes 14 digits of a
// number, so a longer cursor ends in 0. The scan may then show an item twice, as Redis's may.
uint64_t CursorFor(uint64_t from, uint64_t next);

// HLEN, SCARD, ZCARD, LLEN.
struct SizeOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;

  cluster::Type type = cluster::Type::kHash;
};

// HSCAN, SSCAN, ZSCAN.
struct ScanItemsOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;

  cluster::Type type = cluster::Type::kHash;
  uint64_t cursor = 0;
  std::string_view pattern = "*";
  size_t count = 10;
  bool without_values = false;
  std::string_view error{};  // the reply if the key exists: Redis looks for it before the options
};

void Apply(const SizeOp& op, const OpInput& in, OpOutput& out);
void Apply(const ScanItemsOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
