#include "cluster/coordinator/disk_watch.h"

namespace cartwheel::cluster {

void DiskWatch::Look(Time now) {
  constexpr int64_t kEveryUs = 500'000;
  const bool full = !store_.engine().HasRoom();
  if (!full && !is_full()) return;
  next_look_us_ = full ? now.monotonic_us + kEveryUs : INT64_MAX;
  store_.merger().RefuseValues(full);
  peers_.status().SetFull(self_, full);
  // A reply without a request id tells the peers whether this node's disk is full.
  peers_.outbox().SendToAll(ReplicateReply{.refusal = full ? Refusal::kFull : Refusal::kNone});
}

}  // namespace cartwheel::cluster
