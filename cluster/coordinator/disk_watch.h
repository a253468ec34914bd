// Notices when this node's disk becomes full or has room again, and tells the peers. The peers then
// treat a full node much like an absent one: they send it copies of values only as a last resort,
// and choose other nodes to coordinate the writes.
#pragma once

#include <cstdint>

#include "cluster/base/time.h"
#include "cluster/members/peers.h"
#include "cluster/replica/replica.h"

namespace cartwheel::cluster {

class DiskWatch {
 public:
  // `store` and `peers` must outlive this object.
  DiskWatch(NodeId self, Replica& store, Peers& peers)
      : self_(self), store_(store), peers_(peers) {}

  // While the disk is full, the node serves only reads and deletions.
  bool is_full() const { return next_look_us_ != INT64_MAX; }

  void OnFailedCommit(Time now) {
    if (!is_full()) Look(now);
  }
  void OnTime(Time now) {
    if (now.monotonic_us >= next_look_us_) Look(now);
  }
  int64_t NextDeadline() const { return next_look_us_; }

 private:
  void Look(Time now);

  NodeId self_;
  Replica& store_;
  Peers& peers_;
  int64_t next_look_us_ = INT64_MAX;
};

}  // namespace cartwheel::cluster
