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

}  // namespace

std::vector<DamagedNeighbour> DamagedAmong(const storage::Neighbours& neighbours,
                                           std::string_view sought, storage::Engine& engine) {
  std::vector<DamagedNeighbour> damaged;
  for (const storage::Neighbour& each : neighbours) {
    if (!MayHaveDamagedKey(each, sought) || HasRightChecksum(each.key, each.value)) continue;
    // The engine does not search the data file for a key that it has deleted in memory. So only a
    // key that is out of order gets neighbours of its own.
    storage::Neighbours own;
    const auto found = engine.Find(storage::Keyspace::kData, each.key, &own);
    const bool is_out_of_order = !own[0].key.empty() || !own[1].key.empty();
    const bool is_unchanged = found && found->value == each.value;
    if (!is_out_of_order && !is_unchanged) continue;
    damaged.push_back({.store_key = std::string(each.key),
                       .bytes = each.key.size() + each.value.size(),
                       .is_sought = HasRightChecksum(sought, each.value),
                       .is_out_of_order = is_out_of_order});
  }
  return damaged;
}

}  // namespace cartwheel::cluster
