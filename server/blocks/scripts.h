// Runs EVAL, EVALSHA and FCALL, and shares loaded scripts among the nodes of a cluster.
//
// On a node without peers a script runs at once. In a cluster it goes to the coordinator of its
// keys, and this class also runs the atomic blocks that other gateways send here.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/blocks/block_runner.h"
#include "server/blocks/long_scripts.h"
#include "server/blocks/shared_functions.h"
#include "server/calls/cluster_calls.h"
#include "server/client/clients.h"
#include "server/invoke/traces.h"
#include "server/peers/member.h"
#include "server/peers/script_search.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

class SpanningBlocks;

class Scripts {
 public:
  // All arguments must outlive this object. The pointers are nullptr on a node without peers.
  Scripts(const Config& config, BlockRunner& blocks, SharedFunctions& functions,
          cluster::Replica& replica, Member& member, Clients& clients, Telemetry& telemetry,
          Traces& traces, ClusterCalls* cluster, SpanningBlocks* spanning)
      : blocks_(blocks),
        functions_(functions),
        replica_(replica),
        member_(member),
        clients_(clients),
        telemetry_(telemetry),
        traces_(traces),
        cluster_(cluster),
        spanning_(spanning),
        long_scripts_(config, blocks, member) {}

  void Run(CommandContext& context);
  // Gives the paused script another slice of time.
  void Resume(Now now);
  // Runs the blocks whose keys this node coordinates. Returns false if there was none.
  bool RunCoordinated(Now now);
  // Call when a request of the client may have begun a block. If this node coordinates the block,
  // it runs now. So the blocks of a pipeline share a turn, and with it a commit and a round trip.
  void RunBeforeNextRequest(Session& session, Now now);
  // Runs SCRIPT KILL, or FUNCTION KILL. Returns the error if it has killed nothing.
  std::optional<std::string> Kill(bool function);
  LongScripts& long_scripts() { return long_scripts_; }

  // ---- which scripts are known

  // Loads the script and sends it to all peers. Returns its SHA-1, or an error text without "ERR ".
  std::expected<std::string, std::string> Load(std::string_view body);
  void ForgetEverywhere();
  // If the command needs a script or function that this node lacks, asks the peers for it. Returns
  // true while the command must wait for their answers.
  bool MustAwait(const Command& command, Args args, Now now);
  // Whether the command, or the queue of EXEC, writes nothing. A script says so with `no-writes`.
  bool OnlyReads(const Session& session, const Command& command, Args args);
  // Turns EVALSHA into EVAL, for a transaction. Otherwise the hash
  // travels. So does the hash of a script that this node does not know.
  void NameAsText(const Command& command, std::vector<std::string_view>& args);
  static void SetText(const Command& command, std::string_view text,
                      std::vector<std::string_view>& args);
  void On(cluster::NodeId from, const cluster::AskScript& asked, Now /*now*/) {
    Tell(from, asked.name);
  }
  void On(cluster::NodeId from, const cluster::TellScript& told, Now now);
  void On(cluster::NodeId /*from*/, const cluster::ForgetScripts& /*forget*/, Now /*now*/) {
    Forget();
  }

 private:
  // Who waits for the paused block: `session` on a node without peers, or `call` in a cluster.
  struct Paused {
    SessionId session = 0;
    int64_t began_us = 0;  // by Telemetry's stopwatch
    bool asks_for_disk = false;
    uint64_t call = 0;
  };

  void RunHere(CommandContext& context);
  void Forward(CommandContext& context);
  bool IsUnknown(const Command& command, Args args);
  void EndHere(const Paused& paused, BlockRunner::Ended ended, Now now);
  void EndCoordinated(uint64_t call, BlockRunner::Ended ended, Now now);
  void Forget();
  void Tell(cluster::NodeId peer, std::string_view name);

  BlockRunner& blocks_;
  SharedFunctions& functions_;
  cluster::Replica& replica_;
  Member& member_;
  Clients& clients_;
  Telemetry& telemetry_;
  Traces& traces_;
  ClusterCalls* cluster_;
  SpanningBlocks* spanning_;
  Paused paused_;
  bool is_flush_due_ = false;  // once the paused block has ended
  ScriptSearch search_;
  LongScripts long_scripts_;
};

}  // namespace cartwheel::server
