// Runs the calls whose keys this node coordinates. It takes each from stage to stage
// (call_stage.h).
//
// A read asks R replicas of each key (ReadPhase). A blind write changes this node's replica at once
// and waits for W copies (WritePhase). An update reads first, unless this replica is known to be
// current (Freshness). A decision is an update under a term (TermPhase): its writes go into the
// log of its team, and its reply waits until they are chosen.
//
// An atomic block (block.h) is an update of all its keys at once. When this replica is up to date
// for these keys, NextBlock hands the block to Scripts::RunCoordinated, which runs it. All its
// changes are one commit here, and one message to each other node.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>

#include "cluster/coordinator/node.h"
#include "cluster/record/session_context.h"
#include "resp/reply_writer.h"
#include "server/calls/coordinated_call.h"
#include "server/calls/freshness.h"
#include "server/calls/key_queue.h"
#include "server/calls/pending_writes.h"
#include "server/calls/read_phase.h"
#include "server/calls/term_phase.h"
#include "server/calls/write_phase.h"
#include "server/client/key_map.h"
#include "server/config/config.h"
#include "server/execute/block.h"
#include "server/execute/executor.h"
#include "server/table/command.h"

namespace cartwheel::server {

class Coordinator {
 public:
  // How far a call has got when Begin returns.
  enum class Begun : uint8_t {
    kUpdatesLater,  // it is going to change keys, so its client's later commands have to wait
    kHasWritten,
    kOther,
  };

  // Whether a forwarded command of this kind gets into the lines of its keys (key_lines.h). With
  // CallOptions::follows it then runs after the earlier commands in these lines.
  static bool StandsInLine(const Command& command, Ordering ordering, size_t keys);

  // All outlive it.
  Coordinator(cluster::Node& node, cluster::Replica& store, Executor& executor,
              const Config& config, CallResults& results);
  ~Coordinator();

  // Begins the operation of a command whose arity fits. An ill-formed one is finished at once.
  // `seen` stands for options.session if the client is at another node.
  Begun Begin(const Origin& origin, const Command& command, Args args, const CallOptions& options,
              const cluster::SeenOfKeys* seen, cluster::Time now);
  // Answers the read of one key, or of independent keys as in MGET, from this replica alone.
  // Returns false if the caller has to use Begin instead. `options.session` must be set.
  bool ReadLocally(const Command& command, Args args, const CallOptions& options, cluster::Time now,
                   resp::ReplyWriter& reply) {
    return reads_.ReadLocally(command, args, options, now, reply);
  }
  // The session is gone. Its calls go on, for no client.
  void Forget(const cluster::SessionContext& session);

  void On(const cluster::ReadDone& done, cluster::Time now);
  void On(const cluster::WriteDone& done, cluster::Time now);

  // An atomic block that can run now. Its views are valid until EndBlock, FailBlock or AddKeys.
  struct Block {
    CallId id = 0;
    const Command* command = nullptr;
    Args args;
    cluster::Database database = 0;
    resp::Protocol protocol = resp::Protocol::kResp2;
    std::span<const cluster::KeyRef> keys;
    std::optional<std::string> user;
    cluster::NodeId gateway = cluster::kNoNode;  // the node of its client
    Lane lane{};
  };
  std::optional<Block> NextBlock(cluster::Time now);
  // Returns whether the block that runs may use a key that it has not declared, as this replica has
  // it. If not, the block has to run again after AddKeys.
  bool MayUse(CallId id, const cluster::KeyRef& ref, cluster::Time now) {
    return terms_.MayUse(calls_.at(id), ref, now);
  }
  // Whether this replica has every acknowledged key, so that the block may list them.
  bool MayUseAll(CallId id) { return terms_.MayUseAll(calls_.at(id)); }
  // The block has run, and MayUse has allowed the `undeclared` keys. Its changes are made, and its
  // reply is given when their entry is chosen and the awaited owners have them.
  void EndBlock(CallId id, Reply reply, const KeyView& view, std::span<const StoredKey> undeclared,
                cluster::Time now);
  // Ends the block with `error`. None of its changes is made.
  void FailBlock(CallId id, Reply error);
  // The block runs again when this replica is up to date for these keys too. It fails if it has
  // asked for keys too often.
  void AddKeys(CallId id, std::span<const StoredKey> keys, cluster::Time now);

  // Work on pages has ended, so parked calls may go on. Resume returns whether it looked at any.
  void OnPagesReady() { queue_.OnPagesReady(); }
  bool Resume(cluster::Time now);
  // The time at which a call's wait for a copy from another region ends. Resume continues the call.
  int64_t NextDeadline() const { return reads_.NextDeadline(); }

  void OnCommit(bool committed);
  // Lets the decisions go on that have waited for a term. Returns whether there were any.
  bool TakeAdmitted(cluster::Time now);

  const CallCounts& counts() const { return counts_; }
  size_t calls_under_way() const { return calls_.all().size() + pending_.size(); }
  // Whether a call is under way that `gateway` has forwarded, and that arrived by `arrived_by_us`.
  bool HasCallOf(cluster::NodeId gateway, int64_t arrived_by_us) const;

 private:
  CallStage Parse(CoordinatedCall& call);

  void Advance(CoordinatedCall& call, CallStage next, cluster::Time now);
  CallStage Start(CoordinatedCall& call, cluster::Time now);
  void End(CoordinatedCall& call);

  cluster::Node& node_;
  cluster::Replica& store_;
  Executor& executor_;
  const Config& config_;
  CallResults& results_;
  CallCounts counts_;
  CallTable calls_;
  PendingWrites pending_{node_.ring()};
  std::deque<CallId> ready_;  // the blocks in kBlockIsReady
  CallId last_written_ = 0;   // the last call that has made its changes

  // Each part uses only those before it.
  Freshness freshness_{node_, store_};
  KeyQueue queue_{node_, store_, calls_};
  QuietQueue quiet_{node_};
  TermPhase terms_{node_, store_, config_, {calls_, freshness_, queue_, quiet_, counts_}};
  ReadPhase reads_{
      node_, store_, executor_, config_, {calls_, freshness_, queue_, quiet_, terms_, counts_}};
  WritePhase writes_{
      node_, store_, executor_, config_, {queue_, quiet_, terms_, pending_, counts_}};
};

}  // namespace cartwheel::server
