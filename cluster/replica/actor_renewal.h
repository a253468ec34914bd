// Decides when the replica of a partition becomes a new *incarnation*, which means that it takes a
// new actor (docs/internals/versions.md: R5).
//
// A dot must never name two writes. So a replica takes a new actor whenever its data may have gone
// back in time, and also rebuilds if writes may be missing.
#pragma once

#include <string>
#include <vector>

#include "cluster/base/run.h"
#include "cluster/record/floor_tracker.h"
#include "cluster/replica/data_rollback_detector.h"
#include "cluster/replica/ownership.h"
#include "cluster/replica/page_store.h"
#include "cluster/replica/promises.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

class ActorRenewal {
 public:
  // `pages` and `promises` must outlive this object. The other arguments are as in
  // Replica::Options.
  ActorRenewal(PageStore& pages, const Promises& promises, const RunStart& start,
               bool always_durable);

  // Call these two when the node starts, in this order. `is_new` says that the store was empty. If
  // the stored ownership is damaged, a line for the operator is appended to `damage`.
  void Begin(bool may_have_lost_writes, bool is_new);
  void TakeOwnership(const Ownership& now, bool is_new, std::vector<std::string>& damage);

  // Sets which partitions this node owns. If the node is now alone, all its replicas are complete.
  // Otherwise a partition rebuilds if the node did not own it before, or if a new move to this node
  // has begun. Such a partition takes a new actor, and forgets its received dots.
  void SetOwnership(const Ownership& now);
  // Checks the dots that another owner has received. If they name writes that this vnode does not
  // remember making, its data went back in time: then all partitions rebuild under new actors, and
  // the result is true. If `received` marks the vnode's actor as retired, only this partition does.
  bool RotateIfBehind(Partition partition, const ReceivedDots& received);
  // `told` is a run of this node (one start of its process, see run.h) that another node remembers.
  // If it is later than the run that wrote the data here, these data are old: then all partitions
  // rebuild under new actors, and the result is true.
  bool RotateIfPast(const Run& told);
  // Makes the partition rebuild under a new actor. It keeps its records, and comparisons with the
  // other owners decide which of them were removed meanwhile.
  void Rebuild(Partition partition);

  // Returns this node's report on the partition for other owners: its actor, its received dots, and
  // more (OwnerWord).
  OwnerWord WordOn(Partition partition);
  DataRollbackDetector& runs() { return runs_; }
  const DataRollbackDetector& runs() const { return runs_; }

  // Puts changes of the runs and the ownership into the engine's batch. Returns true if the batch
  // then has the mark that this run has begun, so that the commit must be synced
  // (DataRollbackDetector::Stage).
  bool Stage();
  void Committed();

 private:
  RecordStore& records_;
  PageStore& pages_;
  const Promises& promises_;
  DataRollbackDetector runs_;
  bool ownership_due_ = false;  // the ownership is to be stored with the next commit
};

}  // namespace cartwheel::cluster
