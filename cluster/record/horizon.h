// The writes of a partition that some owners have gone past without waiting for another owner
// (docs/versions.md: R16). They keep neither hints nor tombstones for these writes.
//
// Invariant: a replica that has received all writes within the horizon has seen every deletion that
// was forgotten. One that has not may hold what was deleted, and is *behind* the horizon.
#pragma once

#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

struct Horizon {
  ReceivedDots of_any{};
  // The part of the horizon that a majority of the owners in one region has. An owner of that
  // region that lacks some of this part must not be read. The majority itself never waits for a
  // minority.
  ReceivedDots of_majority{};

  bool operator==(const Horizon&) const = default;
};

}  // namespace cartwheel::cluster
