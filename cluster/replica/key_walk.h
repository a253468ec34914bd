// Goes through the records of one partition, or of all, in store order: in each slot the keys, and
// then the pages of their large collections.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/slot.h"
#include "cluster/record/container.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/record_store.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

class KeyWalk {
 public:
  // Call a Seek function first. A write to the store invalidates the walk: go on with a new walk.
  explicit KeyWalk(RecordStore& records, std::optional<Partition> partition = {});

  // To the first key.
  void SeekFirst();
  // To the first key at or behind `store_key`.
  void Seek(std::string_view store_key);
  // To the first key behind `store_key`, which need not exist. If it is empty, to the first key.
  void SeekBehind(std::string_view store_key);
  void Next();
  bool AtKey() const { return parts_.has_value(); }

  // These two describe the current record, and are valid until the walk moves.
  std::string_view store_key() const { return cursor_->key(); }
  const StoreKeyParts& parts() const { return *parts_; }
  // The stored size of the current record, the store key included.
  size_t bytes() const { return cursor_->key().size() + cursor_->value().size(); }
  // Whether clients may find nothing under the key, now or later. If true, only Read can tell.
  bool MayBeHidden() const;
  bool IsRoot() const { return PeekIsRoot(cursor_->value()); }
  // Decodes the current record; its values are views. If it is damaged, notes the loss (losses.h)
  // and returns false.
  bool Read(Container& out) const;

 private:
  void Settle();

  RecordStore& records_;
  std::optional<Partition> partition_;
  std::unique_ptr<storage::Cursor> cursor_;
  std::optional<StoreKeyParts> parts_;
};

}  // namespace cartwheel::cluster
