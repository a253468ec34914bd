// Brings an exact call to the term of its team, and checks that the term still holds when the call
// runs. If another node holds the term, the call is relayed. Without a way to a majority it waits,
// and then becomes sloppy at its gateway, or is refused.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "cluster/coordinator/node.h"
#include "cluster/replica/replica.h"
#include "server/calls/coordinated_call.h"
#include "server/calls/freshness.h"
#include "server/calls/open_key_waiters.h"
#include "server/calls/page_work_waiters.h"
#include "server/config/config.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {

class TermPhase {
 public:
  struct Parts {
    const CallTable& calls;
    Freshness& freshness;
    PageWorkWaiters& queue;
    OpenKeyWaiters& quiet;
    CallCounts& counts;
  };

  // All references must outlive this object.
  TermPhase(cluster::Node& node, cluster::Replica& store, const Config& config, const Parts& parts)
      : node_(node), store_(store), config_(config), parts_(parts) {}

  // Returns true if the call needs a term and has not asked for one yet. Its next stage is then
  // kAskForTerm. A read needs one only if it cannot be answered under a lease.
  bool BeginWait(CoordinatedCall& call, cluster::Time now);
  // Whether the call is an exact read of several teams that can be split into one for each.
  bool IsSplitByTeam(const CoordinatedCall& call) const;
  // Whether the call is exact, has keys of several teams, and is no part of a validated read.
  bool HasKeysOfOtherTeams(const CoordinatedCall& call) const {
    return call.request.keys.size() > 1 && call.options.is_exact && !call.options.wants_version &&
           !(call.only_reads() && call.options.levels.reads_any_owner()) && !IsOfOneTeam(call);
  }
  // Relays a read to the home, or fails it if the home cannot be reached.
  CallStage ReadInHome(CoordinatedCall& call);
  Lane LaneOf(const CoordinatedCall& call) const;
  Concurrency ConcurrencyOf(const CoordinatedCall& call) const;
  // Returns the time at which a call that begins to wait for a term now has to stop waiting.
  int64_t EndOfWait(const CoordinatedCall& call, cluster::Time now) const;

  CallStage AskForTerm(CoordinatedCall& call, cluster::Time now);
  // Calls `ask` for each call in the stage kAwaitsTerm, in their order. It has to move the call to
  // kAskForTerm. Returns whether any call has stopped waiting.
  bool AskAgain(const std::function<void(CallId)>& ask, cluster::Time now);
  void Postpone(int64_t by_us);
  int64_t NextDeadline() const { return waiting_.empty() ? INT64_MAX : next_us_; }
  CallStage OnHasTerm(CoordinatedCall& call, cluster::Time now);
  // Ends the call's use of its term, if it has one: when the call has run, or starts anew.
  void LeaveTerm(CoordinatedCall& call);

  // CheckMajority and CheckBeforeRun return nullopt if the call may go on, and otherwise its next
  // stage. CheckMajority is for a call under a term whose reads are over. CheckBeforeRun is for any
  // call that is about to run.
  std::optional<CallStage> CheckMajority(CoordinatedCall& call, cluster::Time now);
  std::optional<CallStage> CheckBeforeRun(CoordinatedCall& call, cluster::Time now);

  // Whether a write of the call's key with the index `key` goes into the log of the call's team.
  // That is so if the call is under a term and the key belongs to that team.
  bool IsLogged(const CoordinatedCall& call, size_t key) const;
  // Whether the key is open, and the call cannot add its write to the log that has the open entry.
  // That is so if the call has no term, or if the entry is in the log of another team.
  bool IsOpenBeside(const CoordinatedCall& call, const cluster::KeyRef& ref) const;
  // Returns the number with which the write of the key marks a string as decided, or none.
  cluster::Decision DrawDecision(const CoordinatedCall& call, size_t key);

  // ---- keys that a block has not declared

  // Whether the block may use this replica's copy of the key, without a read of other replicas.
  bool MayUse(const CoordinatedCall& call, const cluster::KeyRef& ref, cluster::Time now);
  // Whether the block may use this replica's copies of all keys without a read, as KEYS does.
  bool MayUseAll(const CoordinatedCall& call);
  // Whether the call's term still holds for all its keys that belong to its team. Also returns true
  // for a call that needs no term.
  bool HoldsTerm(const CoordinatedCall& call) const { return !WithoutTerm(call); }

  void Trim() { loaded_.Trim(); }

 private:
  bool MayDecideHere(const CoordinatedCall& call) const;
  // Returns the partition of a key of the call that belongs to the call's team, but for which the
  // call's term does not hold. Returns nullopt if there is no such key.
  std::optional<cluster::Partition> WithoutTerm(const CoordinatedCall& call) const;
  bool NeedsTerm(const CoordinatedCall& call);
  bool IsOfOneTeam(const CoordinatedCall& call) const;
  CallStage OutsideHome(CoordinatedCall& call, cluster::Time now);
  CallStage WithoutMajority(CoordinatedCall& call, const cluster::Way& way, cluster::Time now);
  CallStage BecomeSloppy(CoordinatedCall& call, const Failure& refusal, uint64_t& count);
  CallStage TowardsHolder(CoordinatedCall& call, cluster::NodeId next, cluster::Time now);
  CallStage Wait(CoordinatedCall& call, cluster::Time now);
  bool IsPausedBlockInTheWay(const CoordinatedCall& call) const;
  bool MayBeHeldStill(const CoordinatedCall& call, cluster::Time now);
  bool MayBeHeldStill(const cluster::KeyRef& ref, cluster::Term term, cluster::Time now);

  cluster::Node& node_;
  cluster::Replica& store_;
  const Config& config_;
  Parts parts_;
  std::vector<CallId> waiting_;
  bool asks_again_ = false;  // AskAgain is at work
  int64_t next_us_ = 0;
  cluster::Loaded loaded_;  // scratch, reused
};

}  // namespace cartwheel::server
