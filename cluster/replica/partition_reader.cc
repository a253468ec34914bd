#include "cluster/replica/partition_reader.h"

#include <bit>
#include <map>

#include "cluster/record/apply.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/key_walk.h"
#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {

// Appends to `part` the record that was read last, which is in `container_`.
void PartitionReader::Append(const StoreKeyParts& parts, Part& part) {
  const KeyRef ref{parts.database, parts.key};
  if (parts.page) container_ = pages_->WithRoot(ref, {*parts.page, container_});
  MessageWriter(part.records).Value(ref).Value(std::as_const(container_));
  ++part.count;
}

PartitionReader::Part PartitionReader::ReadPart(Partition partition, std::string_view after,
                                                const ReceivedDots& known, size_t max_bytes,
                                                size_t max_records) {
  // A page counts as so many records, because the receiver needs that much longer to merge a page.
  constexpr size_t kRecordsForPage = 6;
  Part part;
  part.next = after;
  KeyWalk walk(*records_, partition);
  size_t looked_at = 0;
  for (walk.SeekBehind(after); walk.AtKey(); walk.Next()) {
    if (looked_at >= max_records || part.records.size() >= max_bytes) break;
    looked_at += walk.parts().page ? kRecordsForPage : 1;
    part.next = walk.store_key();
    if (!walk.Read(container_) || IsAllReceived(container_.context, known)) continue;
    Append(walk.parts(), part);
  }
  part.last = !walk.AtKey();
  return part;
}

PartitionReader::Part PartitionReader::ReadKeys(Partition partition, std::span<const KeyId> ids,
                                                size_t max_bytes) {
  Part part;
  KeyWalk walk(*records_, partition);
  for (const KeyId id : ids) {
    if (part.records.size() >= max_bytes) break;
    for (const bool of_page : {false, true}) {
      if (of_page && !pages_->has_any()) break;
      for (walk.Seek(FirstStoreKeyOf(partition, id, of_page)); walk.AtKey(); walk.Next()) {
        if (KeyIdOf(walk.store_key()) != id || walk.parts().page.has_value() != of_page) break;
        if (walk.Read(container_)) Append(walk.parts(), part);
      }
    }
  }
  return part;
}

std::optional<Partition> PartitionReader::NextWithRecords(Partition from) {
  const auto cursor = records_->engine().NewCursor(storage::Keyspace::kData);
  cursor->Seek(StoreKeyPrefix(static_cast<Slot>(from * kSlotsPerPartition), 0, 0));
  if (!cursor->Valid()) return std::nullopt;
  const auto parts = DecodeStoreKey(cursor->key());
  return parts ? std::optional(PartitionOf(parts->slot)) : std::nullopt;
}

// ---- trees

bool PartitionReader::BuildTree(Partition partition, size_t& limit) {
  Trees::Building& built = records_->trees().At(partition);
  if (built.complete) return true;
  KeyWalk walk(*records_, partition);
  for (walk.SeekBehind(built.after); walk.AtKey(); walk.Next()) {
    if (limit == 0) return false;
    --limit;
    built.after = walk.store_key();
    if (!walk.Read(container_)) continue;
    const RecordDigest digest = DigestOfRecord(built.after, container_);
    if (digest == 0) continue;
    ++built.keys;
    built.tree.Toggle(LeafOf(KeyIdOf(built.after), built.tree.leaves()), digest);
  }
  built.complete = true;
  built.after.clear();
  return !built.IsOutgrown();
}

// Calls `each` for every undamaged record in the leaves `numbers`, in store order within a leaf.
// During the call, the decoded record is in `container_`.
template <typename Each>
void PartitionReader::WalkLeaves(Partition partition, uint32_t leaves,
                                 std::span<const LeafNumber> numbers, const Each& each) {
  KeyWalk walk(*records_, partition);
  const uint32_t of_slot = leaves / kSlotsPerPartition;
  const int bits = 64 - std::countr_zero(of_slot);
  for (const LeafNumber number : numbers) {
    const auto slot = static_cast<Slot>(partition * kSlotsPerPartition + number / of_slot);
    const uint64_t hash = uint64_t{number % of_slot} << bits;
    // In store keys, pages have database numbers of their own, after those of the keys (PagesOf).
    // This returns the number at which the walk stands, so the loop can skip numbers without
    // records.
    const auto database_at = [&]() -> Database {
      if (!walk.AtKey() || walk.parts().slot != slot) return PagesOf(kMaxDatabases);
      return walk.parts().page ? PagesOf(walk.parts().database) : walk.parts().database;
    };
    const Database end = pages_->has_any() ? PagesOf(kMaxDatabases) : kMaxDatabases;
    for (Database database = 0, found = 0; database < end; ++database) {
      // A database whose count of keys is 0 is skipped only if the store has no pages, because a
      // root that has only drafts is not counted as a key.
      if (database < found || (!pages_->has_any() && records_->counts()[database].keys == 0))
        continue;
      for (walk.Seek(StoreKeyPrefix(slot, database, hash)); database_at() == database;
           walk.Next()) {
        if (LeafOf(KeyIdOf(walk.store_key()), leaves) != number) break;
        if (walk.Read(container_)) each(number, walk);
      }
      found = database_at();
    }
  }
}

std::optional<std::vector<KeyDigest>> PartitionReader::ListLeaves(
    Partition partition, uint32_t leaves, std::span<const LeafNumber> numbers) {
  std::vector<KeyDigest> keys;
  std::map<LeafNumber, RecordDigest> sums;
  for (const LeafNumber number : numbers) sums[number] = 0;
  WalkLeaves(partition, leaves, numbers, [&](LeafNumber number, const KeyWalk& walk) {
    const RecordDigest digest = DigestOfRecord(walk.store_key(), container_);
    if (digest == 0) return;
    keys.push_back({KeyIdOf(walk.store_key()), digest});
    sums[number] ^= digest;
  });
  const MerkleTree* const tree = TreeOf(partition);
  if (tree == nullptr || leaves > tree->leaves()) return std::nullopt;
  const uint32_t width = tree->leaves() / leaves;
  for (const auto& [number, sum] : sums) {
    RecordDigest told = 0;
    for (uint32_t i = 0; i < width; ++i) told ^= tree->leaf(number * width + i);
    if (told == sum) continue;
    // The tree differs from the records, so the disk has lost or damaged records since the build.
    DropTree(partition);
    return std::nullopt;
  }
  return keys;
}

std::optional<std::vector<PartitionReader::NamedDigest>> PartitionReader::NameLeaves(
    Partition partition, uint32_t leaves, std::span<const LeafNumber> numbers) {
  if (!ListLeaves(partition, leaves, numbers)) return std::nullopt;
  std::vector<NamedDigest> keys;
  // Maps a key to its index in `keys`. A page is counted under the key that it belongs to.
  std::map<std::pair<Database, std::string>, size_t> named;
  WalkLeaves(partition, leaves, numbers, [&](LeafNumber, const KeyWalk& walk) {
    const RecordDigest digest = DigestOfRecord(walk.store_key(), container_);
    if (digest == 0) return;
    const StoreKeyParts& parts = walk.parts();
    const auto [at, is_new] =
        named.try_emplace({parts.database, std::string(parts.key)}, keys.size());
    if (is_new) keys.push_back({parts.database, std::string(parts.key), 0});
    keys[at->second].digest ^= digest;
  });
  return keys;
}

}  // namespace cartwheel::cluster
