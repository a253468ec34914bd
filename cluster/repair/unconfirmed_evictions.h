// The evictions that this node has sent, and that their receivers may not have got. An owner whose
// link has lost one would show the value after a client has deleted the key, since that DEL finds
// nothing to delete. So the next link begins with these evictions, before any answer to a read.
//
// A link keeps its order, so the answer to a ping confirms all that was sent before the ping.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/slot.h"
#include "cluster/replica/evictor.h"

namespace cartwheel::cluster {

class UnconfirmedEvictions {
 public:
  // For each receiver; past it the oldest are dropped. It matters when pings get no answers.
  static constexpr size_t kMostEvictions = 16'384;

  struct Eviction {
    int64_t sent_us = 0;
    Partition partition = 0;
    std::vector<Evictor::Doomed> keys{};
  };

  void Add(NodeId receiver, Eviction eviction);
  // The receiver has answered a ping that was sent at `pinged_us`.
  void Confirm(NodeId receiver, int64_t pinged_us);
  // Returns the receiver's evictions, the oldest first, and forgets them.
  std::deque<Eviction> Take(NodeId receiver);
  std::vector<NodeId> Receivers() const;

 private:
  std::map<NodeId, std::deque<Eviction>> evictions_;
};

}  // namespace cartwheel::cluster
