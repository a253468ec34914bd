// The items of a collection that concurrent writes have left with several versions, and what a
// command did with them.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "cluster/record/element.h"

namespace cartwheel::cluster {

struct ItemSiblings {
  std::vector<Element> versions;  // at least two; the first one is the version that commands show
  bool was_shown = false;
  bool was_replaced = false;  // the command has replaced or removed the item

  std::string_view name() const { return versions.front().name; }
};

// Returns the items that have several versions, sorted by name. All `elements` must have one type.
std::vector<ItemSiblings> FindSiblings(std::span<const Element> elements);
// Returns the item with this name in `all`, a result of FindSiblings, or nullptr if it is not
// there.
ItemSiblings* SiblingsNamed(std::span<ItemSiblings> all, std::string_view name);

}  // namespace cartwheel::cluster
