#include "cluster/replica/damaged_neighbours.h"

#include "cluster/record/container_codec.h"
#include "cluster/record/store_key.h"

namespace cartwheel::cluster {
namespace {

// Whether the neighbour of the store key `sought` has to be checked. Nearly every search for a new
// key asks this, so the answer must not cost the checksum of a large record. The hash in a store
// key vouches for the key, but nothing in it vouches for the slot and the database.
bool MayHaveDamagedKey(const storage::Neighbour& neighbour, std::string_view sought) {
  constexpr size_t kSmallRecordBytes = 2048;
  const std::string_view key = neighbour.key;
  if (key.empty()) return false;
  if (key.starts_with(sought.substr(0, kSlotAndDatabaseBytes))) return !HasHashOfItsKey(key);
  return neighbour.value.size() <= kSmallRecordBytes ||
         key.ends_with(sought.substr(kSlotAndDatabaseBytes));
}

// Returns the neighbours of a search for `key`. They are empty if the key is found, and also if it
// is deleted in memory, since the engine then does not search the data file.
storage::Neighbours NeighboursOf(std::string_view key, storage::Engine& engine) {
  storage::Neighbours neighbours;
  engine.Find(storage::Keyspace::kData, key, &neighbours);
  return neighbours;
}

// Whether the record has been neither replaced nor deleted since the last flush. If its key is out
// of order, the data file may be searched for it in vain.
bool IsStillStored(const storage::Neighbour& record, storage::Engine& engine) {
  if (const auto value = engine.Get(storage::Keyspace::kData, record.key))
    return *value == record.value;
  const storage::Neighbours own = NeighboursOf(record.key, engine);
  return !own[0].key.empty() || !own[1].key.empty();
}

// A key is in order if the searches for the keys just below it and just above it end beside it.
bool IsInOrder(std::string_view key, storage::Engine& engine) {
  const auto ends_beside = [&](std::string_view other) {
    const storage::Neighbours neighbours = NeighboursOf(other, engine);
    return neighbours[0].key == key || neighbours[1].key == key;
  };
  return ends_beside(key.substr(0, key.size() - 1)) && ends_beside(std::string(key) + '\0');
}

}  // namespace

std::vector<DamagedNeighbour> DamagedAmong(const storage::Neighbours& neighbours,
                                           std::string_view sought, storage::Engine& engine) {
  std::vector<DamagedNeighbour> damaged;
  for (const storage::Neighbour& each : neighbours) {
    if (!MayHaveDamagedKey(each, sought) || HasRightChecksum(each.key, each.value)) continue;
    if (!IsStillStored(each, engine)) continue;
    damaged.push_back({.store_key = std::string(each.key),
                       .bytes = each.key.size() + each.value.size(),
                       .is_sought = HasRightChecksum(sought, each.value),
                       .is_out_of_order = !IsInOrder(each.key, engine)});
  }
  return damaged;
}

}  // namespace cartwheel::cluster
