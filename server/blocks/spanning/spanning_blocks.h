// The layer of spanning blocks (docs/internals/spanning-blocks.md) as one part of the server. It
// hands the inputs of the turn to the blocks of this node's clients, to the Branches and to the
// Recovery.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "server/blocks/spanning/branches.h"
#include "server/blocks/spanning/recovery.h"
#include "server/blocks/spanning/spanning_block.h"
#include "server/invoke/turn_part.h"

namespace cartwheel::server {

class SpanningBlocks final : public TurnPart {
 public:
  // Everything that the arguments refer to must outlive this object.
  SpanningBlocks(const BlockSession::Parts& parts, cluster::Replica& replica, Executor& executor,
                 BlockRunner& blocks, ClusterCalls& calls, uint64_t seed);

  // Lets all blocks go on as far as they can. Returns false if there was nothing to do.
  bool Work(Now now);
  int64_t NextDeadline() const override;
  void PeerDown(cluster::NodeId peer, Now /*now*/) override { branches_.PeerDown(peer); }
  Branches& branches() { return branches_; }
  StepCalls& calls() { return calls_; }
  BlockSamples& samples() { return samples_; }
  void Forget(const cluster::SessionContext& session);
  // As SpanningBlock::Kill, for all blocks.
  bool Kill(bool function);

 private:
  struct Running {
    std::unique_ptr<SpanningBlock> block;
    std::optional<Task<bool>> task;
  };

  bool is_idle() const;
  Task<bool> Run(uint64_t decision, SpanningBlock& block);
  bool Beat();

  ClusterCalls& cluster_;
  Now now_;
  StepCalls calls_;
  EnginePool engines_;
  BlockSamples samples_;
  SpanningBlock::Parts parts_;
  Branches branches_;
  Recovery recovery_;
  uint64_t random_state_;
  std::map<uint64_t, Running> running_;  // by their ids among the Router's attempts
  std::vector<uint64_t> ended_;
  int64_t next_beat_us_ = 0;
};

}  // namespace cartwheel::server
