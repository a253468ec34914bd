// Iterates over the records of one partition, or of all partitions, in the order of the store.
// Within each slot the records of the keys come first, and then the pages of large collections.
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

  // Moves to the first record.
  void SeekFirst();
  // Moves to the first record whose store key is `store_key` or greater.
  void Seek(std::string_view store_key);
  // Moves to the first record whose store key is greater than `store_key`, which need not exist.
  // With an empty `store_key` it moves to the first record.
  void SeekBehind(std::string_view store_key);
  void Next();
  bool AtKey() const { return parts_.has_value(); }

  // These two describe the current record, and are valid until the walk moves.
  std::string_view store_key() const { return cursor_->key(); }
  const StoreKeyParts& parts() const { return *parts_; }
  // The stored size of the current record, the store key included.
  size_t bytes() const { return cursor_->key().size() + cursor_->value().size(); }
  // Whether the record may show no value to clients, now or later, as when it is a tombstone or has
  // an expiry. This reads only a flag. If the result is true, use Read to find out more.
  bool MayBeHidden() const;
  bool IsRoot() const { return PeekIsRoot(cursor_->value()); }
  // Decodes the current record into `out`, whose values are views into the stored bytes. If the
  // record is damaged, it notes the loss (losses.h) and returns false.
  bool Read(Container& out) const;

 private:
  void Settle();

  RecordStore& records_;
  std::optional<Partition> partition_;
  std::unique_ptr<storage::Cursor> cursor_;
  std::optional<StoreKeyParts> parts_;
};

}  // namespace cartwheel::cluster
