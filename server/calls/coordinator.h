// Runs the calls whose keys this node coordinates, and moves each call from stage to stage
// (call_stage.h).
//
// An exact call runs under the term of its team (TermPhase), unless it is a read under a lease. If
// another node holds the term, the call is *relayed*. The holder reads a majority first
// (ReadPhase), unless it is current (Freshness). The call's writes go into the team's log
// (WritePhase), and its reply waits until their entry is released.
//
// A sloppy call reads R replicas, unless it is a blind write or an increment, and waits for W
// copies.
//
// An atomic block (block.h) is an update of all its keys at once. When this replica is up to date
// for these keys, NextBlock hands the block to Scripts::RunCoordinated, which runs it. All its
// changes are one commit here, and one message to each other node.
#pragma once

#include <algorithm>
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
#include "server/calls/holds.h"
#include "server/calls/joined_reads.h"
#include "server/calls/page_work_waiters.h"
#include "server/calls/pending_writes.h"
#include "server/calls/read_phase.h"
#include "server/calls/term_phase.h"
#include "server/calls/window_waits.h"
#include "server/calls/write_phase.h"
#include "server/client/key_map.h"
#include "server/config/config.h"
#include "server/execute/block.h"
#include "server/execute/executor.h"
#include "server/table/command.h"

namespace cartwheel::server {

class Coordinator {
 public:
  // All references must outlive this object.
  Coordinator(cluster::Node& node, cluster::Replica& store, Executor& executor,
              const Config& config, CallResults& results);
  ~Coordinator();

  // Begins a command whose number of arguments the caller has checked. A command that cannot be
  // parsed gets its error at once. If the client is at another node, `seen` says what the client
  // has seen of the keys, in place of `options.session`.
  //
  // Returns nullopt unless the call has run. If it runs later, and its reply then has to wait, it
  // is among TakeRuns.
  std::optional<Run> Begin(const Origin& origin, const Command& command, Args args,
                           const CallOptions& options, const cluster::SeenOfKeys* seen,
                           cluster::Time now);
  std::vector<std::pair<Origin, Run>> TakeRuns() { return std::exchange(runs_, {}); }
  bool has_runs() const { return !runs_.empty(); }
  // Answers a read from this replica alone, if leases cover all of its keys.
  // Returns false if the caller has to use Begin instead. `options.session` must be set.
  // If `read.shown` is not empty, the reply has to go through unreleased_reads().
  bool ReadLocally(const Command& command, Args args, const CallOptions& options, cluster::Time now,
                   resp::ReplyWriter& reply, LocalRead& read) {
    return reads_.ReadLocally(command, args, options, now, reply, read);
  }
  // The same for a client of another node. It adds to `result` and `shown`.
  bool ReadForPeer(const Command& command, Args args, const CallOptions& options,
                   const cluster::SeenOfKeys& seen, cluster::Time now, CallResult& result,
                   ShownEntries& shown) {
    return reads_.ReadForPeer(command, args, options, seen, now, /*names_keys=*/false, result,
                              shown);
  }
  // Call before the session is destroyed. Its calls go on, but no longer refer to the session.
  void Forget(const cluster::SessionContext& session);

  void On(const cluster::ReadDone& done, cluster::Time now);
  void On(const cluster::WriteDone& done, cluster::Time now);

  // An atomic block that can run now. `args` and `keys` point into the call, and are valid until
  // EndBlock, AnswerBlock or AddKeys is called for the block.
  struct Block {
    CallId id = 0;
    const Command* command = nullptr;
    Args args;
    cluster::Database database = 0;
    resp::Protocol protocol = resp::Protocol::kResp2;
    std::span<const cluster::KeyRef> keys;
    std::optional<std::string> user;
    cluster::NodeId gateway = cluster::kNoNode;  // the node of the block's client
    Lane lane{};
    Concurrency concurrency = Concurrency::kNone;
    bool no_touch = false;
    bool tracks_reads = false;
    const StepHead* step = nullptr;
    cluster::Term term = cluster::kNoTerm;
  };
  std::optional<Block> NextBlock(cluster::Time now);
  // Returns whether the running block may use this replica's copy of a key that the block has not
  // declared, without a read of other replicas. If not, the caller has to call AddKeys, and the
  // block runs again.
  bool MayUse(CallId id, const cluster::KeyRef& ref, cluster::Time now) {
    return holds_.IsFree(ref) && terms_.MayUse(calls_.at(id), ref, now);
  }
  // Whether this replica has every acknowledged key, so that the block may list them.
  bool MayUseAll(CallId id) { return terms_.MayUseAll(calls_.at(id)); }
  // Call when the block has run. `undeclared` has the keys that it has used and its call does not
  // name: those that MayUse has allowed, or that earlier steps of its branch have read. Writes the
  // `changes` to the replica. The client gets `reply` when the log entry with these changes
  // is chosen, and the owners that a write waits for have the changes.
  void EndBlock(CallId id, Reply reply, std::span<const KeyView::Changed> changes, Notices notices,
                std::span<const StoredKey> undeclared, cluster::Time now);
  // Ends the block at once with `reply`. None of its changes is made.
  void AnswerBlock(CallId id, Reply reply);
  // Adds `keys` to the block, which runs again from its beginning when this replica is up to date
  // for these keys too. The block fails instead if it has asked for more keys too often.
  void AddKeys(CallId id, std::span<const StoredKey> keys, cluster::Time now);

