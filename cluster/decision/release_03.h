// Lets this node follow a coordinator of release 0.3, while a cluster upgrades node by node.
//
// That release has no log. It takes a term for each partition (AskPromise), and the copies and
// reads of its decisions carry that term. It sends the copies of a block as one message, which a
// replica takes whole or not at all.
//
// Such a coordinator and the team's log fence each other. The terms of a log are above those of all
// its partitions. And this owner serves a later term of release 0.3 only when its log has nothing
// left to apply; it then yields the log.
#pragma once

#include <span>

#include "cluster/decision/teams.h"

namespace cartwheel::cluster {

class Release03 {
 public:
  // All outlive it.
  Release03(NodeId self, Replica& store, const Ring& ring, Peers& peers,
            TombstoneCollector& collector, Teams& teams)
      : self_(self),
        store_(store),
        ring_(ring),
        peers_(peers),
        collector_(collector),
        teams_(teams) {}

  // The caller has checked that the message has this node's epoch of the partition.
  void On(NodeId from, const AskPromise& message);

  // Returns why this replica does not serve a read or a copy with the term. If it does serve, it
  // promises the term.
  Refusal Fence(Partition partition, Term term) {
    return term == kNoTerm ? Refusal::kNone : FenceTerm(partition, term);
  }
  // Whether the copy builds on a decision that has not come here.
  bool LacksEarlier(const Replicate& copy, Partition partition);

  // These three take the copies of an atomic block, which came as one message. AreAhead returns
  // whether one of them is a decision under an epoch that this node does not know yet.
  bool AreAhead(std::span<const Message> messages) const;
  // Returns why this replica takes none of their decisions, ...
  Refusal WhyNotBlock(std::span<const Message> messages);
  // ... and then the answer to one of them, or kNone if that is to be judged alone.
  Refusal RefusalInBlock(const Replicate& copy, Refusal of_block);

 private:
  Refusal FenceTerm(Partition partition, Term term);
  Refusal WhyNotServe(Partition partition, Term term);
  Term Promised(Partition partition);

  NodeId self_;
  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  TombstoneCollector& collector_;
  Teams& teams_;
};

}  // namespace cartwheel::cluster
