// The records that hold something to be forgotten once all owners have it: a deletion, counts that
// are reset, or drafts. So the collector need not read the other records.
//
// The list is in memory, and bounded. A partition whose list is incomplete, as at the start, needs
// one walk over all its records.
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
  // About 500 keys. The collector comes by every five seconds, so this suits 100,000 deletions a
  // second, in 16 MiB.
  static constexpr size_t kMostBytesOfPartition = 16UL << 10;

  static bool HasAny(const Container& container);

  void Note(Partition partition, std::string_view store_key);
  // Returns the store keys that were noted, each once, and forgets them. They are valid until the
  // next call.
  std::span<const std::string_view> Take(Partition partition);
  // How often Note was called.
  uint64_t notes() const { return notes_; }
  bool HasNoted(Partition partition) const { return !noted_[partition].store_keys.empty(); }

  bool NeedsWalk(Partition partition) const { return !is_complete_[partition]; }
  // The walk notes the records that it cannot forget yet.
  void BeginWalk(Partition partition) { is_complete_.set(partition); }
  void Distrust(Partition partition) { is_complete_.reset(partition); }
  void DistrustAll() { is_complete_.reset(); }

 private:
  struct Noted {
    std::string store_keys;  // each behind its length
    size_t last_size = 0;
  };

  std::vector<Noted> noted_ = std::vector<Noted>(kPartitions);
  PartitionSet is_complete_;
  uint64_t notes_ = 0;
  std::string taken_;
  std::vector<std::string_view> taken_keys_;
};

}  // namespace cartwheel::cluster
