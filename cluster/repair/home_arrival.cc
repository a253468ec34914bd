#include "cluster/repair/home_arrival.h"

#include <algorithm>

#include "storage/mutation.h"

namespace cartwheel::cluster {

std::vector<Partition> HomeArrival::Arrived() {
  std::vector<Partition> arrived;
  const Ring::Region* const former = ring_.former_home();
  if (former == nullptr || &ring_.own_region() != &ring_.home_region()) return arrived;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (!store_.Owns(partition) || !store_.IsComplete(partition)) {
      arrived_.reset(partition);
    } else if (arrived_[partition] || HasAllOf(*former, partition) ||
               IsPlanted(Mutation::kMovesHomeAtOnce)) {
      arrived_.set(partition);
      arrived.push_back(partition);
    }
  }
  return arrived;
}

bool HomeArrival::HasAllOf(const Ring::Region& region, Partition partition) const {
  return std::ranges::all_of(region.holders[partition], [&](NodeId owner) {
    if (ring_.IsGone(owner)) return true;
    const OwnerWord* const word = collector_.LastWordOf(partition, owner);
    return word != nullptr && store_.VnodeOf(partition).received.Includes(word->received);
  });
}

}  // namespace cartwheel::cluster
