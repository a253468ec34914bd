// Keeps track of the records that this owner once had, and that its disk has lost or damaged.
//
// Invariant: a write that is lost here does not count as received. Otherwise its absence would look
// like a deletion, which would spread to the other owners. It is unknown which writes a damaged
// record held, so the whole partition forgets its received dots and rebuilds
// (docs/internals/versions.md: R5).
#pragma once

#include <bitset>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/replica/vnodes.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

class Losses {
 public:
  // Both arguments must outlive this object.
  Losses(storage::Engine& engine, Vnodes& vnodes) : engine_(&engine), vnodes_(&vnodes) {}

  // Notes that the record is damaged or missing, and makes its partition rebuild. Further calls for
  // the same record do nothing until OnReplaced is called for it.
  void Note(Partition partition, std::string_view store_key);
  // Call this when the record is written or erased. Later damage to it then counts as a new loss.
  void OnReplaced(Partition partition, std::string_view store_key) {
    if (!noted_.empty()) noted_.erase(IdOf(partition, store_key));
  }
  // Notes that any record of the partition may be lost, and makes the partition rebuild.
  void NoteAll(Partition partition);
  // Call this when another replica has a write to the key that this replica has received, but no
  // longer has any trace of. Usually the key was deleted and its tombstone forgotten. But the
  // record may have a damaged store key that a search does not notice (damaged_neighbours.h). So
  // this checks the records in and around the key's slot, and notes the damaged ones. Each slot is
  // checked at most once a second.
  void LookAround(std::string_view store_key, int64_t now_ms);

  // Returns the store keys of the partition's records that Note has reported since the last call.
  std::vector<std::string> TakeNoted(Partition partition);

  // Whether the partition has had a loss since this node started.
  bool HasAny(Partition partition) const { return partitions_[partition]; }
  // The number of records that were noted as lost since this node started.
  uint64_t count() const { return count_; }

 private:
  static uint64_t IdOf(Partition partition, std::string_view store_key);

  storage::Engine* engine_;
  Vnodes* vnodes_;
  boost::unordered_flat_set<uint64_t> noted_;
  std::map<Partition, std::vector<std::string>> store_keys_;
  PartitionSet partitions_;
  uint64_t count_ = 0;
  int64_t second_ = 0;
  std::bitset<kSlotCount> looked_at_;  // the slots that LookAround has checked in `second_`
};

}  // namespace cartwheel::cluster
