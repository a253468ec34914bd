#include "cluster/replica/salvage.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/record/shown_value.h"
#include "cluster/record/small_collection.h"
#include "cluster/replica/key_walk.h"
#include "storage/checksum.h"

namespace cartwheel::cluster {
namespace {

// Reads all records, and lists what Salvage has to change. The changes are made only afterwards,
// because a write would invalidate the walk's cursor.
class Inventory {
 public:
  explicit Inventory(RecordStore& records) : records_(records) {
    ReadExpiryIndex();
    KeyWalk walk(records_);
    for (walk.SeekFirst(); walk.AtKey(); walk.Next()) Take(walk);
  }

  DatabaseCounts counts{};
  std::vector<std::string> to_erase;
  std::vector<std::pair<ExpireAt, std::string>> unindexed;
  std::vector<std::pair<ExpireAt, std::string>> with_expiring_fields;
  std::vector<std::string> roots;
  std::vector<std::string> block_records;

 private:
  static uint64_t IdOf(ExpireAt expire_at, std::string_view store_key) {
    return storage::ChecksumOf(store_key, static_cast<uint64_t>(expire_at));
  }

  void ReadExpiryIndex() {
    const auto cursor = records_.engine().NewCursor(storage::Keyspace::kExpiry);
    for (cursor->Seek({}); cursor->Valid(); cursor->Next()) {
      const ExpiryEntry entry = ExpiryEntry::Decode(cursor->key());
      if (const auto parts = DecodeStoreKey(entry.store_key)) ++counts[parts->database].expires;
      indexed_.push_back(IdOf(entry.expire_at, entry.store_key));
    }
    std::ranges::sort(indexed_);
  }

  // Adds one record to the lists and counts. A node with peers erases a record that it cannot read.
  // The record may name an actor by a number that is missing from the table of actors. The next new
  // actor would get that number, and other nodes would then take the record for that actor's write.
  void Take(const KeyWalk& walk) {
    const StoreKeyParts& parts = walk.parts();
    if (std::exchange(slot_, parts.slot) != parts.slot) roots_of_slot_.clear();
    const bool is_sound = walk.Read(container_);
    const bool lacks_root =
        parts.page && !roots_of_slot_.contains({parts.database, std::string(parts.key)});
    if (lacks_root || (!is_sound && !records_.ownership().alone)) {
      to_erase.emplace_back(walk.store_key());
      return;
    }
    if (const ExpireAt due = is_sound ? FieldsDue(container_) : kNoExpiry; due != kNoExpiry)
      with_expiring_fields.emplace_back(due, walk.store_key());
    if (parts.page) return;
    if (IsBlockRecord(parts.key)) {
      if (is_sound && !container_.IsDeleted()) block_records.emplace_back(parts.key);
      return;
    }
    if (!is_sound || !container_.IsDeleted()) ++counts[parts.database].keys;
    if (!is_sound || container_.paging) roots_of_slot_.emplace(parts.database, parts.key);
    if (!is_sound) return;
    if (container_.paging) roots.emplace_back(walk.store_key());
    const ExpireAt gone_at = GoneAt(container_);
    if (gone_at == kNoExpiry ||
        std::ranges::binary_search(indexed_, IdOf(gone_at, walk.store_key())))
      return;
    unindexed.emplace_back(gone_at, walk.store_key());
    ++counts[parts.database].expires;
  }

  RecordStore& records_;
  std::vector<uint64_t> indexed_;  // IdOf each entry of the expiry index, sorted
  Slot slot_ = 0;
  std::set<std::pair<Database, std::string>> roots_of_slot_;
  Container container_;  // scratch, reused
};

}  // namespace

void Salvage(PageStore& pages) {
  RecordStore& records = pages.records();
  const Inventory inventory(records);
  for (const std::string& store_key : inventory.to_erase)
    records.engine().Delete(storage::Keyspace::kData, store_key);
  for (const auto& [gone_at, store_key] : inventory.unindexed)
    records.expiries().Add(gone_at, store_key);
  for (const auto& [due, store_key] : inventory.with_expiring_fields)
    records.field_expiries().Add(due, store_key, /*comes_back=*/true);
  records.block_records().EraseAll();
  for (const std::string& name : inventory.block_records)
    records.block_records().Note(name, /*is_live=*/true);
  records.Recount(inventory.counts);
  pages.StartAnew(inventory.roots);
}

}  // namespace cartwheel::cluster
