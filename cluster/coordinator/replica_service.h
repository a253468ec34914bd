// This node as a replica for other nodes: it stores their copies, also as a stand-in, and answers
// their reads and fetches. It acknowledges a copy only after the turn's commit.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/background_repair.h"
#include "cluster/coordinator/disk_watch.h"
#include "cluster/coordinator/epoch_gate.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/regions.h"
#include "cluster/decision/teams.h"

namespace cartwheel::cluster {

class ReplicaService {
 public:
  struct Parts {
    const DiskWatch& disk;
    EpochGate& epochs;
    BackgroundRepair& repair;
    Teams& teams;
    Regions& regions;
  };
  // The state for the copies that arrived in one Together message, such as those of an atomic
  // block.
  struct Block {
    Refusal refusal;  // why this replica takes none of the copies; kNone if it may take them
    size_t first_answer;
  };

  // Everything that the arguments refer to must outlive this object.
  ReplicaService(const NodeContext& context, const Parts& parts);

  void On(NodeId from, const Replicate& message, Time now);
  void On(NodeId from, const Read& message, Time now);
  void On(NodeId from, const Fetch& message, Time now);
  void On(NodeId from, const AskWord& message, Time now);
  void Committed(bool committed, bool durable);

  // ---- the steps for the messages of one Together, in the order of their calls

  Block BeginBlock(std::span<const Message> messages);
  // Returns true if `message` is a copy and is refused because its block is refused. The refusal
  // has then been sent. If it returns false, the caller handles the message like any other.
  bool Refuses(NodeId from, const Message& message, const Block& block);
  void EndBlock(const Block& block);

 private:
  // The acknowledgement of a copy. It is sent only after the turn's commit.
  struct Answer {
    NodeId to;
    RequestId id;
    ActorId actor;
    bool follows = false;  // its copy came in the same Together as that of the previous answer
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
  std::vector<Answer> answers_;  // the acknowledgements that wait for this turn's commit
  // The reads of other nodes whose answers may show uncommitted changes of this turn. If the commit
  // fails, these reads get a refusal instead.
  std::vector<std::pair<NodeId, RequestId>> shown_;
  Loaded loaded_;        // a temporary buffer, kept so that its memory is reused
  std::string encoded_;  // a temporary buffer, kept so that its memory is reused
};

}  // namespace cartwheel::cluster
