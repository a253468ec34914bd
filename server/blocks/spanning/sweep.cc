#include "server/blocks/spanning/sweep.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/record/block_record.h"
#include "storage/check.h"

namespace cartwheel::server {

// Expired keys go too, since an owner with a slower clock would still show them.
bool SweptKeys::Add(std::string_view flush_key, Sweep& sweep) {
  const cluster::DatabaseSet databases = cluster::FlushedBy(flush_key);
  storage::Check(databases.any(), "only a flush key is swept");
  const cluster::ScanPlace places = cluster::kEndPlace / cluster::kPartitions;
  const cluster::ScanPlace first = cluster::PartitionOfKey(flush_key) * places;
  for (; sweep.database < cluster::kMaxDatabases; ++sweep.database, sweep.from = 0) {
    if (!databases[sweep.database]) continue;
    for (sweep.from = std::max(sweep.from, first); sweep.from < first + places;) {
      if (looked_at_ >= kMostKeys || bytes_ >= kMostBytes) return false;
      const size_t wanted = kMostKeys - looked_at_;
      cluster::KeyPage page =
          replica_.List(sweep.database, sweep.from, first + places, wanted, /*now_ms=*/0);
      sweep.from = page.next;
      // A page that ends early has passed many records that show nothing, or is full.
      looked_at_ += page.next < first + places ? wanted : page.keys.size();
      for (std::string& name : page.keys) {
        bytes_ += name.size();
        StoredKey key(sweep.database, std::move(name));
        if (!std::ranges::binary_search(sweep.spared, key)) keys_.push_back(std::move(key));
      }
    }
  }
  return true;
}

}  // namespace cartwheel::server
