// What a replica does with a copy that another node sends it after a write, for a hint or as a read
// repair. The replica merges the copy with its record, but leaves out what it had already removed.
//
// A record may be forgotten once every owner has seen its deletion. A late copy of a deleted
// version then finds no context that covers it, and would come back to life. The partition's
// received dots prevent that: if a version was received here once and is not live here, a later
// write has replaced or deleted it, so it is dropped from the copy. Likewise such an entry of a
// counter is taken in as fully reset. Received dots never delete what the record holds.
//
// But a record may also be missing because the disk lost it, and the copy may be the only sign of
// that. So if the key has no record here, a copy that brings nothing new creates none. A record
// with only the copy's context would tell all other owners that the version was deleted. A later
// comparison of the owners finds out what was lost.
#pragma once

#include <optional>

#include "cluster/record/container.h"
#include "cluster/record/floor.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

// Returns the record to store. `local` is this replica's record, or nullptr if it has none. Returns
// nullopt if there is no record and the copy brings nothing new: it is a deletion that every owner
// has seen, or all of it was received and removed here before. In either case the caller marks the
// copy's dots as received in the same batch.
std::optional<Container> ApplyCopy(const Container* local, Container copy,
                                   const ReceivedDots& received, const Floor& floor);

// Whether `received` has every number of every interval of the context. It is not enough to check
// the last number of an interval, since that may be a write to another page
// (docs/internals/versions.md: R8).
bool IsAllReceived(const Context& context, const ReceivedDots& received);

// Drops each fully reset entry of the items' counters if every owner has received both the entry's
// last increment and its reset (docs/internals/versions.md: R10). Entries of former actors
// (floor.h) stay. Returns whether any entry was dropped.
bool ForgetResetCounts(Container& container, const Floor& floor);

// Whether the record is a deletion that every owner has seen, so that it can be forgotten. A record
// with a counter entry of a former actor (floor.h) has to stay.
bool MayForget(const Container& container, const Floor& floor);

// Returns true only if ApplyCopy would give the copy itself, and the copy differs from `local`.
// That holds for nearly every string, counter and tombstone that a follower gets from the log, and
// for a collection whose items are all new. `local` is empty if there is no record. Its elements do
// not matter, so they may be left out.
bool Replaces(const Container& copy, const Container& local, const ReceivedDots& received);
bool Replaces(const PlainKey& copy, const PlainKey& local, const ReceivedDots& received);

}  // namespace cartwheel::cluster
