// Carries out the steps of spanning blocks (execute/block_step.h) at a coordinator, and keeps their
// branches. The Coordinator has got the term for a step, and has brought its keys up to date.
//
// Invariant: a branch prepares or commits only under the term in which it began, and only if none
// of its keys has changed or was taken from it since it got that key.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "server/blocks/spanning/branch.h"
#include "server/calls/coordinator.h"

namespace cartwheel::server {

class Branches {
 public:
  // A branch ends after so many beats without a word from its gateway.
  static constexpr uint32_t kMostIdleBeats = 7;

  // All references must outlive this object.
  Branches(cluster::Node& node, cluster::Replica& replica, Executor& executor,
           Coordinator& coordinator)
      : node_(node), replica_(replica), executor_(executor), coordinator_(coordinator) {}

  void Run(const Coordinator::Block& step, cluster::Time now);
  // Ends the branches whose keys have changed or were taken. Returns whether there were any. Call
  // in each turn unless empty().
  bool DropBroken();
  void PeerDown(cluster::NodeId peer);
  void Beat(cluster::Time now);
  bool empty() const { return open_.empty(); }

 private:
  using Step = Coordinator::Block;
  struct Open {
    std::unique_ptr<Branch> branch;
    cluster::NodeId gateway;
    cluster::Term term;
    bool is_prepared = false;
    uint32_t idle_beats = 0;
    int64_t idle_since_us = INT64_MAX;  // the first beat after its last step
  };

  Open* Find(const Step& step);
  bool MayEnd(const Step& step, Open& open);
  bool MayFlush(const Step& step, const Branch& branch);
  bool HasAllKeys(const Step& step, cluster::Partition partition);
  void Drop(BranchId id);
  Reply RunActions(const Step& step, Branch& branch);
  void Answer(const Step& step, Reply reply, cluster::Time now);
  void Prepare(const Step& step, Open& open, cluster::Time now);
  void Commit(const Step& step, Branch& branch, cluster::Time now);
  void Apply(const Step& step, const Open* open, cluster::Time now);
  void SweepSome(const Step& step, cluster::Time now);
  void Erase(const Step& step, cluster::Time now);
  void Ask(const Step& step, cluster::Time now);

  cluster::Node& node_;
  cluster::Replica& replica_;
  Executor& executor_;
  Coordinator& coordinator_;
  std::map<BranchId, Open> open_;
  cluster::ChangeFeed::Position position_ = 0;
  int64_t last_beat_us_ = 0;
};

}  // namespace cartwheel::server
