// XREAD and XREADGROUP, and what their clients wait for when they block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/ops/op.h"
#include "server/ops/stream_id.h"

namespace cartwheel::server {

// It only reads unless it has a group.
struct XReadOp {
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  std::optional<std::string_view> group{};
  std::string_view consumer{};
  uint64_t most = UINT64_MAX;  // entries of each stream
  bool keeps_pending = true;   // false with NOACK
  bool blocks = false;
  int64_t timeout_ms = 0;  // 0: for ever
  Args ids{};              // one for each key; Redis reads them with the streams at hand
  std::optional<int64_t> claims_after_ms{};  // CLAIM: pending entries this idle come first
};

// Replies the last id of each of its keys, in one string for PinLastIds. Clients never send it.
struct LastIdsOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
};

void Apply(const XReadOp& op, const OpInput& in, OpOutput& out);
void Apply(const LastIdsOp& op, const OpInput& in, OpOutput& out);

// Where the keys begin in the arguments of XREAD or XREADGROUP, and whether BLOCK stands before
// them. `first_key` is 0 if the arguments do not say.
struct StreamsClause {
  size_t first_key = 0;
  size_t keys = 0;
  bool blocks = false;
};
StreamsClause FindStreamsClause(Args args);

// Returns the error if the command cannot read from `id`, which is one of its ids, or else "".
std::string WhyNotReadFrom(const XReadOp& op, std::string_view id);

// "$" means the last id at the time at which the command began. So a command that is going to wait
// has LastIdsOp run, and takes that reply into its arguments.
bool NeedsLastIds(const XReadOp& op);
void PinLastIds(std::string_view reply, size_t keys, std::vector<std::string>& args);

// What a blocked client waits for in one stream.
struct AwaitedEntries {
  std::optional<std::string_view> group{};   // entries that this group has not read; or else ...
  StreamId after{};                          // ... entries behind this id
  std::optional<int64_t> claims_after_ms{};  // with a group: also a pending entry this idle

  std::string Encode() const;
  static AwaitedEntries Decode(std::string_view bytes);
};
AwaitedEntries AwaitedBy(const XReadOp& op, size_t key);

}  // namespace cartwheel::server
