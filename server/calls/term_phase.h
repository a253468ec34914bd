// Gets the term of its team for a call that is a decision (table/traits.h), and checks that the
// term still holds when the call runs. A plain write that wants a term but cannot get one goes on
// without a term.
//
// A call's team is the team of its first key. The call reads and writes keys of other teams as a
// plain write would, without a term.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "cluster/coordinator/node.h"
#include "cluster/replica/replica.h"
#include "server/calls/coordinated_call.h"
#include "server/calls/freshness.h"
#include "server/calls/key_queue.h"
#include "server/calls/quiet_queue.h"
#include "server/config/config.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {

class TermPhase {
 public:
  struct Parts {
    const CallTable& calls;
    Freshness& freshness;
    KeyQueue& queue;
    QuietQueue& quiet;
    CallCounts& counts;
  };

  // All references must outlive this object.
  TermPhase(cluster::Node& node, cluster::Replica& store, const Config& config, const Parts& parts)
      : node_(node), store_(store), config_(config), parts_(parts) {}

  // Makes the call a decision if it needs a term and is no decision yet. Returns true in that case,
  // and the call's next stage is then kAskForTerm.
  bool BeginDecision(CoordinatedCall& call, cluster::Time now);
  Lane LaneOf(const CoordinatedCall& call) const;
  // Returns the time at which a call that begins to wait for a term now has to stop waiting.
  int64_t EndOfWait(cluster::Time now) const;

  CallStage AskForTerm(CoordinatedCall& call, cluster::Time now);
  CallStage OnAdmitted(CoordinatedCall& call, cluster::Term term);
  CallStage OnHasTerm(CoordinatedCall& call, cluster::Time now);
  // Ends the call's use of its term, if it has one: when the call has run, or starts anew.
  void LeaveTerm(CoordinatedCall& call);

  // CheckMajority and CheckBeforeRun return nullopt if the call may go on, and otherwise its next
  // stage. CheckMajority is for a decision whose reads are over. CheckBeforeRun is for any call
  // that is about to run.
  std::optional<CallStage> CheckMajority(CoordinatedCall& call);
  std::optional<CallStage> CheckBeforeRun(CoordinatedCall& call, cluster::Time now);

  // Whether a write of the call's key with the index `key` goes into the log of the call's team.
  // That is so if the call is a decision and the key belongs to that team.
  bool IsLogged(const CoordinatedCall& call, size_t key) const;
  // Whether the key is open, and the call cannot add its write to the log that has the open entry.
  // That is so if the call is no decision, or if the entry is in the log of another team.
  bool IsOpenBeside(const CoordinatedCall& call, const cluster::KeyRef& ref) const;
  cluster::Decision DrawDecision(const CoordinatedCall& call, size_t key);

  // ---- keys that a block has not declared

  // Whether the block may use this replica's copy of the key, without a read of other replicas.
  bool MayUse(const CoordinatedCall& call, const cluster::KeyRef& ref, cluster::Time now);
  // Whether the block may use this replica's copies of all keys without a read, as KEYS does.
  bool MayUseAll(const CoordinatedCall& call);
  // Whether the call's term still holds for all its keys that belong to its team. Also returns true
  // for a call that is no decision.
  bool HoldsTerm(const CoordinatedCall& call) const { return !WithoutTerm(call); }

  void Trim() { loaded_.Trim(); }

 private:
  bool MayDecideHere(const CoordinatedCall& call) const;
  // Returns the partition of a key of the call that belongs to the call's team, but for which the
  // call's term does not hold. Returns nullopt if there is no such key.
  std::optional<cluster::Partition> WithoutTerm(const CoordinatedCall& call) const;
  bool ReachesMajority(const CoordinatedCall& call) const;
  bool IsPausedBlockInTheWay(const CoordinatedCall& call) const;
  CallStage GoOnUndecided(CoordinatedCall& call, const Failure& failure);
  bool MayBeHeldStill(const CoordinatedCall& call, cluster::Time now);
  bool MayBeHeldStill(const cluster::KeyRef& ref, cluster::Term term, cluster::Time now);

  cluster::Node& node_;
  cluster::Replica& store_;
  const Config& config_;
  Parts parts_;
  cluster::Loaded loaded_;  // scratch, reused
};

}  // namespace cartwheel::server
