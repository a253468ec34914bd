// If the coordinator is lost before it answers a plain SET, the gateway makes the SET again itself.
// The coordinator may have stored the first attempt and sent it to no other owner. When it is back,
// that version must not become a sibling of the second attempt: it would outlive a later deletion.
//
// The gateway does not know the version's dot, but it has given the version its time. So the second
// attempt *retracts* that time: its context covers a dot of a reserved actor with the time as the
// number. A merge drops the versions whose time is retracted. No vnode writes under that actor, and
// every owner counts all of its dots as received.
//
// A change of the expiry gives a value a new dot, which a concurrent deletion does not cover. So a
// deletion can also retract a value. The dot's number is then a hash that identifies the value, and
// is larger than all times (docs/internals/versions.md: R17).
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

inline bool HasRetractions(const Context& context) {
  return !context.empty() && context.intervals().back().actor == kRetractions;
}

// These add a retraction of the string's or the field's value to `context`. A context never
// shrinks, so they do nothing once it has 8 retractions (for a string) or 256 (for a field).
void Retract(Context& context, const Version& version);
void Retract(Context& context, const Element& field);
// Removes the versions and fields that the container's context retracts.
void DropRetracted(Container& container);

}  // namespace cartwheel::cluster
