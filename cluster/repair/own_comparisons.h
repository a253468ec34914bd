// Runs the comparisons that this node has begun, and acts on their results.
//
// When a comparison leaves the two replicas equal, the dots that the other owner had reported count
// as received here. That happens only after the last merged records are committed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "cluster/repair/comparison.h"
#include "cluster/repair/partition_fetcher.h"
#include "cluster/repair/repair_schedule.h"
#include "cluster/repair/tree_builder.h"

namespace cartwheel::cluster {

class OwnComparisons {
 public:
  // All arguments must outlive this object.
  OwnComparisons(ComparisonContext& context, RepairSchedule& schedule, TreeBuilder& trees)
      : context_(context), schedule_(schedule), trees_(trees) {}

  // Begins a comparison of the pair. The partition's tree must be built, and IsFree must be true
  // for the partition: this node begins only one comparison of a partition at a time.
  void Begin(const ComparedPair& pair, int64_t now_us);
  bool IsFree(Partition partition) const;
  // Whether the limits allow one more comparison. `other_questions` is the number of questions
  // about root hashes (merkle_root_queries.h) that wait for an answer, since these count too.
  bool HasRoom(size_t other_questions) const;
  size_t size() const { return under_way_.size(); }
  // Notes that the pair's root hashes were found equal, so that no comparison was needed.
  void NoteSameRoots(const ComparedPair& pair) { ended_.push_back({.pair = pair}); }

  // Sets the owners (sources) with which this node's rebuilding replicas have to compare. The list
  // replaces that of the previous call.
  void SetSources(std::span<const PartitionFetcher::ToCompare> sources, int64_t now_us);
  void BeginWithSources(size_t other_questions, int64_t now_us);
  // Returns and forgets the pairs in which a rebuilding replica here has become equal to its
  // source. A pair is returned only after the merged records are committed.
  std::vector<ComparedPair> TakeCompared() { return std::exchange(compared_, {}); }

  // These three handle the other owner's answers, and may change the store.
  void On(NodeId from, const TreeReply& message, Time now);
  void On(NodeId from, const KeysReply& message, Time now);
  void On(NodeId from, const Swapped& message, Time now);
  // Counts the other owner's reported dots as received, for each comparison that has ended with
  // equal replicas and is committed. Returns whether it has changed the store.
  bool JoinReceived();
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;

  // These end the comparisons that cannot go on.
  void RingChanged(int64_t now_us);
  void PeerDown(NodeId peer, int64_t now_us);
  void Committed(bool committed, int64_t now_us);

 private:
  struct Source {
    bool rebuilds = false;
    int64_t due_us = 0;
  };
  struct Ended {
    ComparedPair pair;
    bool of_refill = false;
    DotsToAdopt reported{};
  };

  void Start(Comparison::Terms terms, int64_t now_us);
  Comparison* Find(NodeId from, RequestId id);
  void FailIf(auto cannot_go_on, int64_t now_us);
  void Finish(RequestId id, std::optional<Comparison::End> end, int64_t now_us);

  ComparisonContext& context_;
  RepairSchedule& schedule_;
  TreeBuilder& trees_;
  std::vector<Comparison> under_way_;
  std::map<ComparedPair, Source> sources_;
  std::vector<Ended> ended_;            // pairs that have become equal in this turn
  std::vector<Ended> kept_;             // such pairs after the commit, until JoinReceived runs
  std::vector<ComparedPair> compared_;  // such pairs of a rebuild, until TakeCompared returns them
};

}  // namespace cartwheel::cluster
