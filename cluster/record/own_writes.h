// The dots of the writes that one client connection has made. WAIT asks the owners of their
// partitions whether they have received these writes.
//
// Only the first and the last number of each actor are kept, so a range may include writes of other
// connections. A replica may then seem to lack a write, but never seems to have one that it lacks.
// What an actor wrote before the connection's first write does not matter.
//
// This takes no memory for a connection that writes nothing. A connection that has written to every
// partition through one node has a range for each partition, 60 KiB together.
#pragma once

#include <algorithm>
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
  // The limit allows sixteen actors for every partition. A connection meets more actors only if
  // replicas lose their data again and again.
  static constexpr size_t kMostRanges = size_t{16} * kPartitions;

  void Note(Partition partition, Dot dot) {
    Note({.partition = partition, .actor = dot.actor, .first = dot.number, .last = dot.number});
  }
  void Note(const WriteRange& range);

  bool empty() const { return of_actor_.empty(); }
  // Returns false once a write could not be noted because kMostRanges was reached. From then on, no
  // replica can be shown to have all writes of the connection.
  bool complete() const { return complete_; }
  // Returns one range for each actor, sorted by partition and then by actor.
  std::vector<WriteRange> Ranges() const;
  // Whether `holds` is true of the range of each actor, and no write has gone unnoted.
  bool AreAll(const auto& holds) const {
    return complete_ &&
           std::ranges::all_of(of_actor_, [&](const auto& each) { return holds(each.second); });
  }

  // From now on, also keeps the latest writes one by one, exactly as Note gets them. Unlike Ranges,
  // they include no writes of other connections. CLIENT TRACKING NOLOOP needs that.
  void KeepLatest() { keeps_latest_ = true; }
  bool IsAmongLatest(const Context::Interval& write) const;

 private:
  static constexpr size_t kMostLatest = 256;

  // The actor alone is enough as the map's key, because an actor writes to one partition only.
  boost::unordered_flat_map<ActorId, WriteRange> of_actor_;
  bool complete_ = true;
  bool keeps_latest_ = false;
  std::vector<WriteRange> latest_;  // the oldest first
};

}  // namespace cartwheel::cluster
