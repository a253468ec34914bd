// This node as a replica for other nodes: it stores their copies, also as a stand-in, and answers
// their reads and fetches. It acknowledges a copy only after the turn's commit.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/disk_watch.h"
#include "cluster/coordinator/epoch_gate.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/regions.h"
#include "cluster/coordinator/repair.h"
#include "cluster/decision/release_03.h"

namespace cartwheel::cluster {

class ReplicaService {
 public:
  struct Parts {
    const DiskWatch& disk;
    EpochGate& epochs;
    Repair& repair;
    Teams& teams;
    Release03& release_03;
    Regions& regions;
  };
  // The copies among messages that came as a whole.
  struct Block {
    Refusal refusal;  // why this replica takes none of them
    size_t first_answer;
  };

  // All references outlive it.
  ReplicaService(const NodeContext& context, const Parts& parts);

  void On(NodeId from, const Replicate& message, Time now);
  void On(NodeId from, const Read& message, Time now);
  void On(NodeId from, const Fetch& message, Time now);
  void On(NodeId from, const AskWord& message, Time now);
  void Committed(bool committed, bool durable);

  // ---- messages that came as a whole, in this order

  Block BeginBlock(std::span<const Message> messages);
  // Returns true if the message is a copy that has been refused with its block. Otherwise the
  // caller handles it like any message.
  bool Refuses(NodeId from, const Message& message, const Block& block);
  void EndBlock(const Block& block);

 private:
  // An acknowledgement that waits for the commit.
  struct Answer {
    NodeId to;
    RequestId id;
    ActorId actor;
    bool follows = false;  // its copy came as a whole with that of the answer before it
  };

  Refusal ApplyCopy(NodeId from, const Replicate& message, Partition partition, Time now);

  void AnswerCopy(NodeId from, RequestId id, Partition partition, Refusal refusal);
  void SendAnswers(bool committed, bool durable);
  Refusal WhyNotBlock(std::span<const Message> messages);

  NodeId self_;
  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  const SelfStatus& status_;
  TurnState& turn_;
  NodeStatistics& statistics_;
  Parts parts_;
  std::vector<Answer> answers_;  // of the turn
  // Reads that were answered with what the turn has staged.
  std::vector<std::pair<NodeId, RequestId>> shown_;
  Loaded loaded_;        // scratch, reused
  std::string encoded_;  // scratch, reused
};

}  // namespace cartwheel::cluster
