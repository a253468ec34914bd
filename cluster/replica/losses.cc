#include "cluster/replica/losses.h"

#include <utility>

#include "cluster/base/encoding.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/store_key.h"
#include "storage/keyed_hash.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// When so many lost records are noted, the list is emptied to limit its memory. Each of these
// records can then make its partition rebuild once more.
constexpr size_t kMostNotedLosses = 1 << 20;

}  // namespace

uint64_t Losses::IdOf(Partition partition, std::string_view store_key) {
  return storage::KeyedHash(store_key) + partition;
}

void Losses::Note(Partition partition, std::string_view store_key) {
  if (noted_.size() >= kMostNotedLosses) {
    noted_.clear();
    store_keys_.clear();
  }
  if (!noted_.insert(IdOf(partition, store_key)).second) return;
  ++count_;
  store_keys_[partition].emplace_back(store_key);
  NoteAll(partition);
}

std::vector<std::string> Losses::TakeNoted(Partition partition) {
  auto noted = store_keys_.extract(partition);
  return noted.empty() ? std::vector<std::string>() : std::move(noted.mapped());
}

void Losses::NoteAll(Partition partition) {
  partitions_.set(partition);
  IsPlanted(Mutation::kKeepsReceivedOfLost) ? vnodes_->Rotate(partition)
                                            : vnodes_->Renew(partition);
}

// A record with a damaged store key keeps its position in the store, but its key may now name any
// slot. So the search begins in the previous slot, and ends at the first sound record of a later
// slot.
void Losses::LookAround(std::string_view store_key, int64_t now_ms) {
  const Slot slot = SlotIn(store_key);
  if (std::exchange(second_, now_ms / 1000) != now_ms / 1000) looked_at_.reset();
  if (looked_at_[slot]) return;
  looked_at_.set(slot);
  const auto cursor = engine_->NewCursor(storage::Keyspace::kData);
  for (cursor->Seek(slot == 0 ? "" : StoreKeyPrefix(slot - 1, 0, 0)); cursor->Valid();
       cursor->Next()) {
    if (!HasRightChecksum(cursor->key(), cursor->value())) {
      Note(PartitionOf(slot), cursor->key());
    } else if (SlotIn(cursor->key()) > slot) {
      return;
    }
  }
}

}  // namespace cartwheel::cluster
