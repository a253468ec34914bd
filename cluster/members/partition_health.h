// Says for each partition whether this node's clients can read it, write it and have it decided.
#pragma once

#include <functional>

#include "cluster/base/levels.h"
#include "cluster/base/service_health.h"
#include "cluster/members/replica_completeness.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

// What this node knows of the other members now.
struct Sight {
  const Ring& ring;
  const ReplicaCompleteness& copies;
  std::function<bool(NodeId)> answers;
  // Whether commands reach a majority of the partition's owners in this region that has room.
  std::function<bool(Partition)> reaches_majority;
};

// `levels` are those of a client that has chosen none.
ServiceHealth HealthOf(const Sight& sight, const Levels& levels);

}  // namespace cartwheel::cluster
