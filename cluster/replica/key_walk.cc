#include "cluster/replica/key_walk.h"

namespace cartwheel::cluster {
namespace {

std::string FirstOf(Partition partition) {
  return StoreKeyPrefix(static_cast<Slot>(partition * kSlotsPerPartition), 0, 0);
}

// Returns the exclusive upper bound of the partition's store keys. For the last partition it
// returns "", which means no bound.
std::string EndOf(Partition partition) {
  return partition + 1 < kPartitions ? FirstOf(static_cast<Partition>(partition + 1)) : "";
}

}  // namespace

KeyWalk::KeyWalk(RecordStore& records, std::optional<Partition> partition)
    : records_(records),
      partition_(partition),
      cursor_(records.engine().NewCursor(storage::Keyspace::kData)) {
  // The bound keeps the cursor from scanning the deleted records of later partitions.
  if (partition) cursor_->StopAt(EndOf(*partition));
}

void KeyWalk::SeekFirst() {
  Seek(partition_ ? FirstOf(*partition_) : "");
}

void KeyWalk::Seek(std::string_view store_key) {
  cursor_->Seek(store_key);
  Settle();
}

void KeyWalk::SeekBehind(std::string_view store_key) {
  if (store_key.empty()) return SeekFirst();
  cursor_->Seek(store_key);
  if (cursor_->Valid() && cursor_->key() == store_key) cursor_->Next();
  Settle();
}

void KeyWalk::Next() {
  cursor_->Next();
  Settle();
}

// Decodes the store key at the cursor into `parts_`, and skips entries whose key cannot be decoded.
// Leaves `parts_` empty at the end of the store or of the partition.
void KeyWalk::Settle() {
  for (parts_.reset(); cursor_->Valid(); cursor_->Next()) {
    parts_ = DecodeStoreKey(cursor_->key());
    if (!parts_) continue;
    if (partition_ && PartitionOf(parts_->slot) != *partition_) parts_.reset();
    return;
  }
}

bool KeyWalk::MayBeHidden() const {
  return PeekMayBeHidden(cursor_->value());
}

bool KeyWalk::Read(Container& out) const {
  const Partition partition = PartitionOf(parts_->slot);
  if (DecodeStored(cursor_->key(), cursor_->value(), records_.ActorsOf(partition), out))
    return true;
  records_.NoteLoss(partition, cursor_->key());
  return false;
}

}  // namespace cartwheel::cluster
