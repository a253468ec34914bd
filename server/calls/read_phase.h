// Reads the keys of a call from their replicas, and merges the answers. A command that only reads
// is answered from the merged answers. An update first merges them into this node's replica, where
// the update then runs. A read of a large collection does the same.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/coordinator/node.h"
#include "resp/reply_writer.h"
#include "server/calls/coordinated_call.h"
#include "server/calls/freshness.h"
#include "server/calls/holds.h"
#include "server/calls/page_work_waiters.h"
#include "server/calls/region_copy_timeouts.h"
#include "server/calls/term_phase.h"
#include "server/config/config.h"
#include "server/execute/executor.h"

namespace cartwheel::server {

// What a local read has found besides its reply. The caller reuses the object.
struct LocalRead {
  ReplySummary summary;
  ShownEntries shown;
  cluster::Partition partition = 0;  // of its first key, if `shown` is not empty
};

class ReadPhase {
 public:
  struct Parts {
    const CallTable& calls;
    Freshness& freshness;
    DirtyQuorumReads& dirty;
    PageWorkWaiters& queue;
    OpenKeyWaiters& quiet;
    Holds& holds;
    TermPhase& terms;
    CallCounts& counts;
  };

  // All references must outlive this object.
  ReadPhase(cluster::Node& node, cluster::Replica& store, Executor& executor, const Config& config,
            const Parts& parts)
      : node_(node), store_(store), executor_(executor), config_(config), parts_(parts) {}

  // Answers a read from this replica alone, or returns false. See Coordinator::ReadLocally.
  bool ReadLocally(const Command& command, Args args, const CallOptions& options, cluster::Time now,
                   resp::ReplyWriter& reply, LocalRead& read);
  // With `names_keys`, result.seen names even a single key, as the read is one of several.
  bool ReadForPeer(const Command& command, Args args, const CallOptions& options,
                   const cluster::SeenOfKeys& seen, cluster::Time now, bool names_keys,
                   CallResult& result, ShownEntries& shown);
  // The same for a read that is a call already. Returns its next stage, or nullopt if it has to ask
  // other nodes.
  std::optional<CallStage> ReadCallLocally(CoordinatedCall& call, cluster::Time now);
  // Whether the call is a read-only script of this node's client that can run at once, because the
  // lease covers all of its keys. If so, they count as read.
  bool ReadsBlockLocally(CoordinatedCall& call, cluster::Time now);

  CallStage Begin(CoordinatedCall& call, cluster::Time now);
  // Returns the call if `done` ends the last of its reads, or else nullptr.
  CoordinatedCall* On(const cluster::ReadDone& done);
  CallStage OnHasRead(CoordinatedCall& call, cluster::Time now);

  void AwaitLease(const CoordinatedCall& call, cluster::Time now);
  // Returns the calls in the stage kAwaitsLease whose leases have come, or are not going to.
  std::vector<CallId> TakeAfterLeases(cluster::Time now);

  void AwaitCopy(const CoordinatedCall& call) { awaiting_copies_.push_back(call.id); }
  // Removes and returns the calls in the stage kAwaitsCopy that have to read again now, because
  // some copy has arrived or their wait has ended.
  std::vector<CallId> TakeAfterCopies(cluster::Time now);
  int64_t NextDeadline() const;
  void OnCommit(bool committed);

 private:
  // One of the reads that a call waits for.
  struct Part {
    CallId call;
    size_t key;
  };

  bool ParseLocalRead(const Command& command, Args args, const CallOptions& options,
                      cluster::Time now);
  template <typename Learn>
  std::optional<ReplySummary> RunOnReplica(OperationRequest& request, const Learn& learn,
                                           cluster::Time now, resp::ReplyWriter& reply);
  bool IsOfOneTeam(const OperationRequest& request) const;
  bool NeedsKnowledge(const CoordinatedCall& call) const;
  bool DoubtsOwnCopy(const CoordinatedCall& call, size_t key, cluster::Time now) const;
  bool MayReadLocally(CoordinatedCall& call, cluster::Time now);
  bool IsLeaseComing(const CoordinatedCall& call, cluster::Time now) const;
  std::optional<CallStage> CheckOutcome(CoordinatedCall& call, cluster::Time now);
  bool AwaitsCopy(CoordinatedCall& call, cluster::Time now);
  static std::optional<CallStage> CheckSession(CoordinatedCall& call);
  void NoteUncommitted(CoordinatedCall& call);
  void Borrow(const cluster::KeyRef& ref, const cluster::Container& merged);
  bool NeedsMerge(const CoordinatedCall& call, size_t key);
  bool MeetsOpenKey(const CoordinatedCall& call, cluster::Time now);
  std::optional<CallStage> TakeIntoReplica(CoordinatedCall& call, cluster::Time now);
  CallStage WithoutMerge(CoordinatedCall& call, cluster::Refusal refusal);
  CallStage Answer(CoordinatedCall& call, cluster::Time now);

  cluster::Node& node_;
  cluster::Replica& store_;
  Executor& executor_;
  const Config& config_;
  Parts parts_;
  boost::unordered_flat_map<cluster::RequestId, Part> awaited_;
  // The calls whose reads have shown changes that this turn has yet to commit.
  std::vector<CallId> read_uncommitted_;
  std::vector<CallId> awaiting_leases_;
  int64_t look_at_leases_us_ = INT64_MAX;
  std::vector<CallId> awaiting_copies_;
  RegionCopyTimeouts given_up_;
  // How many copies the node had applied when TakeAfterCopies last looked.
  uint64_t copies_applied_ = 0;
  cluster::Loaded loaded_;                        // scratch, reused
  OperationRequest local_request_;                // scratch, reused
  std::vector<const cluster::Container*> known_;  // scratch, reused
};

}  // namespace cartwheel::server
