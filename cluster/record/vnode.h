// The state of this node's replica of one partition, apart from its records: the actor under which
// it writes, which writes it has received, and the table by which its records name actors.
//
// A change of this state is stored (vnode_codec.h, vnodes.h) in the same batch as the records that
// it concerns.
#pragma once

#include <cstdint>

#include "cluster/record/actor_table.h"
#include "cluster/record/dot.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

struct Vnode {
  // The actor under which this vnode writes now. It is 0 before the vnode's first write.
  ActorId actor{};
  // The number of the actor's last write.
  uint64_t counter = 0;
  // Whether writes that this replica had acknowledged may be missing here. If so, a read must not
  // rely on this replica alone until the replica has compared its data with other owners.
  bool rebuilding = false;
  // The writes that this replica has received from all actors, including its own writes.
  ReceivedDots received;
  ActorTable actors;
};

}  // namespace cartwheel::cluster
