// Runs EXEC.
//
// The commands run one by one at the client's node. Without peers none of them waits, so one turn
// and one commit make them atomic. A cluster has to run them where their keys are: it sends them to
// that coordinator as one atomic block, if the keys and commands allow it.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "server/calls/cluster_calls.h"
#include "server/client/clients.h"
#include "server/core/invoker.h"
#include "server/core/scripts.h"
#include "server/execute/block.h"

namespace cartwheel::server {

class Transactions {
 public:
  // All arguments must outlive this object. `cluster` is nullptr on a node without peers.
  Transactions(const Config& config, Clients& clients, Telemetry& telemetry, Invoker& invoker,
               Scripts& scripts, ClusterCalls* cluster)
      : config_(config),
        clients_(clients),
        telemetry_(telemetry),
        invoker_(invoker),
        scripts_(scripts),
        cluster_(cluster) {}

  // Runs EXEC. The session must be inside MULTI.
  void Exec(Session& session, Now now);
  // Continues an EXEC that has waited for other nodes.
  void Resume(Session& session, Now now);

 private:
  bool AskCoordinators(Session& session, std::vector<QueuedCommand>& queue,
                       std::vector<WatchedKey> watched, Now now);
  bool BeginBlock(Session& session, std::span<const QueuedCommand> queue,
                  std::span<const WatchedKey> watched, const Command* counted_as, Now now);
  bool MayRunOnSeveralTeams(const ForwardedTransaction& transaction);
  void CompareWatched(Session& session, Now now);
  void BeginOneByOne(Session& session, std::vector<QueuedCommand> queue, Now now);
  void RunRest(Session& session, Now now);
  bool MustWait(Session& session, const Command& command, Args args);

  const Config& config_;
  Clients& clients_;
  Telemetry& telemetry_;
  Invoker& invoker_;
  Scripts& scripts_;
  ClusterCalls* cluster_;
  std::vector<size_t> key_indexes_;     // scratch, reused
  std::vector<std::string_view> args_;  // scratch, reused
};

}  // namespace cartwheel::server
