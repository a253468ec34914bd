// Terms, and the numbers of the decisions that are made under them
// (docs/internals/terms-and-leases.md).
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

// A DecisionNumber has the term in its high bits, and a count in its low kDecisionBits bits. It
// stays below 2^53 until the year 2242, so clients can keep it in a double.
inline constexpr int kDecisionBits = 20;
inline constexpr Term kMaxTerm = kMaxDotNumber >> kDecisionBits;

// A reserved actor: a version that a decision wrote has it in its value dot, together with the
// number of the decision. No vnode writes under this actor.
inline constexpr ActorId kDeciders{UINT64_MAX};

constexpr Term TermOf(DecisionNumber number) {
  return number >> kDecisionBits;
}

// Returns a new term above `largest`, but at most kMaxTerm. A term is at least the Unix time in
// seconds, so fencing tokens mostly keep growing even if all data are lost.
constexpr Term TermAfter(Term largest, int64_t unix_ms) {
  const auto seconds = static_cast<Term>(std::max<int64_t>(unix_ms, 0) / 1000);
  return std::min(std::max(largest + 1, seconds), kMaxTerm);
}

}  // namespace cartwheel::cluster
