// A moment is *quiet* if no key is open (replica/open_keys.h), so that the replica holds only
// chosen effects. Repair, and whatever else shows records of an open key, waits for such a moment.
//
// While a quiet moment is wanted no decision begins, so the moment comes after one round trip. A
// team that stalls takes its entries back after the deadline of a write.
#pragma once

#include "cluster/replica/open_keys.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

class Quiet {
 public:
  // `keys` outlives it.
  explicit Quiet(const OpenKeys& keys) : keys_(keys) {}

  bool is_now() const { return keys_.empty(); }
  bool is_wanted() const { return is_wanted_; }

  // These two return true if the caller may go on. Otherwise a quiet moment is wanted from now on.
  bool Allows() { return Allows(is_now()); }
  bool Allows(const KeyRef& ref) { return Allows(!keys_.Has(ref)); }

  // The moment has come, and those that have waited for it go on.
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
