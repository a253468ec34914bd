// Decides when the replica of a partition goes on as a new incarnation (docs/versions.md: R5).
//
// A dot must never name two writes. So a replica takes a new actor whenever its data may have gone
// back in time, and also rebuilds if writes may be missing.
#pragma once

#include <string>
#include <vector>

#include "cluster/base/run.h"
#include "cluster/record/bases.h"
#include "cluster/replica/ownership.h"
#include "cluster/replica/page_store.h"
#include "cluster/replica/promises.h"
#include "cluster/replica/record_store.h"
#include "cluster/replica/runs.h"

namespace cartwheel::cluster {

class Incarnations {
 public:
  // `pages` and `promises` must outlive this object. The other arguments are as in
  // Replica::Options.
  Incarnations(PageStore& pages, const Promises& promises, const RunStart& start,
               bool always_durable);

  // Call these two at the start, in this order. `is_new` says that the store was empty. `damage`
  // gets lines for the operator.
  void Begin(bool may_have_lost_writes, bool is_new);
  void TakeOwnership(const Ownership& now, bool is_new, std::vector<std::string>& damage);

  // A node that becomes alone is complete. A partition that it did not own, or that moves here once
  // more, rebuilds as a new vnode that has received nothing.
  void SetOwnership(const Ownership& now);
  // Another owner has received these dots. If they name writes that this vnode never made, its data
  // went back in time: then all partitions rebuild under new actors, and the result is true. If
  // `received` has the vnode's actor as retired, only this partition rebuilds.
  bool RotateIfBehind(Partition partition, const ReceivedDots& received);
  // `told` is a run of this node (run.h) that another node knows. If it is later than the run of
  // the data here, all partitions rebuild under new actors, and the result is true.
  bool RotateIfPast(const Run& told);
  // The partition rebuilds under a new actor. Other owners judge the records that it has.
  void Rebuild(Partition partition);

  // Returns what this owner tells another owner of its present incarnation.
  OwnerWord WordOn(Partition partition);
  Runs& runs() { return runs_; }
  const Runs& runs() const { return runs_; }

  // Puts changes of the runs and the ownership into the engine's batch. Returns as Runs::Stage.
  bool Stage();
  void Committed();

 private:
  RecordStore& records_;
  PageStore& pages_;
  const Promises& promises_;
  Runs runs_;
  bool ownership_due_ = false;  // the ownership is to be stored with the next commit
};

}  // namespace cartwheel::cluster
