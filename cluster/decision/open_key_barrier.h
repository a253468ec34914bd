// A moment is *quiet* if no key is open (replica/open_keys.h), so that the replica holds only
// chosen effects. Repair waits for such a moment, and so does all other work that would show the
// record of an open key.
//
// While some work waits for a quiet moment, no new decision begins. So the moment comes after one
// round trip, when the open entries are chosen. If a team cannot get its entries chosen, it takes
// them back after the deadline of a write.
#pragma once

#include "cluster/replica/open_keys.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

class OpenKeyBarrier {
 public:
  // `keys` must outlive this object.
  explicit OpenKeyBarrier(const OpenKeys& keys) : keys_(keys) {}

  bool is_now() const { return keys_.empty(); }
  bool is_wanted() const { return is_wanted_; }

  // The first returns whether no key at all is open, and the second whether the key `ref` is not
  // open. After false the caller has to wait, and is_wanted() is true until NoteServed.
  bool Allows() { return Allows(is_now()); }
  bool Allows(const KeyRef& ref) { return Allows(!keys_.Has(ref)); }

  // Call this when the quiet moment has come and the work that has waited for it goes on.
  void NoteServed() { is_wanted_ = false; }

 private:
  bool Allows(bool is_closed) {
    if (IsPlanted(Mutation::kShowsOpenKeys)) return true;
    is_wanted_ |= !is_closed;
    return is_closed;
  }

  const OpenKeys& keys_;
  bool is_wanted_ = false;
};

}  // namespace cartwheel::cluster
