// Where an item of a list stands. A position never changes, and there is always another one between
// two of them. So an insertion moves no other item, and all replicas have one order (P36).
//
// A position is a path of steps, each a place and a dot. Paths are compared step by step, and a
// path stands before those that go on from it. A push has one step. An insertion takes a further
// step only if no place is left between its neighbours.
//
// An element has the first place as its order, and the rest of the path as its name: big-endian u64
// actor, number, place, actor, number and so on. The last dot is that of the write that brought the
// item. It is left out while it is the element's own, so a pushed item has no name.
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
// Whether the name ends with a dot: the item was set anew. Its versions then share the name.
bool IsWholePath(std::string_view name);
// The name under which another write takes the position of this element.
std::string WholePathOf(const Element& element);

// The positions of new items between two neighbours.
class PositionsBetween {
 public:
  struct Position {
    ItemOrder order = 0;
    std::string name;
  };

  // A neighbour is nullptr at an end of the list.
  PositionsBetween(const Element* before, const Element* behind, uint64_t count);
  // Returns the next one of the `count`, in ascending order.
  Position Next();

 private:
  std::string path_;  // the steps before the last one
  uint64_t place_ = 0;
  uint64_t distance_ = 0;
};

}  // namespace cartwheel::cluster
