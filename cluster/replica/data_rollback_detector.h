// Keeps track of this node's run (one process, from start to end) and of its peers' latest runs.
// The store says which run used it last (run_mark.h). Each peer remembers the latest run of this
// node that it was linked with, and reports that run to this node. If the reported run is later
// than the stored one, this node learns that its data have gone back to an older state.
//
//   "runs" in the keyspace kMeta: u8 format, varint number of nodes, for each: u64 node,
//   u64 number, u64 nonce; then u32 checksum
#pragma once

#include <map>

#include "cluster/base/node_id.h"
#include "cluster/base/run.h"
#include "cluster/replica/run_mark.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

class DataRollbackDetector {
 public:
  // `always_durable` says that every commit is on the disk before it returns.
  DataRollbackDetector(storage::Engine& engine, const RunStart& start, bool always_durable);

  // Whether the data, as this run found them, may be old or may lack commits.
  Past past() const { return past_; }
  const Run& own() const { return own_; }
  // `told` is a run of this node that a peer remembers. Returns true if these data know nothing of
  // that run, which means that the data have gone back to an older state.
  bool IsLater(const Run& told) const;
  // Renumbers this node's run, so that it comes right after `told`.
  void Follow(const Run& told);

  // Returns the other node's latest run in which it was linked with this node, or an empty Run.
  Run Of(NodeId node) const;
  void Learn(NodeId node, const Run& run);

  void SetAlwaysDurable(bool always_durable);

  // Puts the peers' runs, if they have changed, and this run's mark, if it is due, into the
  // engine's batch. Returns true if the mark is in the batch. Then the caller must sync the commit
  // before anybody sees it, and call Marked after the sync.
  bool Stage();
  void Committed() { is_due_ = false; }
  void Marked() { is_marked_ = true; }
  // Puts the mark that this run has ended cleanly into the batch. Returns false, and does nothing,
  // if the store ends with its process.
  bool StageEnd();

 private:
  bool IsMarkDue() const { return !is_marked_ && !start_.boot_id.empty(); }
  void StageMark(bool ended);
  void StageOthers();

  storage::Engine* engine_;
  RunStart start_;
  bool always_durable_;
  Past past_;
  Run own_;
  Run before_;              // the last run that used these data before this run
  bool is_marked_ = false;  // whether the mark that this run has begun is on the disk
  std::map<NodeId, Run> others_;
  bool is_due_ = false;
};

}  // namespace cartwheel::cluster
