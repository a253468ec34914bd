// A partition changes its team in one step, after its data have moved. So does every partition when
// the home moves. No decision needs two majorities.
//
//   1. The former team takes a term under the epoch of that step, which seals the partition: no
//      coordinator of that team decides on it any more. Its coordinator catches up.
//   2. It tells the new owners its received dots and its term (HandOver). Each owner that has these
//      dots says that the partition has arrived.
//   3. With a majority of them the members end the step. The new team then takes a new term.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "cluster/decision/team_context.h"

namespace cartwheel::cluster {

// The second step, at a new owner.
class Arrivals {
 public:
  // `context` outlives it.
  explicit Arrivals(const TeamContext& context) : context_(context) {}

  void On(NodeId from, const HandOver& message, int64_t now_us);
  void RingChanged();
  // Returns whether the store has changed.
  bool OnTime(int64_t now_us);
  int64_t NextDeadline() const { return awaited_.empty() ? INT64_MAX : next_us_; }

  // The partitions of which this replica has all that their former team has decided.
  PartitionSet Arrived() const;

 private:
  struct Awaited {
    NodeId from;
    uint64_t epoch;
    OwnerWord word;
    int64_t since_us;
  };

  const TeamContext& context_;
  std::map<Partition, Awaited> awaited_;
  std::map<Partition, std::pair<uint64_t, ActorId>> arrived_;  // under which epoch, at which vnode
  int64_t next_us_ = 0;
};

// Returns the nodes to which the team of a partition hands it over under this ring, or none if the
// partition stays. The team is TeamIn(partition, kOfOwners).
std::span<const NodeId> HeirsOf(const Ring& ring, Partition partition);

}  // namespace cartwheel::cluster
