// Where an item of a list stands. A position never changes, and there is always another one between
// two of them. So an insertion moves no other item, and all replicas have one order (P36).
//
// A position is a path of steps, each a number (its *place*) and a dot. Paths are compared step by
// step, and a path sorts before the longer paths that begin with it. A pushed item has one step. An
// inserted item gets a further step only if no place is left between its neighbours.
//
// An element has the first place as its `order`, and the rest of the path as its `name`: big-endian
// u64 actor, number, place, actor, number and so on. The last dot is that of the write that added
// the item. The name omits that dot while it is the element's own dot, so a pushed item has no
// name.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/record/item.h"

namespace cartwheel::cluster {

struct Element;

std::strong_ordering ComparePositions(const Element& a, const Element& b);

// Whether an item of a list can have this name.
bool IsPath(std::string_view name);
// Whether the name includes the last dot of the path. That is so once the item's value was
// replaced, as by LSET. All versions of the item then have this same name.
bool IsWholePath(std::string_view name);
// Returns the name for a new version of this element that keeps its position: the path with its
// last dot written out. For an element that has no real dot yet, returns the name as it is.
std::string WholePathOf(const Element& element);

// The positions of new items between two neighbours.
class PositionsBetween {
 public:
  struct Position {
    ItemOrder order = 0;
    std::string name;
  };

  // `before` and `behind` are the neighbours. Each is nullptr if the list has no item on that side.
  PositionsBetween(const Element* before, const Element* behind, uint64_t count);
  // Returns the next of the `count` new positions. They come in ascending order.
  Position Next();

 private:
  std::string path_;  // the steps that all new positions share: all but the last step
  uint64_t place_ = 0;
  uint64_t distance_ = 0;
};

}  // namespace cartwheel::cluster
