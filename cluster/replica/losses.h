// The records that this owner had, and that its disk has lost or damaged.
//
// Invariant: a write that is lost here does not count as received. Otherwise its absence would read
// as a deletion, and spread to the other owners. Nothing tells which writes a damaged record had,
// so its whole partition forgets what it has received, and rebuilds (docs/versions.md: R5).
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

  // The record is damaged or gone. Its partition rebuilds once, however often this is noted.
  void Note(Partition partition, std::string_view store_key);
  // The record is written or erased, so the next damage to it is another loss.
  void OnReplaced(Partition partition, std::string_view store_key) {
    if (!noted_.empty()) noted_.erase(IdOf(partition, store_key));
  }
  // Any record of the partition may be lost.
  void NoteAll(Partition partition);
  // Another replica has a write to this key that was received here, and is gone without a trace.
  // Mostly its deletion was forgotten. But a record whose store key is damaged is not found either,
  // so this looks for damage among the records around it, at most once a second for a slot.
  void LookAround(std::string_view store_key, int64_t now_ms);

  // Returns the store keys that were noted in the partition since the last call.
  std::vector<std::string> TakeNoted(Partition partition);

  // Whether the partition has had a loss since the start.
  bool HasAny(Partition partition) const { return partitions_[partition]; }
  // Records that were noted since the start.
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
