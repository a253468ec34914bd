// Finds writes that a replica once had and has since removed. The received dots show that even if
// no context does any more, because the key's record was forgotten, and perhaps created again.
#pragma once

#include "cluster/record/container.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

// Whether the replica has received the version and no longer has it. `record` is the replica's
// record of the key, or nullptr if it has none. `received` are its received dots at the same
// moment.
bool WasRemoved(const Version& version, const Container* record, const ReceivedDots& received);

bool WasRemoved(const Element& element, const Container* record, const ReceivedDots& received);

// Whether the replica has removed a counter's entry. If it has received the entry's last increment,
// but lacks the entry or has an older state of it, the entry was reset and forgotten. (An older
// state may have come back with a SET whose writer had seen it long before.) `counter` is the
// replica's counter of the same key or item, or nullptr if there is none.
bool WasRemoved(const Counter::Entry& entry, const Counter* counter, const ReceivedDots& received);

// Drops from `container` the versions and elements that the peer has received and no longer has,
// and resets such counter entries. `at_peer` is the peer's record, or nullptr if it has none.
//
// An owner that rebuilds after it lost or rolled back its data may hold values that were deleted
// long ago. If the peer has forgotten the deletion, no context says so any more. Then the received
// dots decide: a replica that received a write and no longer has it live has removed it. That holds
// only if `at_peer` and `peer_received` are from one consistent snapshot, and if the peer has lost
// no write that it received. A snapshot of a complete owner meets both conditions.
void DropRemovedAtPeer(Container& container, const Container* at_peer,
                       const ReceivedDots& peer_received);

// Whether `theirs` has a live write that this replica has received, but that the context of its
// record `here` does not cover. This replica has then lost the write, or forgotten its removal.
bool HasLost(const Container& theirs, const Container& here, const ReceivedDots& received);
// Drops from `theirs` the writes that are in `received` but not in the context of `here`. Writes
// that this context covers stay in `theirs`: a merge with `here` decides about them.
void DropForgotten(Container& theirs, const Container& here, const ReceivedDots& received);

}  // namespace cartwheel::cluster
