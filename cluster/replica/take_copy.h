// Takes a write of another node into this replica, in whichever form it comes.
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
  NodeId hint_for = kNoNode;  // this node stands in for that owner
  Cause cause = Cause::kCopy;
};

// Returns kNeedsWhole if a delta does not fit, and otherwise refuses as CopyMerger::MergeCopy does.
Refusal TakeCopy(Replica& store, const IncomingCopy& copy, int64_t now_ms);

}  // namespace cartwheel::cluster
