// A key that has expired here may live on in a region that is cut off, where a client has lifted
// the expiry in time. So a write during a cut does not remove what has expired. It begins a new
// *era* beside it (docs/versions.md: R17).
//
// Each actor that writes in the new era first puts a *mark*: an element of the type kExpiry
// with the time of that write. Its later dots are of the new era, and all other dots of the
// earlier one. The earlier era is hidden while all of its expiries are older than the latest
// mark. Once a merge brings a longer expiry, both are one key again.
#pragma once

#include <vector>

#include "cluster/record/container.h"

namespace cartwheel::cluster {

// The `order` of a mark is this bit plus the time.
inline constexpr ItemOrder kMarkBit = ItemOrder{1} << 62;

inline bool IsMark(const Element& element) {
  return element.type == Type::kExpiry && element.order >= kMarkBit &&
         element.order != kNeverExpires;
}

inline bool HasMarks(const Container& container) {
  for (auto at = container.elements.rbegin();
       at != container.elements.rend() && at->type == Type::kExpiry; ++at) {
    if (IsMark(*at)) return true;
  }
  return false;
}

class Eras {
 public:
  Eras() = default;
  // Of a key's record or root.
  explicit Eras(const Container& container);

  bool hides_any() const { return !marks_.empty(); }
  bool Hides(Dot dot) const;
  // When the hidden era has expired; kNoExpiry if none is hidden.
  ExpireAt expired_at() const { return expired_at_; }

  bool operator==(const Eras&) const = default;

 private:
  std::vector<Dot> marks_;  // none unless the earlier era is hidden
  ExpireAt expired_at_ = kNoExpiry;
};

// Returns the container without its marks, and without the era that they hide.
Container AsShown(Container container);
// Lets the actor of `dot` begin to write in a new era.
void PutMark(Container& container, Dot dot, int64_t now_ms);
// Removes what a writer has seen of the era that is shown; nullptr: all of it.
void DiscardShown(Container& container, const Seen* seen);

}  // namespace cartwheel::cluster
