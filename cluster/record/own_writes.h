// Which writes one client connection has made, by the names that replicas know them by: what WAIT
// asks the owners of their partitions for.
//
// Only the first and the last number of each actor are kept, so a range may include writes of other
// connections. A replica may then seem to lack a write, but never seems to have one that it lacks.
// What an actor wrote before the connection's first write does not matter.
//
// A connection that writes nothing costs nothing; one that has written to every partition through
// one node has a range for each of them, 60 KiB together.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/context.h"
#include "cluster/record/dot.h"

namespace cartwheel::cluster {

// All of an actor's writes from one number to another, both included.
struct WriteRange {
  Partition partition = 0;
  ActorId actor{};
  uint64_t first = 0;
  uint64_t last = 0;

  auto operator<=>(const WriteRange&) const = default;
};

class OwnWrites {
 public:
  // Sixteen actors of every partition. Only replicas that lost data, again and again, come to more.
  static constexpr size_t kMostRanges = size_t{16} * kPartitions;

  void Note(Partition partition, Dot dot) {
    Note({.partition = partition, .actor = dot.actor, .first = dot.number, .last = dot.number});
  }
  void Note(const WriteRange& range);

  bool empty() const { return of_actor_.empty(); }
  // False once a write was dropped for kMostRanges: no replica can be said to have all writes.
  bool complete() const { return complete_; }
  // By partition, then by actor, each once.
  std::vector<WriteRange> Ranges() const;

  // From now on it also keeps the latest writes as they were noted, without the writes of others
  // between them. That is for CLIENT TRACKING NOLOOP.
  void KeepLatest() { keeps_latest_ = true; }
  bool IsAmongLatest(const Context::Interval& write) const;

 private:
  static constexpr size_t kMostLatest = 256;

  // An actor writes to one partition only.
  boost::unordered_flat_map<ActorId, WriteRange> of_actor_;
  bool complete_ = true;
  bool keeps_latest_ = false;
  std::vector<WriteRange> latest_;  // the oldest first
};

}  // namespace cartwheel::cluster
