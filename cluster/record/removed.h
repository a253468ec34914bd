// Whether a replica had something once and has it no longer, though no context may be left that
// says so: its record was forgotten, and perhaps begun anew.
#pragma once

#include "cluster/record/container.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

// `record`: the replica's own; nullptr when it has none. `received`: of the same moment.
bool WasRemoved(const Version& version, const Container* record, const ReceivedDots& received);

bool WasRemoved(const Element& element, const Container* record, const ReceivedDots& received);

// The same for a counter's entry. If its last increment was received, but the record lacks the
// entry or has a shorter one, the entry was reset and forgotten. (A shorter one may have come back
// with a SET whose writer had seen it long before.) `counter` is the record's counter of the same
// key or item, or nullptr if there is none.
bool WasRemoved(const Counter::Entry& entry, const Counter* counter, const ReceivedDots& received);

// Drops from `container` what the peer received and no longer has live, and resets what it counted
// of that. `at_peer`: the peer's record; nullptr if it has none.
//
// An owner that rebuilds after it lost or rolled back its data may hold what was long deleted, and
// no context against it is left where the deletion was forgotten. Then the received dots decide: a
// replica that received a write and has it no longer live removed it. That is a proof only if
// record and received dots are of one consistent snapshot, and if whatever was received was kept,
// which a complete owner and its own snapshot promise.
void DropRemovedAtPeer(Container& container, const Container* at_peer,
                       const ReceivedDots& peer_received);

// Whether something that is live in `theirs` was received here, and is gone without a trace.
bool HasLost(const Container& theirs, const Container& here, const ReceivedDots& received);
// Drops from `theirs` the writes that HasLost looks for, and leaves the rest to a merge with
// `here`.
void DropForgotten(Container& theirs, const Container& here, const ReceivedDots& received);

}  // namespace cartwheel::cluster
