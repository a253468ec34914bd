// Runs EXEC.
//
// Without peers the commands run one by one. None of them waits, so one turn and one commit make
// them atomic. In a cluster EXEC is one atomic block, or its only command on data. Commands about
// the node, such as INFO, run after that block. A transaction that fits neither gets EXECABORT.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "server/blocks/scripts.h"
#include "server/calls/cluster_calls.h"
#include "server/client/clients.h"
#include "server/execute/block.h"
#include "server/invoke/invoker.h"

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
  // Where a queued command runs in a cluster.
  enum class Place : uint8_t {
    kInBlock,
    kAfterBlock,  // later commands may run before it
    kDenied,      // the same, but in the database that is selected at its place
    kEndsBlock,   // it runs after the block, and so do all later commands
  };
  struct Sorted {
    ForwardedTransaction block;
    std::vector<size_t> in_block;  // the places in the queue of the block's commands
    size_t on_data = 0;            // the commands of the block, and those on data behind it
    // The command that ends the block, if commands on data follow it.
    const QueuedCommand* obstacle = nullptr;
  };

  Place PlaceOf(const Session& session, const QueuedCommand& queued, Args args,
                cluster::Database selected) const;
  Sorted Sort(const Session& session, std::span<QueuedCommand> queue);
  void ExecInCluster(Session& session, std::vector<QueuedCommand> queue,
                     std::span<const WatchedKey> watched, Now now);
  enum class Begun : uint8_t { kAsBlock, kUsesNoKey, kTooLong };
  Begun BeginBlock(Session& session, std::span<const QueuedCommand> queue, Sorted& sorted, Now now);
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
