// A gateway makes a plain SET itself if the coordinator is lost with it. That coordinator may have
// stored the first attempt and sent it to no other owner. When it is back, that version must not
// stand beside the second attempt, where it would outlive a later deletion.
//
// The gateway does not know the version's dot, but it has given the version its time. So the second
// attempt *retracts* that time: its context covers a dot of a reserved actor with the time as the
// number. A merge drops the versions whose time is retracted. No vnode writes under that actor, and
// every owner counts all of its dots as received.
#pragma once

#include <cstdint>

#include "cluster/record/dot.h"
#include "cluster/record/hlc.h"

namespace cartwheel::cluster {

inline constexpr ActorId kRetractions{UINT64_MAX - 1};

constexpr Dot RetractionOf(Hlc time) {
  return {kRetractions, time.bits};
}

}  // namespace cartwheel::cluster
