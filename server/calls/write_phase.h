// Runs a call on this node's replica, makes its changes there, and hands the changes to the Node,
// which sends them to the other replicas. A call loads, changes and writes its keys without a
// pause, so updates of a key that go through the same node never overwrite each other. All changes
// of a call are in one commit here, except for a large collection that is copied in slices.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"
#include "server/calls/freshness.h"
#include "server/calls/holds.h"
#include "server/calls/page_work_waiters.h"
#include "server/calls/pending_writes.h"
#include "server/calls/term_phase.h"
#include "server/config/config.h"
#include "server/execute/executor.h"
#include "server/execute/key_view.h"

namespace cartwheel::server {

class WritePhase {
 public:
  struct Parts {
    Freshness& freshness;
    PageWorkWaiters& queue;
    OpenKeyWaiters& quiet;
    Holds& holds;
    TermPhase& terms;
    PendingWrites& pending;
    CallCounts& counts;
  };

  // All references must outlive this object.
  WritePhase(cluster::Node& node, cluster::Replica& store, Executor& executor, const Config& config,
             const Parts& parts)
      : node_(node), store_(store), executor_(executor), config_(config), parts_(parts) {}

  // Returns nullopt if the call may run now, and otherwise its next stage.
  std::optional<CallStage> CheckBeforeRun(CoordinatedCall& call, cluster::Time now);
  CallStage Run(CoordinatedCall& call, cluster::Time now);
  // Writes the changes that an atomic block has gathered. The block's reply must already be in
  // `call.result`.
  CallStage WriteBlock(CoordinatedCall& call, std::span<const KeyView::Changed> changes,
                       Notices notices, cluster::Time now);
  // Writes the next slice of the copy of a large collection. Each slice is a write of its own.
  CallStage WriteSlice(CoordinatedCall& call, cluster::Time now);
  // Call when the call no longer waits for any write. Returns kWriteSlice if the call has another
  // slice to copy, and otherwise ends the call. `uncommitted` is passed to CoordinatedCall::Finish.
  static CallStage OnWritesDone(CoordinatedCall& call, bool uncommitted);

  void Trim() {
    loaded_.Trim();
    effect_.Trim();
  }

 private:
  // The planned write of one key of a call. `key` is the index of that key in the call's request.
  struct Planned {
    size_t key;
    // If `changes` is empty, the write is a probe: it only makes the reply wait for the earlier
    // writes of the key.
    std::span<const cluster::Change> changes;
    const cluster::Seen* seen = nullptr;  // the writes that an atomic block's changes replace
    bool is_loaded = false;               // a copy of Outcome::is_loaded (executor.h)
    bool is_expiry = false;               // the command does not change the key, but finds it due

    bool deletes() const {
      return changes.size() == 1 && changes[0].kind() == cluster::Change::Kind::kDelete;
    }
  };
  using Plan = boost::container::small_vector<Planned, 2>;
  using RequestIds = boost::container::small_vector<cluster::RequestId, 2>;
  enum class KeyUse : uint8_t { kReads, kChanges, kDeletes };
  using KeyUses = boost::container::small_vector<KeyUse, 16>;  // one for each key of a call

  static KeyUses UsesOf(const CoordinatedCall& call, const Plan& plan);
  bool IsLikeLocalRead(CoordinatedCall& call, const Outcome& outcome, cluster::Time now);
  bool ResetsCountSloppily(const CoordinatedCall& call, const Plan& plan) const;
  void AddExpiries(const CoordinatedCall& call, Plan& plan, cluster::Time now);
  void AddProbe(const CoordinatedCall& call, Plan& plan);
  CallStage Write(CoordinatedCall& call, const Plan& plan, cluster::Decision decision,
                  Notices notices, cluster::Time now);
  std::optional<Reply> BeginQuorums(const CoordinatedCall& call, const Plan& plan,
                                    cluster::Time now, RequestIds& ids);
  CallStage MakeAll(CoordinatedCall& call, const Plan& plan, const RequestIds& ids,
                    cluster::Decision decision, cluster::Time now);
  void NoteReads(const CoordinatedCall& call, const KeyUses& uses, PendingWrites::Call& pending,
                 cluster::Time now);
  void Make(CoordinatedCall& call, const Planned& planned, cluster::WriteOptions options);
  std::optional<cluster::Seen> SeenElsewhere(const CoordinatedCall& call, const Planned& planned);
  static CallStage AwaitWrites(CoordinatedCall& call, PendingWrites::Call& pending);

  cluster::Node& node_;
  cluster::Replica& store_;
  Executor& executor_;
  const Config& config_;
  Parts parts_;
  cluster::Loaded loaded_;  // scratch, reused
  cluster::Effect effect_;  // scratch, reused
};

}  // namespace cartwheel::server
