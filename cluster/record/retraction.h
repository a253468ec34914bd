// A gateway makes a plain SET itself if the coordinator is lost before it answers. That coordinator
// may have stored the first attempt and sent it to no other owner. When the coordinator is back,
// that version must not stand beside the second attempt, where it would outlive a later deletion.
//
// The gateway does not know the version's dot, but it has given the version its time. So the second
// attempt *retracts* that time: its context covers a dot of a reserved actor with the time as the
// number. A merge drops the versions whose time is retracted. No vnode writes under that actor, and
// every owner counts all of its dots as received.
//
// A change of the expiry gives a value a new dot, which a concurrent deletion does not cover. So a
// deletion can retract the value itself, by a number above all times (docs/versions.md: R17).
#pragma once

#include <cstdint>

#include "cluster/record/container.h"
#include "cluster/record/dot.h"
#include "cluster/record/hlc.h"

namespace cartwheel::cluster {

inline constexpr ActorId kRetractions{UINT64_MAX - 1};

constexpr Dot RetractionOf(Hlc time) {
  return {kRetractions, time.bits};
}

// A context never shrinks, so these do nothing once it has many retractions.
void Retract(Context& context, const Version& version);
void Retract(Context& context, const Element& field);
// Removes the versions and fields that the container's context retracts.
void DropRetracted(Container& container);

}  // namespace cartwheel::cluster
