// Applies another node's write to this replica. The write comes as a whole copy, as a delta from
// which the whole copy is rebuilt, or as a delta that is applied in place
// (docs/internals/versions.md: R9).
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "cluster/base/refusal.h"
#include "cluster/record/delta.h"
#include "cluster/replica/replica.h"

namespace cartwheel::cluster {

struct IncomingCopy {
  KeyRef ref;
  std::span<const Dot> dots;
  const Container& container;
  const std::optional<Delta>& delta;
  bool is_in_place = false;
  NodeId hint_for = kNoNode;  // the owner that this node stands in for, or kNoNode
  Cause cause = Cause::kCopy;
};

// Returns kNone if the write was applied, and kNeedsWhole if this replica cannot use the delta, so
// that the sender must send the whole copy. Other refusals are those of CopyMerger::MergeCopy.
Refusal TakeCopy(Replica& store, const IncomingCopy& copy, int64_t now_ms);

}  // namespace cartwheel::cluster
