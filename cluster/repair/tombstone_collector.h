// Owners report their received dots to each other (OwnerWord), a few partitions at a time and only
// where these have changed. They report all when a link comes up, and a partition sooner after
// TellSoon. From these reports (floor_tracker.h) this class concludes three things:
// - Which tombstones can be forgotten: those that every owner has seen, except for owners that are
//   given up (docs/internals/versions.md: R3; absences.h). tombstones.h lists their records. Where
//   that list is incomplete, this class walks over all records, slowly while it finds no tombstone.
// - Whether this node's data went back in time unnoticed. That is so if other owners have received
//   writes of this node that it does not remember making.
// - Whether a replica that rebuilds is complete. It is if it lacks no reported write, as in a new
//   cluster, or at a node that has got back all writes that it had lost.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/members/peers.h"
#include "cluster/record/floor_tracker.h"
#include "cluster/repair/absences.h"
#include "cluster/repair/horizons.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class TombstoneCollector {
 public:
  struct Options {
    int64_t step_every_us = 250'000;
    // One step reports on this many partitions, so a round over all takes about five seconds.
    Partition tells_partitions = 52;
    size_t tells_soon = 256;  // the most partitions from TellSoon that a step reports in addition
    Partition walks_partitions = 52;
    size_t walks_records = 1'000;
    // The time until the next search for tombstones, as long as the searches find many to forget.
    int64_t walk_again_us = 20'000;
    // One step calls CompleteIfAllIsHere for this many partitions.
    Partition completes_partitions = 256;
  };

  // All arguments but `self` and `options` must outlive this object.
  TombstoneCollector(Replica& store, const Ring& ring, Peers& peers, const Absences& absences,
                     Horizons& horizons, NodeId self, const Options& options);

  struct Step {
    size_t forgotten = 0;  // records that were forgotten
    size_t completed = 0;  // partitions whose rebuild has ended
  };
  // Makes a step, if one is due. The result counts the changes of the store.
  Step OnTime(int64_t now_us);
  int64_t NextDeadline() const { return next_us_ < next_walk_us_ ? next_us_ : next_walk_us_; }
  // The peer may have lost the reports of an earlier link, so it gets all reports again.
  void PeerUp(NodeId peer);
  // Reports on these partitions again, and forgets the reports of an earlier epoch.
  void RingChanged(const PartitionSet& changed);
  // A failed commit has taken back this turn's messages, so all reports count as not sent.
  void Unsend() { told_.clear(); }
  // Takes in another owner's reports. Returns true if they show that the data here went back in
  // time. Replicas here then rebuild under new actors, which changes the store.
  bool Heard(NodeId from, const TellReceived& message);
  // Returns the owner's last report on the partition, or nullptr if there is none.
  const OwnerWord* LastWordOf(Partition partition, NodeId owner) const;
  // Whether the owner is linked, and its reports are still those of an earlier link.
  bool AwaitsWordOf(NodeId owner) const {
    return unheard_.contains(owner) && peers_.IsHealthy(owner);
  }
  // Returns the floor of the owners that this node still waits for (Absences::IsAwaited). If that
  // leaves an owner out, the call raises the partition's horizon, which the turn's commit must
  // store.
  Floor FloorOf(Partition partition);
  // Whether the owner may still hold values that were deleted here, and whose tombstones are gone.
  bool IsBehindHorizon(Partition partition, NodeId owner) const;
  // Ends the rebuild of a replica that has all writes that every other owner has reported. Returns
  // whether it did, which changes the store. It also returns false while the partition moves, after
  // a loss in the partition since this node's start (losses.h), and behind the horizon.
  bool CompleteIfAllIsHere(Partition partition);
  uint64_t completed() const { return completed_; }  // rebuilds that CompleteIfAllIsHere has ended
  // The other owners get the report on this partition soon, as a rule at the next step.
  void TellSoon(Partition partition) { soon_.insert(partition); }

 private:
  using Messages = std::map<NodeId, TellReceived>;
  struct Ahead {
    uint64_t epoch;
    OwnerWord word;
  };

  void TellNext();
  void TendHorizon(Partition partition);
  void Tell(Partition partition, NodeId node, Messages& messages);
  void ForgetAhead(Partition partition, NodeId node);
  void TakeAhead(Partition partition);
  bool WalkNext(Step& step);
  size_t CompleteNext();
  std::vector<NodeId> OtherOwnersOf(Partition partition) const;

  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  const Absences& absences_;
  Horizons& horizons_;
  NodeId self_;
  Options options_;
  uint64_t completed_ = 0;
  int64_t next_us_ = 0;
  int64_t next_walk_us_ = 0;
  uint64_t notes_seen_ = 0;  // Tombstones::notes after the last step
  Partition next_told_ = 0;
  Partition next_walked_ = 0;
  Partition next_completed_ = 0;
  std::string walked_after_;  // the last store key walked in next_walked_
  std::map<NodeId, std::map<Partition, OwnerWord>> told_;  // the last reports sent to each peer
  std::set<NodeId> untold_;                                // peers that are to be sent all reports
  std::set<NodeId> unheard_;  // peers that have sent no report since their link came up
  std::set<Partition> soon_;  // the partitions that TellSoon has named
  std::map<Partition, FloorTracker> bases_;  // the other owners' reports
  std::vector<uint64_t> epochs_;             // by partition: the epoch of its reports in `bases_`
  // Reports under a later epoch than this node knows. They are kept until this node learns of that
  // epoch, because their sender does not repeat them.
  std::map<Partition, std::map<NodeId, Ahead>> ahead_;
};

}  // namespace cartwheel::cluster
