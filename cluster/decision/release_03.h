// Lets this node follow a coordinator of release 0.3, while a cluster upgrades node by node.
//
// That release has no log. It takes a term for each partition (AskPromise), and the copies and
// reads of its decisions carry that term. It sends the copies of a block as one message, which a
// replica takes whole or not at all.
//
// Such a coordinator and the team's log shut each other out by their terms. A new term of the log
// is larger than all terms that were promised for the team's partitions. And this owner accepts a
// later term of release 0.3 only when its log has no entry left to apply. It then stops following
// the log's term (TeamLog::Yield).
#pragma once

#include <span>

#include "cluster/decision/teams.h"

namespace cartwheel::cluster {

class Release03 {
 public:
  // All objects that are passed by reference must outlive this object.
  Release03(NodeId self, Replica& store, const Ring& ring, Peers& peers,
            TombstoneCollector& collector, Teams& teams)
      : self_(self),
        store_(store),
        ring_(ring),
        peers_(peers),
        collector_(collector),
        teams_(teams) {}

  // Answers a request for a term. The caller has checked that the epoch in the message is this
  // node's epoch of the partition.
  void On(NodeId from, const AskPromise& message);

  // Returns why this replica refuses a read or a copy that carries `term`, or kNone if it accepts.
  // When an owner accepts a term, it also promises that term. kNoTerm is always accepted.
  Refusal Fence(Partition partition, Term term) {
    return term == kNoTerm ? Refusal::kNone : FenceTerm(partition, term);
  }
  // Whether the copy builds on an earlier decision (Replicate::after) that this replica lacks.
  bool LacksEarlier(const Replicate& copy, Partition partition);

  // Returns why this replica refuses all copies of decisions in the block `messages`, or kNone.
  Refusal WhyNotBlock(std::span<const Message> messages);
  // Returns the refusal to send for one copy of a block, where `of_block` is the result of
  // WhyNotBlock. Returns kNone if the copy has to be handled as if it had come alone.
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
