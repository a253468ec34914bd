// Asks another owner in one message whether its Merkle trees of many partitions have the same root
// hashes as the trees here. Most do, and those partitions need no comparison.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "cluster/repair/own_comparisons.h"
#include "cluster/repair/repair_schedule.h"

namespace cartwheel::cluster {

class MerkleRootQueries {
 public:
  // All arguments must outlive this object.
  MerkleRootQueries(ComparisonContext& context, RepairSchedule& schedule,
                    OwnComparisons& comparisons)
      : context_(context), schedule_(schedule), comparisons_(comparisons) {}

  void Ask(NodeId peer, std::vector<RootsReply::OfPartition> roots, int64_t now_us);
  bool IsAsked(const ComparedPair& pair) const { return asked_.contains(pair); }
  size_t size() const { return questions_.size(); }

  void On(NodeId from, const OtherRoots& message, Time now);
  // Drops the questions that have timed out. Each of their partitions gets a comparison of its own.
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  void PeerDown(NodeId peer);
  void DropAll();

 private:
  struct Question {
    NodeId peer = kNoNode;
    std::vector<RootsReply::OfPartition> roots{};
    int64_t deadline_us = 0;
  };

  ComparisonContext& context_;
  RepairSchedule& schedule_;
  OwnComparisons& comparisons_;
  std::map<RequestId, Question> questions_;
  std::set<ComparedPair> asked_;  // the pairs that the questions in `questions_` ask about
};

}  // namespace cartwheel::cluster
