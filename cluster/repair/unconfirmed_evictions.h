// Keeps the evictions that this node has sent, and that their receivers may not have got. An owner
// that misses an eviction keeps the value, even after a client's DEL: the DEL finds no key at the
// other owners, and so writes nothing. So these evictions are sent again as the first thing on the
// next link, before any answer to a read.
//
// A link keeps its messages in order, so the answer to a ping confirms all that was sent before it.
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
  // The most evictions that are kept for one receiver; beyond that the oldest are dropped. The
  // limit matters only when the receiver does not answer pings.
  static constexpr size_t kMostEvictions = 16'384;

  struct Eviction {
    int64_t sent_us = 0;
    Partition partition = 0;
    std::vector<Evictor::Doomed> keys{};
  };

  void Add(NodeId receiver, Eviction eviction);
  // Forgets the evictions sent before `pinged_us`, the time of a ping that the receiver has
  // answered.
  void Confirm(NodeId receiver, int64_t pinged_us);
  // Returns the receiver's evictions, the oldest first, and forgets them.
  std::deque<Eviction> Take(NodeId receiver);
  std::vector<NodeId> Receivers() const;

 private:
  std::map<NodeId, std::deque<Eviction>> evictions_;
};

}  // namespace cartwheel::cluster
