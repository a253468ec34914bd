// Gets a decision (table/traits.h) its terms, and checks that they still hold when it runs. A plain
// write that cannot have them goes on without.
#pragma once

#include <optional>
#include <span>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"
#include "server/calls/freshness.h"
#include "server/calls/key_queue.h"
#include "server/client/key_map.h"
#include "server/config/config.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {

class TermPhase {
 public:
  struct Parts {
    const CallTable& calls;
    Freshness& freshness;
    KeyQueue& queue;
    CallCounts& counts;
  };

  // All references outlive it.
  TermPhase(cluster::Node& node, cluster::Replica& store, const Config& config, const Parts& parts)
      : node_(node), store_(store), config_(config), parts_(parts) {}

  // Returns true if the call has become a decision now. Its next stage is then kAskForTerms.
  bool BeginDecision(CoordinatedCall& call, cluster::Time now);
  // When a wait for terms that begins now has to end.
  int64_t EndOfWait(cluster::Time now) const;
  CallStage AskForTerms(CoordinatedCall& call, cluster::Time now);
  // Returns nullopt while the call waits for more terms.
  std::optional<CallStage> OnAdmitted(CoordinatedCall& call, cluster::Partition partition,
                                      cluster::Term term);
  CallStage OnHasTerms(CoordinatedCall& call, cluster::Time now);
  void LeaveTerms(CoordinatedCall& call);

  // These two return nullopt if the call may go on, and otherwise its next stage. The first is for
  // a decision whose reads are over, and the second for any call that is about to run.
  std::optional<CallStage> CheckMajority(CoordinatedCall& call);
  std::optional<CallStage> CheckBeforeRun(CoordinatedCall& call, cluster::Time now);
  cluster::Decision DrawDecision(const CoordinatedCall& call, size_t key);

  // ---- keys that a block has not declared

  // Whether the block may use the key as this replica has it.
  bool MayUse(const CoordinatedCall& call, const cluster::KeyRef& ref, cluster::Time now);
  // Extends the block's decision to keys that MayUse has allowed. Returns false if this node has
  // lost one of the block's terms.
  bool JoinTerms(CoordinatedCall& call, std::span<const StoredKey> keys);

  void Trim() { loaded_.Trim(); }

 private:
  bool MayDecideHere(const CoordinatedCall& call) const;
  bool HoldsTerms(const CallTerms& decision);
  bool ReachesMajorities(const CoordinatedCall& call) const;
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
