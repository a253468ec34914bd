// Operations on strings that are HyperLogLogs (cluster/record/hyperloglog.h).
#pragma once

#include <cstddef>
#include <string_view>

#include "server/ops/op.h"

namespace cartwheel::server {

// It writes again the registers that it has read. That can bring back those that a DEL on the other
// side of a cut has removed, but lets both sides count.
struct PfAddOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;
  Args elements;
  size_t most_sparse_bytes = 0;
};

// Redis stores its estimate in the string. Here a count stays a read, which any owner can answer.
struct PfCountOp {
  static constexpr Access kAccess = Access::kRead;
};

// Keys: the destination, which is a source too; then the other sources.
struct PfMergeOp {
  static constexpr Access kAccess = Access::kUpdate;
  size_t most_sparse_bytes = 0;
};

struct PfDebugOp {
  static constexpr Access kAccess = Access::kUpdate;
  std::string_view subcommand;  // Redis looks at the key first
};

void Apply(const PfAddOp& op, const OpInput& in, OpOutput& out);
void Apply(const PfCountOp& op, const OpInput& in, OpOutput& out);
void Apply(const PfMergeOp& op, const OpInput& in, OpOutput& out);
void Apply(const PfDebugOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
