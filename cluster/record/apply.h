// What a replica does with a copy of a container that another node sends it, in answer to a write,
// from a hint or as a read repair: the merge of both, less what was already obsolete here.
//
// A record may be forgotten once everybody has seen its deletion. A late copy of what was deleted
// then finds no context that covers it, and would come back to life. The partition's received dots
// still know it: a version that was received here once, and is neither live here nor covered by
// the record, was superseded by something since forgotten. Likewise an entry of a counter: it
// arrives all reset. Received dots never delete what the record holds.
//
// But a record may also be gone because a disk lost it, and the copy be the only trace of that. So
// where there is no record, a copy that brings nothing new leaves none: its context, settled here,
// would say to everybody that the version was removed. Owners that compare find out what was lost.
#pragma once

#include <optional>

#include "cluster/record/container.h"
#include "cluster/record/floor.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

// The record to store, or nullopt when there is nothing to store: the copy said only what everybody
// knows, or what is known here, of a key that has no record here. In either case the caller marks
// the copy's dots as received in the same batch. `local`: nullptr when there is no record.
std::optional<Container> ApplyCopy(const Container* local, Container copy,
                                   const ReceivedDots& received, const Floor& floor);

// Whether `received` has every number of every interval of the context. The last number of an
// interval is no proof: it may be that of a write to another page (docs/versions.md: R8).
bool IsAllReceived(const Context& context, const ReceivedDots& received);

// Drops the entries of item counters of which every owner has received the last increment and its
// reset (docs/versions.md: R10). Entries of former actors (floor.h) stay. Returns whether any entry
// was dropped.
bool ForgetResetCounts(Container& container, const Floor& floor);

// Whether the record is a deletion that every owner has seen, so that it can be forgotten. A record
// with a counter entry of a former actor (floor.h) has to stay.
bool MayForget(const Container& container, const Floor& floor);

// Whether the result of ApplyCopy is the copy itself, as it is for nearly every SET: one new string
// whose writer has seen all that is here.
bool ReplacesAll(const Container& copy, const Container& local, const ReceivedDots& received);

// Whether the copy differs from `local` only in that its counts have gone on, as after nearly every
// INCR. The result of ApplyCopy is then `local` with the copy's context and its counter joined.
bool OnlyCountsOn(const Container& copy, const Container& local);

}  // namespace cartwheel::cluster
