// Gets a decision (table/traits.h) the term of its team, and checks that the term still holds when
// it runs. A plain write that cannot have a term goes on without.
//
// The team is that of the call's first key. Keys of other teams are read and written as plain ones.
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

  // All references outlive it.
  TermPhase(cluster::Node& node, cluster::Replica& store, const Config& config, const Parts& parts)
      : node_(node), store_(store), config_(config), parts_(parts) {}

  // Returns true if the call has become a decision now. Its next stage is then kAskForTerm.
  bool BeginDecision(CoordinatedCall& call, cluster::Time now);
  Lane LaneOf(const CoordinatedCall& call) const;
  // When a wait for a term that begins now has to end.
  int64_t EndOfWait(cluster::Time now) const;

  CallStage AskForTerm(CoordinatedCall& call, cluster::Time now);
  CallStage OnAdmitted(CoordinatedCall& call, cluster::Term term);
  CallStage OnHasTerm(CoordinatedCall& call, cluster::Time now);
  // Ends the call's use of its term, if it has one: when the call has run, or starts anew.
  void LeaveTerm(CoordinatedCall& call);

  // These two return nullopt if the call may go on, and otherwise its next stage. The first is for
  // a decision whose reads are over, and the second for any call that is about to run.
  std::optional<CallStage> CheckMajority(CoordinatedCall& call);
  std::optional<CallStage> CheckBeforeRun(CoordinatedCall& call, cluster::Time now);

  // Whether a write of the key goes into the log of the call's team.
  bool IsLogged(const CoordinatedCall& call, size_t key) const;
  // Whether the key is open, and the call is no decision in the log that has the open entry.
  bool IsOpenBeside(const CoordinatedCall& call, const cluster::KeyRef& ref) const;
  cluster::Decision DrawDecision(const CoordinatedCall& call, size_t key);

  // ---- keys that a block has not declared

  // Whether the block may use the key as this replica has it.
  bool MayUse(const CoordinatedCall& call, const cluster::KeyRef& ref, cluster::Time now);
  // Whether the block may use all keys as this replica has them.
  bool MayUseAll(const CoordinatedCall& call);
  // Whether the call still has its term for all of its keys.
  bool HoldsTerm(const CoordinatedCall& call) const { return !WithoutTerm(call); }

  void Trim() { loaded_.Trim(); }

 private:
  bool MayDecideHere(const CoordinatedCall& call) const;
  // Returns a partition of the call's team on which it may not decide, or nullopt.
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
