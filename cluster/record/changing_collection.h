// A collection that reads stored items, and notes what commands change. It does not change the
// stored items. The caller takes the noted change, and applies it to the store or to the view of an
// atomic block.
#pragma once

#include <span>

#include "cluster/record/collection.h"
#include "cluster/record/elements_change.h"
#include "cluster/record/item_siblings.h"

namespace cartwheel::cluster {

class ChangingCollection : public Collection {
 public:
  virtual bool has_changes() const = 0;
  // Whether a record of the collection could not be read. If so, all that the collection has
  // returned may be wrong.
  virtual bool is_damaged() const = 0;
  // Returns all changes that commands have made. The result may point into this object.
  virtual ElementsChange TakeChange() = 0;
  // Returns the items with several versions (siblings) that the collection has found so far.
  virtual std::span<const ItemSiblings> siblings() = 0;
};

}  // namespace cartwheel::cluster
