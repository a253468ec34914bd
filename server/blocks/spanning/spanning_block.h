// Runs one script, transaction or command on keys of several teams, at the node of its client
// (docs/internals/spanning-blocks.md). It makes attempts until one commits, or until it has to give
// up.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/blocks/block_program.h"
#include "server/blocks/block_runner.h"
#include "server/blocks/block_samples.h"
#include "server/blocks/block_session.h"
#include "server/blocks/spanning/branch_planner.h"
#include "server/blocks/spanning/engine_pool.h"
#include "server/calls/decision_attempts.h"

namespace cartwheel::server {

class SpanningBlock final : ScriptHost {
 public:
  struct Parts : BlockSession::Parts {
    cluster::Replica& replica;
    Executor& executor;
    BlockRunner& blocks;  // has the scripts and functions
    StepCalls& calls;
    EnginePool& engines;
    BlockSamples& samples;
    const Calls& of_clients;
    const Now& now;  // the cluster's time of the present turn
  };

  // `parts` must outlive this object. `seed` differs from that of every other block in the cluster.
  SpanningBlock(const Parts& parts, const DecisionAttempts::Decision& request, uint64_t seed);

  // Call once. The reply is as ClusterCalls::EndSpanning takes it.
  Task<Reply> Run();
  void Beat();
  // Call before a session is destroyed. The block goes on without it.
  void Forget(const cluster::SessionContext& session);
  // Ends the block without changes if its script, or with `function` its function, has run for
  // longer than lua-time-limit. Returns whether it does.
  bool Kill(bool function);

 private:
  // A script that runs, and the command for which it is paused.
  struct Running {
    bool is_function = false;
    int64_t began_us = 0;
    std::vector<std::string> announced{};
    resp::Protocol protocol = resp::Protocol::kResp2;
    std::optional<Reply> reply{};
  };

  void Announce(Args args, resp::Protocol protocol) override;
  void Call(Args args, resp::Protocol protocol, std::string& reply) override;
  std::optional<bool> MayCall(Args args) override { return block_.MayCall(args); }
  void Log(ScriptLogLevel level, std::string_view text) override { BlockSession::Log(level, text); }

  bool HasScript() const;
  bool MayRunOtherwise() const;
  Task<Reply> MakeAttempts();
  Task<Reply> BeginAttempt();
  Task<Reply> RunProgram();
  Task<bool> AreUnchanged();
  Task<bool> Flush(WalkKind kind);
  Task<Reply> RunScript(const Command& command, Args args);
  bool HasRunFor(int64_t time_limits) const;
  Task<Reply> RunAnnounced();
  Task<Reply> RunCommand(const Command& command, Args args, resp::Protocol protocol);

  const Parts& parts_;
  DecisionAttempts::Decision request_;
  std::vector<std::string_view> args_;           // views into `request_`
  std::optional<BlockProgram> program_;          // of `args_`
  Ordering ordering_ = Ordering::kLinearizable;  // as in StepHead
  uint64_t random_state_;
  BlockAge age_;
  // The steps have writes of their own, and so a line of their own in the Forwarder. In the
  // client's line, a step could wait behind a command that waits for this block's keys.
  cluster::OwnWrites writes_;
  CallOptions options_;
  BlockSession block_{parts_};
  KeyView no_keys_{parts_.replica};  // shows handlers that they run in a block
  std::unique_ptr<ScriptEngine> engine_;
  std::vector<std::pair<WalkKind, cluster::Database>> flushes_;  // of this attempt
  std::optional<BlockAttempt> attempt_;
  std::optional<BranchPlanner> commands_;
  std::optional<Running> script_;
};

}  // namespace cartwheel::server
