// A collection that looks at stored items, and notes what commands change. The items stay as they
// are: the change is made in the store, or in the view of an atomic block.
#pragma once

#include <span>

#include "cluster/record/collection.h"
#include "cluster/record/elements_change.h"
#include "cluster/record/item_siblings.h"

namespace cartwheel::cluster {

class ChangingCollection : public Collection {
 public:
  virtual bool has_changes() const = 0;
  // A record cannot be read: what the collection showed is worth nothing.
  virtual bool is_damaged() const = 0;
  // What was changed since the beginning. It may borrow from the collection.
  virtual ElementsChange TakeChange() = 0;
  // The items with several versions that the collection has come across.
  virtual std::span<const ItemSiblings> siblings() = 0;
};

}  // namespace cartwheel::cluster
