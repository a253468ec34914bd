#include "cluster/replica/tombstones.h"

#include <algorithm>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/record/pages.h"

namespace cartwheel::cluster {

bool Tombstones::HasAny(const Container& container) {
  const auto has_reset = [](const ElementCounter& each) {
    return !std::ranges::all_of(each.counter.entries(), &Counter::Entry::IsLive);
  };
  return container.IsDeleted() || (container.paging && HasDrafts(container)) ||
         std::ranges::any_of(container.element_counters, has_reset);
}

void Tombstones::Note(Partition partition, std::string_view store_key) {
  if (NeedsWalk(partition)) return;
  Noted& noted = noted_[partition];
  // A queue that runs empty again and again is noted once.
  if (noted.last_size == store_key.size() && noted.store_keys.ends_with(store_key)) return;
  if (noted.store_keys.size() + store_key.size() > kMostBytesOfPartition)
    return Distrust(partition);
  ByteWriter(noted.store_keys).Bytes(store_key);
  noted.last_size = store_key.size();
}

std::vector<std::string> Tombstones::Take(Partition partition) {
  const std::string noted = std::exchange(noted_[partition], {}).store_keys;
  std::vector<std::string> store_keys;
  for (ByteReader in(noted); !in.empty();) store_keys.emplace_back(in.Bytes());
  std::ranges::sort(store_keys);
  store_keys.erase(std::ranges::unique(store_keys).begin(), store_keys.end());
  return store_keys;
}

}  // namespace cartwheel::cluster
