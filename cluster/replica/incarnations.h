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
  // The first two outlive it. The others are as in Replica::Options.
  Incarnations(PageStore& pages, const Promises& promises, const RunStart& start,
               bool always_durable);

  // At the start, in this order. `is_new`: the store was empty. `damage` gets lines for the
  // operator.
  void Begin(bool may_have_lost_writes, bool is_new);
  void TakeOwnership(const Ownership& now, bool is_new, std::vector<std::string>& damage);

  // A node that becomes alone is complete. A partition that it did not own, or that moves here once
  // more, rebuilds as a new vnode that has received nothing.
  void SetOwnership(const Ownership& now);
  // Another owner has received these dots. If they name writes that this vnode never made, its data
  // went back in time: then all partitions rebuild under new actors, and it returns true.
  bool RotateIfBehind(Partition partition, const ReceivedDots& received);
  // The same if another node knows a later run of this node than the data here are of.
  bool RotateIfPast(const Run& told);
  // The partition rebuilds under a new actor. Other owners judge the records that it has.
  void Rebuild(Partition partition);

  // Returns what this owner tells another owner of its present incarnation.
  OwnerWord WordOn(Partition partition);
  Runs& runs() { return runs_; }
  const Runs& runs() const { return runs_; }

  // Puts its changes into the engine's batch. Returns what Runs::Stage does.
  bool Stage();
  void Committed();

 private:
  RecordStore& records_;
  PageStore& pages_;
  const Promises& promises_;
  Runs runs_;
  bool ownership_due_ = false;  // it is to be stored
};

}  // namespace cartwheel::cluster
