// The horizon of a partition: the writes for which some owners have stopped waiting for another
// owner (docs/internals/versions.md: R16). They keep neither hints nor tombstones for these writes.
//
// Invariant: a replica that has received all writes within the horizon has seen every deletion that
// was forgotten. A replica that lacks one may still hold deleted data, and is *behind* the horizon.
#pragma once

#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

struct Horizon {
  ReceivedDots of_any{};
  // The part of the horizon that a majority of the owners in one region has raised. An owner of
  // that region that lacks a write of this part must rebuild, so that no read counts it. Lacking
  // only other writes of `of_any` forces no rebuild, so that a majority never waits for a minority.
  ReceivedDots of_majority{};

  bool operator==(const Horizon&) const = default;
};

}  // namespace cartwheel::cluster
