// Terms, and the numbers of the decisions that are made under them (docs/terms-and-leases.md).
//
// A majority of a team promises each term to one coordinator at most. The number of a
// decision begins with its term, so later decisions have larger numbers whatever the clocks say.
#pragma once

#include <algorithm>
#include <cstdint>

#include "cluster/record/dot.h"

namespace cartwheel::cluster {

using Term = uint64_t;
using DecisionNumber = uint64_t;

inline constexpr Term kNoTerm = 0;

// Numbers stay below 2^53 until the year 2242, so clients can keep them in doubles.
inline constexpr int kDecisionBits = 20;
inline constexpr Term kMaxTerm = kMaxDotNumber >> kDecisionBits;

// The actor in the value dot of a decided version. No vnode writes under it.
inline constexpr ActorId kDeciders{UINT64_MAX};

constexpr Term TermOf(DecisionNumber number) {
  return number >> kDecisionBits;
}

// A term is at least the Unix time in seconds. So tokens mostly grow even if all data are lost.
constexpr Term TermAfter(Term largest, int64_t unix_ms) {
  const auto seconds = static_cast<Term>(std::max<int64_t>(unix_ms, 0) / 1000);
  return std::min(std::max(largest + 1, seconds), kMaxTerm);
}

}  // namespace cartwheel::cluster
