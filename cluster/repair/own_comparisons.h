// Sees the comparisons that this node has begun through to their result.
//
// When the two replicas are equal, all that the other owner had received counts as received here,
// but only after the commit of the last records that were joined.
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
  // All outlive it.
  OwnComparisons(ComparisonContext& context, RepairSchedule& schedule, TreeBuilder& trees)
      : context_(context), schedule_(schedule), trees_(trees) {}

  // This node compares a partition with one owner at a time: IsFree must hold, and the tree exist.
  void Begin(const ComparedPair& pair, int64_t now_us);
  bool IsFree(Partition partition) const;
  // Whether one more comparison may begin while `other_questions` also wait for answers.
  bool HasRoom(size_t other_questions) const;
  size_t size() const { return under_way_.size(); }
  // The roots of a pair were found the same without a comparison.
  void NoteSameRoots(const ComparedPair& pair) { ended_.push_back({.pair = pair}); }

  // Replicas that rebuild are compared with these sources, and no longer with any others.
  void SetSources(std::span<const PartitionFetcher::ToCompare> sources, int64_t now_us);
  void BeginWithSources(size_t other_questions, int64_t now_us);
  // Returns the sources that this node has become equal to, as of the last commit.
  std::vector<ComparedPair> TakeCompared() { return std::exchange(compared_, {}); }

  // They may change the store.
  void On(NodeId from, const TreeReply& message, Time now);
  void On(NodeId from, const KeysReply& message, Time now);
  void On(NodeId from, const Swapped& message, Time now);
  // Counts the dots of committed comparisons as received. Returns whether it has changed the store.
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
    std::optional<OwnerWord> word{};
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
  std::vector<Ended> ended_;            // the two have become equal in this turn
  std::vector<Ended> kept_;             // the same, once committed
  std::vector<ComparedPair> compared_;  // those of them that end a rebuild's pass over a source
};

}  // namespace cartwheel::cluster
