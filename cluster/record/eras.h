// A key that has expired here may live on in a region that is cut off, where a client has lifted
// the expiry in time. So a write during a network partition does not remove the expired data. It
// begins a new *era* of the key, and the expired data stay hidden beside it
// (docs/internals/versions.md: R17).
//
// Each actor that writes in the new era first puts a *mark*: an element of the type kExpiry with
// the time of that write. The actor's later dots belong to the new era, and all other dots to the
// earlier era. The earlier era is hidden while all of its expiries are older than the latest mark.
// Once a merge brings a later expiry, the data of both eras are shown together.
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
  // Finds out which writes are hidden. `container` is the key's record or root, not a page.
  explicit Eras(const Container& container);

  bool hides_any() const { return !marks_.empty(); }
  bool Hides(Dot dot) const;
  // Returns the time at which the hidden era expired, or kNoExpiry if no era is hidden.
  ExpireAt expired_at() const { return expired_at_; }

  bool operator==(const Eras&) const = default;

 private:
  std::vector<Dot> marks_;  // the dots of the marks; empty unless the earlier era is hidden
  ExpireAt expired_at_ = kNoExpiry;
};

// Returns the container without its marks, and without the era that they hide.
Container AsShown(Container container);
// Puts a mark with the dot `dot`, so that the later writes of its actor belong to the new era.
void PutMark(Container& container, Dot dot, int64_t now_ms);
// Removes the writes that `seen` covers, or all writes if `seen` is nullptr. The marks and the
// hidden era stay in either case.
void DiscardShown(Container& container, const Seen* seen);

}  // namespace cartwheel::cluster
