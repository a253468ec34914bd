// The runs of this node and of the others, as far as it knows them. The store says which run used
// it last (run_mark.h). The others remember the latest run in which they were linked with this
// node, and tell it: so it learns that its data went back in time, whatever took them there.
//
//   "runs" in the keyspace kMeta: u8 format, varint number of nodes, of each: u64 node, u64 number,
//   u64 nonce; u32 checksum
#pragma once

#include <map>

#include "cluster/base/node_id.h"
#include "cluster/base/run.h"
#include "cluster/replica/run_mark.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

class Runs {
 public:
  // `always_durable`: every commit is on the disk before it returns.
  Runs(storage::Engine& engine, const RunStart& start, bool always_durable);

  // Whether the data, as this run found them, may be old or may lack commits.
  Past past() const { return past_; }
  const Run& own() const { return own_; }
  // `told` is a run of this node that a peer remembers. Returns whether it is later than the run
  // that left these data, so that the data went back in time.
  bool IsLater(const Run& told) const;
  // Renumbers this node's run, so that it comes right after `told`.
  void Follow(const Run& told);

  // Returns the other node's latest run in which it was linked with this node, or an empty Run.
  Run Of(NodeId node) const;
  void Learn(NodeId node, const Run& run);

  void SetAlwaysDurable(bool always_durable);

  // Puts what has changed into the engine's batch. Returns true if that includes the mark that this
  // run has begun. Then the commit has to be on the disk before anybody sees it; then call Marked.
  bool Stage();
  void Committed() { is_due_ = false; }
  void Marked() { is_marked_ = true; }
  // Puts the mark that this run has ended in order into the batch. Returns false, and does nothing,
  // if the store lives no longer than its process.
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
  Run before_;              // the run that left the data as this run found them
  bool is_marked_ = false;  // the mark that this run has begun is on the disk
  std::map<NodeId, Run> others_;
  bool is_due_ = false;
};

}  // namespace cartwheel::cluster