  // Call OnPagesReady when work on the pages of a large collection has ended. The next Resume then
  // starts the parked calls again. Resume also continues the calls that wait for a term, for open
  // keys, for spanning blocks, for a window or for another region's copy, and returns whether it
  // has continued any call.
  void OnPagesReady() { queue_.OnPagesReady(); }
  bool Resume(cluster::Time now);
  // Returns the next time at which Resume has to be called.
  int64_t NextDeadline() const;

  void OnCommit(bool committed);
  void Postpone(int64_t by_us) {
    terms_.Postpone(by_us);
    unreleased_.Postpone(by_us);
    windows_.Postpone(by_us);
  }

  // Returns the next call that has to be sent to its `relay_to` with the origin ForRelay, or
  // nullptr. With kNoNode it has to be split by team, and a second attempt has to fence the first
  // one.
  const CoordinatedCall* NextRelay();
  void On(const ForRelay& relay, CallResult result, cluster::Time now);
  // Call when the node that runs a relayed call has asked for a new window.
  void AskForWindow(const ForRelay& relay) { windows_.Ask(calls_.at(relay.call)); }
  // Gives a call of `gateway` a new window. Returns the origin of its relay, which needs the window
  // too, or nullopt if the call is not relayed.
  std::optional<ForRelay> RenewWindow(cluster::NodeId gateway, uint64_t sequence, int64_t until_us,
                                      cluster::Time now);
  void CountSloppyInUpgrade() { ++counts_.sloppy_in_upgrade; }
  void CountLoneReads(uint64_t keys) { counts_.lone_reads += keys; }
  void CountSloppyByWish() { ++counts_.sloppy_by_wish; }

  UnreleasedReads& unreleased_reads() { return unreleased_; }
  Holds& holds() { return holds_; }
  DirtyQuorumReads& dirty_reads() { return dirty_; }
  const DirtyQuorumReads& dirty_reads() const { return dirty_; }
  const CallCounts& counts() const { return counts_; }
  const CallTable& calls() const { return calls_; }
  size_t calls_under_way() const {
    return calls_.all().size() + pending_.size() + dirty_.size() + unreleased_.size();
  }
  // Whether a call is under way that `gateway` has forwarded, and that arrived by `arrived_by_us`.
  bool HasCallOf(cluster::NodeId gateway, int64_t arrived_by_us) const;
  // Whether a write that `gateway` has forwarded before the number `sequence` has yet to run.
  bool HasWriteBefore(cluster::NodeId gateway, uint64_t sequence) const;

 private:
  Run AnswerJoinedReads(const Origin& origin, Args args, const CallOptions& options,
                        const cluster::SeenOfKeys* seen, cluster::Time now);
  CallStage Parse(CoordinatedCall& call);
  static CallStage ParseStep(CoordinatedCall& call);

  void Advance(CoordinatedCall& call, CallStage next, cluster::Time now);
  CallStage Start(CoordinatedCall& call, cluster::Time now);
  void Answer(CoordinatedCall& call, cluster::Time now);
  void End(CoordinatedCall& call);
  void NoteRun(const CoordinatedCall& call, size_t reply_bytes);
  void Remove(CoordinatedCall& call);

  cluster::Node& node_;
  cluster::Replica& store_;
  Executor& executor_;
  const Config& config_;
  CallResults& results_;
  CallCounts counts_;
  CallTable calls_;
  PendingWrites pending_{node_.ring()};
  std::deque<CallId> ready_;   // the atomic blocks that are in the stage kBlockIsReady
  std::deque<CallId> relays_;  // the calls in the stage kIsRelayed that are not sent yet
  CallId beginning_ = 0;       // the call that Begin advances
  std::optional<Run> run_of_beginning_;
  std::vector<std::pair<Origin, Run>> runs_;

  // Each of the following members refers only to members that are declared before it.
  DirtyQuorumReads dirty_{node_, store_.vnodes(), results_};
  UnreleasedReads unreleased_{node_, config_, results_};
  Freshness freshness_{node_, store_};
  PageWorkWaiters queue_{node_, store_, calls_};
  OpenKeyWaiters quiet_{node_};
  WindowWaits windows_{node_, config_};
  Holds holds_{node_.ring(), store_.block_records(), config_, counts_};
  TermPhase terms_{node_, store_, config_, {calls_, freshness_, queue_, quiet_, counts_}};
  ReadPhase reads_{node_,
                   store_,
                   executor_,
                   config_,
                   {calls_, freshness_, dirty_, queue_, quiet_, holds_, terms_, counts_}};
  JoinedReadsService joined_reads_{store_, reads_};
  WritePhase writes_{node_,
                     store_,
                     executor_,
                     config_,
                     {freshness_, queue_, quiet_, holds_, terms_, pending_, counts_}};
};

}  // namespace cartwheel::server
