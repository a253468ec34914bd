#include "cluster/replica/tombstones.h"

#include <algorithm>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/record/pages.h"

namespace cartwheel::cluster {

bool Tombstones::HasAny(const Container& container) {
  return container.IsDeleted() || (container.paging && HasDrafts(container)) ||
         HasResetEntry(container.element_counters);
}

void Tombstones::Note(Partition partition, std::string_view store_key) {
  ++notes_;
  if (NeedsWalk(partition)) return;
  Noted& noted = noted_[partition];
  // Skip a key that is the last one in the list already, such as a queue that is emptied
  // repeatedly.
  if (noted.last_size == store_key.size() && noted.store_keys.ends_with(store_key)) return;
  if (noted.store_keys.size() + store_key.size() > kMostBytesOfPartition)
    return Distrust(partition);
  ByteWriter(noted.store_keys).Bytes(store_key);
  noted.last_size = store_key.size();
}

std::span<const std::string_view> Tombstones::Take(Partition partition) {
  taken_ = std::exchange(noted_[partition], {}).store_keys;
  taken_keys_.clear();
  for (ByteReader in(taken_); !in.empty();) taken_keys_.push_back(in.Bytes());
  std::ranges::sort(taken_keys_);
  taken_keys_.erase(std::ranges::unique(taken_keys_).begin(), taken_keys_.end());
  return taken_keys_;
}

}  // namespace cartwheel::cluster
