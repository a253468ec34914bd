// Operations on the consumer groups of streams. XREADGROUP is in stream_reads.h.
//
// Redis reads some options only once it has found the key or the group. An operation's `error` is
// the reply in that case.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/ops/op.h"
#include "server/ops/stream_values.h"
#include "server/ops/streams.h"

namespace cartwheel::server {

struct XGroupOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  enum class Action : uint8_t { kCreate, kSetId, kDestroy, kCreateConsumer, kDeleteConsumer };
  Action action = Action::kCreate;
  bool creates_stream = false;
  std::string_view group{};
  std::string_view argument{};  // the id, or the consumer
  int64_t entries_read = kUnknownEntriesRead;
  std::string error{};
};

struct XAckOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  std::string_view group;
  Args ids;
};

struct XPendingOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  std::string_view group;
  std::optional<uint64_t> most{};  // nullopt: the reply is the summary
  IdRange range{};
  int64_t least_idle_ms = 0;
  std::optional<std::string_view> consumer{};
};

// What XCLAIM and XAUTOCLAIM have in common.
struct Claim {
  std::string_view group;
  std::string_view consumer;
  int64_t least_idle_ms = 0;
  bool only_ids = false;  // JUSTID, which also counts no delivery
};

struct XClaimOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  Claim claim;
  Args ids{};
  bool forces = false;
  bool is_idle_time = false;  // IDLE instead of TIME
  int64_t time_ms = -1;       // of the delivery; one that is out of range means now
  int64_t deliveries = -1;    // RETRYCOUNT; below 0: none was given
  StreamId last_id{};
  std::string error{};
};

struct XAutoClaimOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  Claim claim;
  StreamId first{};
  uint64_t most = 100;
};

void Apply(const XGroupOp& op, const OpInput& in, OpOutput& out);
void Apply(const XAckOp& op, const OpInput& in, OpOutput& out);
void Apply(const XPendingOp& op, const OpInput& in, OpOutput& out);
void Apply(const XClaimOp& op, const OpInput& in, OpOutput& out);
void Apply(const XAutoClaimOp& op, const OpInput& in, OpOutput& out);

// Redis's two errors for a group that is not there.
std::string NoSuchKeyOrGroup(std::string_view key, std::string_view group);
std::string NoSuchGroup(std::string_view key, std::string_view group);

// Returns how many entries one command may hand to the consumer: each pending entry has its name.
uint64_t MostDeliveredTo(std::string_view consumer);

// Stores the times of a consumer, which is created if `before` has none. An `active_ms` of -1 keeps
// the earlier one.
void SeeConsumer(const std::optional<StreamConsumer>& before, StreamConsumer now,
                 const StreamGroup& group, Stream& stream, size_t key, OpOutput& out);

}  // namespace cartwheel::server
