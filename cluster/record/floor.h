// The floor of a partition: the writes that every owner is known to have received. A copy of such a
// write is new to no owner, and a deletion within the floor can be forgotten.
//
// Owners report their bases (ReceivedDots::BaseOf) to each other now and then. The floor of an
// actor is the smallest base that any owner has reported for it. The caller must ensure that
//   1. an owner's bases are forgotten when the owner changes its actor, as it may have lost data;
//   2. an owner's bases count only once this replica has received every write that the owner itself
//      had made when it reported them.
// Rule 2 means: if a write by an owner has not arrived here yet, the owner made it with knowledge
// of all writes within the floor. Versions do not need that, because the received dots reveal a
// late copy. Counters do: an entry grows with each increment, so a copy with one more increment is
// new to every replica. If that increment were made without knowledge of a reset that was forgotten
// here, the copy would bring back all increments that the reset removed.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "cluster/record/retraction.h"

namespace cartwheel::cluster {

class Floor {
 public:
  // Returns the number up to which every owner has received the actor's writes, or 0 if none was
  // set. All dots of the reserved actor kRetractions count as received.
  uint64_t operator()(ActorId actor) const {
    const auto found = of_actor_.find(actor);
    if (found != of_actor_.end()) return found->second;
    return actor == kRetractions ? kMaxDotNumber : 0;
  }
  void Set(ActorId actor, uint64_t number) { of_actor_[actor] = number; }
  const std::map<ActorId, uint64_t>& numbers() const { return of_actor_; }

  // A *former* actor is one that no owner uses any more, but whose writes may still be under way.
  // No owner's report says which resets that actor knew (rule 2 above), so its counter entries must
  // not be forgotten.
  void SetFormer(ActorId actor) { former_.insert(actor); }
  bool IsFormer(ActorId actor) const { return former_.contains(actor); }
  // Makes no actor count as former. An eviction uses such a floor: if an evicted count comes back,
  // that only undoes the eviction, and does no harm.
  void ForgetFormer() { former_.clear(); }

 private:
  std::map<ActorId, uint64_t> of_actor_;
  std::set<ActorId> former_;
};

}  // namespace cartwheel::cluster
