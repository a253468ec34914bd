#include "cluster/coordinator/read_leases.h"

#include <algorithm>

namespace cartwheel::cluster {

bool ReadLeases::Allows(Partition partition, const Levels& levels, int64_t now_us) {
  if (levels.pr > 0 || levels.r > options_.levels.r) return false;
  if (!levels.reads_any_owner() && !store_.is_alone())
    return teams_.are_leases_enabled() && teams_.MayRead(partition, now_us);
  return store_.Owns(partition) && store_.IsComplete(partition) &&
         std::ranges::count(ring_.OwnersOf(partition), self_) > 0;
}

bool ReadLeases::IsKnownToAllow(Partition partition, const Levels& levels, int64_t now_us) const {
  return levels.pr == 0 && levels.r <= options_.levels.r && !levels.reads_any_owner() &&
         !store_.is_alone() && teams_.are_leases_enabled() &&
         teams_.IsKnownToRead(partition, now_us);
}

bool ReadLeases::AllowsAll(ScanPlace from, ScanPlace until, const Levels& levels, int64_t now_us) {
  return std::ranges::all_of(PartitionsBetween(from, until), [&](Partition each) {
    return Allows(each, levels, now_us) && !ring_.IsMoving(each);
  });
}

// With a lower default R, a write beside the log does not wait for this owner (AwaitsAll).
bool ReadLeases::CoversAll(ScanPlace from, ScanPlace until, int64_t now_us) {
  return teams_.are_leases_enabled() && options_.levels.r >= MajorityOf(options_.levels.n) &&
         std::ranges::all_of(PartitionsBetween(from, until), [&](Partition each) {
           return teams_.MayRead(each, now_us) && !ring_.IsMoving(each);
         });
}

bool ReadLeases::HasAll(int64_t now_us) {
  if (store_.is_alone()) return true;
  if (!teams_.are_leases_enabled()) return false;
  bool has_all = true;
  for (Partition each = 0; each < kPartitions; ++each)
    has_all &= !store_.Owns(each) || teams_.MayRead(each, now_us);
  return has_all;
}

bool ReadLeases::AwaitsAll(Partition partition, const Levels& levels) const {
  return teams_.are_leases_enabled() &&
         std::cmp_greater(levels.w + options_.levels.r, ring_.OwnersOf(partition).size());
}

void ReadLeases::On(NodeId from, const LeaseRequest& message, Time /*now*/) {
  peers_.SendAnyway(from, LeaseReply{.round = message.round, .passes_over = true});
}

}  // namespace cartwheel::cluster
