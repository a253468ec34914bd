// Lists the records that hold something which can be dropped once all owners have it: a tombstone,
// counts that were reset, or drafts (page_store.h). With this list, the TombstoneCollector need not
// read all other records.
//
// The list is in memory, and its size is limited. A partition's list is incomplete after the node
// starts and after it overflows. Such a partition needs one walk over all its records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/container.h"

namespace cartwheel::cluster {

class Tombstones {
 public:
  // The limit of one partition's list: about 500 keys. The collector empties each list every five
  // seconds, so the lists of all partitions suffice for 100,000 deletions a second, and take 16
  // MiB.
  static constexpr size_t kMostBytesOfPartition = 16UL << 10;

  static bool HasAny(const Container& container);

  void Note(Partition partition, std::string_view store_key);
  // Returns the store keys that were noted for the partition, without duplicates, and empties its
  // list. The views are valid until the next call.
  std::span<const std::string_view> Take(Partition partition);
  // How often Note was called.
  uint64_t notes() const { return notes_; }
  bool HasNoted(Partition partition) const { return !noted_[partition].store_keys.empty(); }

  bool NeedsWalk(Partition partition) const { return !is_complete_[partition]; }
  // Call this when a walk over all records of the partition begins. The list counts as complete
  // from now on, because the walk notes each record that it cannot forget yet.
  void BeginWalk(Partition partition) { is_complete_.set(partition); }
  void Distrust(Partition partition) { is_complete_.reset(partition); }
  void DistrustAll() { is_complete_.reset(); }

 private:
  struct Noted {
    std::string store_keys;  // the store keys, each preceded by its length
    size_t last_size = 0;
  };

  std::vector<Noted> noted_ = std::vector<Noted>(kPartitions);
  PartitionSet is_complete_;
  uint64_t notes_ = 0;
  std::string taken_;
  std::vector<std::string_view> taken_keys_;
};

}  // namespace cartwheel::cluster
