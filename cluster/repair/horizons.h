// The horizons of this node's partitions (record/horizon.h): it stores them, tells them to the
// other owners, and lets a replica rebuild that is behind the horizon of its region's majority.
//
// Another owner gets the horizon before anything that it could misread without it: first of all on
// a new link, before a deletion within the horizon is forgotten, and before it is sent records. A
// replica that gets its data from others takes their horizon too, so the horizon outlasts the
// owners that raised it.
//
//   "horizon" u16 partition    received dots of any, those of a majority, u32 checksum seeded with
//                              the key (in the keyspace kMeta)
#pragma once

#include <map>
#include <set>

#include "cluster/members/peers.h"
#include "cluster/record/floor.h"
#include "cluster/record/horizon.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/owner_talk.h"

namespace cartwheel::cluster {

class Horizons {
 public:
  // All outlive it. It reads the stored horizons. In place of a damaged horizon it takes all dots
  // that the replica has received.
  Horizons(Replica& store, const Ring& ring, Peers& peers, NodeId self);

  bool empty() const { return horizons_.empty(); }
  bool Has(Partition partition) const { return horizons_.contains(partition); }
  bool Covers(Partition partition, Dot dot) const {
    return Has(partition) && horizons_.at(partition).of_any.Has(dot);
  }
  // Whether a replica that has received these dots is behind the partition's horizon.
  bool IsBehind(Partition partition, const ReceivedDots& received) const;

  // This node is going to forget deletions within a floor that leaves owners out.
  void Raise(Partition partition, const Floor& floor, bool is_of_majority);
  // Drops the partition's horizon, which must exist, if it is within the floor of all owners.
  void DropIfWithin(Partition partition, const Floor& floor);
  void Drop(Partition partition);

  void Tell(NodeId peer, Partition partition);
  void TellAll(NodeId peer);
  // Returns the partitions that begin to rebuild. Changes the store.
  PartitionSet On(NodeId from, const TellHorizons& message);

  // Writes the changed horizons into the engine's batch, at each call until Committed.
  void Stage();
  void Committed() { unstored_.clear(); }

 private:
  void Join(Partition partition, const Horizon& more);
  void Send(NodeId peer, const TellHorizons& message);

  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  NodeId self_;
  std::map<Partition, Horizon> horizons_;
  std::set<Partition> unstored_;
};

}  // namespace cartwheel::cluster
