// Stores the horizons of this node's partitions (record/horizon.h), and sends them to the other
// owners. Starts the rebuild of a replica here that is behind the horizon of its region's majority.
//
// Another owner could misread this node's data if it did not know the horizon. So it is sent the
// horizon as the first thing on a new link, before a deletion within the horizon is forgotten here,
// and before it is sent records. A replica that gets its data from other owners takes over their
// horizon too, so the horizon outlasts the owners that raised it.
//
// A horizon is stored in the keyspace kMeta, with this key and value:
//   "horizon" u16 partition  ->  Horizon::of_any, Horizon::of_majority, u32 checksum seeded with
//                                the key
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
  // Reads the stored horizons. A damaged horizon is replaced by all dots that the replica has
  // received. `store`, `ring` and `peers` must outlive this object.
  Horizons(Replica& store, const Ring& ring, Peers& peers, NodeId self);

  bool empty() const { return horizons_.empty(); }
  bool Has(Partition partition) const { return horizons_.contains(partition); }
  bool Covers(Partition partition, Dot dot) const {
    return Has(partition) && horizons_.at(partition).of_any.Has(dot);
  }
  // Whether a replica that has received these dots is behind the partition's horizon.
  bool IsBehind(Partition partition, const ReceivedDots& received) const;

  // Raises the partition's horizon to `floor`, a floor that leaves some owners out. Call it before
  // deletions within that floor are forgotten. `is_of_majority` also raises Horizon::of_majority.
  void Raise(Partition partition, const Floor& floor, bool is_of_majority);
  // Drops the partition's horizon, which must exist, if all of its dots are within `floor`. `floor`
  // must be the floor of all owners, with none left out.
  void DropIfWithin(Partition partition, const Floor& floor);
  void Drop(Partition partition);

  void Tell(NodeId peer, Partition partition);
  void TellAll(NodeId peer);
  // Takes in another owner's horizons, which changes the store. Returns the partitions whose
  // replica here begins to rebuild because of them.
  PartitionSet On(NodeId from, const TellHorizons& message);

  // Writes the changed horizons into the engine's batch. Each call writes them again until
  // Committed is called, so a failed commit loses none.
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
