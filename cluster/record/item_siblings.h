// The items of a collection that concurrent writes have left with several versions, and what a
// command did with them.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "cluster/record/element.h"

namespace cartwheel::cluster {

struct ItemSiblings {
  std::vector<Element> versions;  // at least two; the one that is shown first
  bool was_shown = false;
  bool was_replaced = false;  // or removed

  std::string_view name() const { return versions.front().name; }
};

// Returns the items that have several versions, sorted by name. The elements are of one type.
std::vector<ItemSiblings> FindSiblings(std::span<const Element> elements);
// Returns nullptr if the item has one version.
ItemSiblings* SiblingsNamed(std::span<ItemSiblings> all, std::string_view name);

}  // namespace cartwheel::cluster
