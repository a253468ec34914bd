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
  // It stands nowhere until the first Seek. A write to the store ends it: go on with another one.
  explicit KeyWalk(RecordStore& records, std::optional<Partition> partition = {});

  // To the first key.
  void SeekFirst();
  // To the first key at or behind `store_key`.
  void Seek(std::string_view store_key);
  // To the key behind `store_key`, which may be gone; empty: to the first.
  void SeekBehind(std::string_view store_key);
  void Next();
  bool AtKey() const { return parts_.has_value(); }

  // Of the key; valid until the walk moves.
  std::string_view store_key() const { return cursor_->key(); }
  const StoreKeyParts& parts() const { return *parts_; }
  // What is stored of it takes so much, the store key included.
  size_t bytes() const { return cursor_->key().size() + cursor_->value().size(); }
  // Whether it has to be read to know if clients are shown anything: false where they are.
  bool MayBeHidden() const;
  bool IsRoot() const { return PeekIsRoot(cursor_->value()); }
  // Reads all that is known of it; its values are views. Returns false if the record is damaged.
  bool Read(Container& out) const;

 private:
  void Settle();

  RecordStore& records_;
  std::optional<Partition> partition_;
  std::unique_ptr<storage::Cursor> cursor_;
  std::optional<StoreKeyParts> parts_;
};

}  // namespace cartwheel::cluster
