// Asks another owner about the roots of many partitions at once. Most roots are the same, and then
// no comparison is needed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "cluster/repair/own_comparisons.h"
#include "cluster/repair/repair_schedule.h"

namespace cartwheel::cluster {

class RootQuestions {
 public:
  // All outlive it.
  RootQuestions(ComparisonContext& context, RepairSchedule& schedule, OwnComparisons& comparisons)
      : context_(context), schedule_(schedule), comparisons_(comparisons) {}

  void Ask(NodeId peer, std::vector<RootsReply::OfPartition> roots, int64_t now_us);
  bool IsAsked(const ComparedPair& pair) const { return asked_.contains(pair); }
  size_t size() const { return questions_.size(); }

  void On(NodeId from, const OtherRoots& message, Time now);
  // The partitions of a question without an answer are compared one by one.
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
  std::set<ComparedPair> asked_;  // the pairs in them
};

}  // namespace cartwheel::cluster
