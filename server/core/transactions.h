// Runs EXEC.
//
// On a node without peers the commands run one behind the other in one turn, so one commit stores
// them all. In a cluster the transaction goes to the coordinator of its keys as one atomic block.
// If its keys or commands do not allow that, the commands run one by one from this node.
#pragma once

#include <optional>
#include <span>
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
  void RunHere(Session& session, std::span<const QueuedCommand> queue, Now now);
  void RunInCluster(Session& session, std::vector<QueuedCommand> queue,
                    std::vector<WatchedKey> watched, Now now);
  bool BeginBlock(Session& session, std::span<const QueuedCommand> queue,
                  std::span<const WatchedKey> watched, const Command* counted_as, Now now);
  std::optional<cluster::Database> SelectedBy(Args select) const;
  bool MayRunOnSeveralSlots(const ForwardedTransaction& transaction);
  void CompareWatched(Session& session, Now now);
  void BeginOneByOne(Session& session, std::vector<QueuedCommand> queue, Now now);
  void RunRest(Session& session, Now now);

  const Config& config_;
  Clients& clients_;
  Telemetry& telemetry_;
  Invoker& invoker_;
  Scripts& scripts_;
  ClusterCalls* cluster_;
  std::vector<size_t> key_indexes_;  // scratch, reused
};

}  // namespace cartwheel::server
