// Runs a call on this node's replica, makes its changes there, and hands them to the Node for the
// other replicas. It reads, decides and writes in one go, so updates of a key that go through the
// same node never overwrite each other. The changes of a call are one commit here.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <optional>
#include <span>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"
#include "server/calls/key_queue.h"
#include "server/calls/pending_writes.h"
#include "server/calls/term_phase.h"
#include "server/config/config.h"
#include "server/execute/executor.h"
#include "server/execute/key_view.h"

namespace cartwheel::server {

class WritePhase {
 public:
  struct Parts {
    KeyQueue& queue;
    QuietQueue& quiet;
    TermPhase& terms;
    PendingWrites& pending;
    CallCounts& counts;
  };

  // All references outlive it.
  WritePhase(cluster::Node& node, cluster::Replica& store, Executor& executor, const Config& config,
             const Parts& parts)
      : node_(node), store_(store), executor_(executor), config_(config), parts_(parts) {}

  // Returns nullopt if the call may run now, and otherwise its next stage.
  std::optional<CallStage> CheckBeforeRun(CoordinatedCall& call, cluster::Time now);
  CallStage Run(CoordinatedCall& call, cluster::Time now);
  // Makes the changes of a block that has run. The call has its reply.
  CallStage WriteBlock(CoordinatedCall& call, const KeyView& view, cluster::Time now);
  // Each slice is a write with a quorum of its own.
  CallStage WriteSlice(CoordinatedCall& call, cluster::Time now);
  // The call waits for none of its writes. `uncommitted`: as in CoordinatedCall::Finish.
  static CallStage OnWritesDone(CoordinatedCall& call, bool uncommitted);

  void Trim() {
    loaded_.Trim();
    effect_.Trim();
  }

 private:
  // What is to be made of one of a call's keys.
  struct Planned {
    size_t key;
    // Without changes it is a probe: the reply only waits for the earlier writes of the key.
    std::span<const cluster::Change> changes;
    const cluster::Seen* seen = nullptr;  // what a block's changes replace
    bool is_loaded = false;               // as in Outcome
  };
  using Plan = boost::container::small_vector<Planned, 2>;
  using RequestIds = boost::container::small_vector<cluster::RequestId, 2>;

  bool MayAnswerUnchanged(const CoordinatedCall& call, const Outcome& outcome) const;
  CallStage WriteFirstAttempt(CoordinatedCall& call, cluster::Time now);
  void AddProbe(const CoordinatedCall& call, Plan& plan);
  CallStage Write(CoordinatedCall& call, const Plan& plan, cluster::Decision decision,
                  Notices notices, cluster::Time now);
  std::optional<Reply> BeginQuorums(const CoordinatedCall& call, const Plan& plan,
                                    cluster::Time now, RequestIds& ids);
  CallStage MakeAll(CoordinatedCall& call, const Plan& plan, const RequestIds& ids,
                    cluster::Decision decision, cluster::Time now);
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
