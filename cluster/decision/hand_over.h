// A partition changes its team at one moment, after its data have moved. The same holds for every
// partition when the home moves to another region. So no decision needs majorities of two teams.
//
//   1. A coordinator of the former team takes a new term under the epoch of the change. This
//      *seals* the partition: that team decides on it no more. The coordinator then catches up.
//   2. That coordinator sends the new owners its received dots and its term (HandOver), if need be
//   through a third member. Each new owner that has all these dots reports that the partition has
//   *arrived*.
//   3. When a majority of the new owners has reported that, the members agree that the change is
//      over. A coordinator of the new team then takes a new term.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "cluster/decision/team_context.h"

namespace cartwheel::cluster {

// Step 2 above, at a new owner: waits until this replica has the dots that a HandOver names, and
// starts a comparison to fetch those that are missing.
class HandOverReceiver {
 public:
  // `context` must outlive this object.
  explicit HandOverReceiver(const TeamContext& context) : context_(context) {}

  void On(NodeId from, const HandOver& message, int64_t now_us);
  void RingChanged();
  // Checks which of the awaited partitions have arrived. Returns true if the store may have
  // changed, and so needs a commit.
  bool OnTime(int64_t now_us);
  int64_t NextDeadline() const { return awaited_.empty() ? INT64_MAX : next_us_; }

  // Returns the partitions in which this replica has every write that the former team has decided.
  PartitionSet Arrived() const;

 private:
  struct Awaited {
    NodeId from = kNoNode;  // the latest sender that has the partition's records
    uint64_t epoch = 0;
    OwnerWord word{};
    int64_t since_us = 0;
  };

  const TeamContext& context_;
  std::map<Partition, Awaited> awaited_;
  // For each partition that has arrived: its epoch, and the actor of its vnode, at that moment.
  std::map<Partition, std::pair<uint64_t, ActorId>> arrived_;
  int64_t next_us_ = 0;
};

// Returns the nodes to which the partition is being handed over under this ring, or no nodes if it
// stays with its team. The team that hands it over is ring.TeamIn(partition, kOfOwners).
std::span<const NodeId> HeirsOf(const Ring& ring, Partition partition);

// Returns the member that is to pass the message on to `heir`, or kNoNode. If it can, it chooses
// one that has the records too, since the heir fetches what it lacks from the sender.
NodeId ThirdFor(const TeamContext& context, NodeId heir, const HandOver& message);

}  // namespace cartwheel::cluster
