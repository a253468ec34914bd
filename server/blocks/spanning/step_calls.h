// Sends the steps of spanning blocks to their coordinators, and resumes the tasks that wait for
// their replies or for a time.
#pragma once

#include <coroutine>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "server/blocks/spanning/task.h"
#include "server/calls/cluster_calls.h"
#include "server/execute/block_step.h"

namespace cartwheel::server {

struct BlockStep {
  StepHead head;                  // without the databases
  std::vector<StoredKey> keys{};  // at least one, and all of one team
  std::string body{};

  // Adds the block's record of this kind for `ref` to the keys.
  void AddRecord(cluster::BlockRecordName::Kind kind, const cluster::KeyRef& ref);
};

class StepCalls {
 public:
  // Both references must outlive this object. A task that waits here may be destroyed only if no
  // call of Resume follows.
  StepCalls(const Config& config, ClusterCalls& calls) : config_(config), calls_(calls) {}

  // Sends all steps at once, and returns their replies in the same order.
  Task<std::vector<Reply>> Call(std::span<const BlockStep> steps, const CallOptions& options);
  Task<Reply> Call(const BlockStep& step, const CallOptions& options);
  // Sends a step of ForIntents, and again while a sweep has keys left. Returns whether the intents
  // have ended.
  Task<bool> Settle(BlockStep step, const CallOptions& options);
  // Sends a step whose reply does not matter: if it is lost, a timeout or the Recovery does its
  // work.
  void Tell(const BlockStep& step, const cluster::Levels& levels);
  // Runs KEYS, SCAN or the like.
  Task<Reply> Walk(KeyspaceRequest request, CallOptions options,
                   std::vector<UnwrittenKey> unwritten, uint64_t random);
  SuspendInto Sleep(int64_t microseconds);

  // Returns steps with `head`, of the kind kApply or kErase, for the intents on `keys`. Each step
  // has keys of one team, as the teams are now. The intents of a flush are applied by kSweep.
  std::vector<BlockStep> ForIntents(const StepHead& head, std::span<const StoredKey> keys) const;

  // Sets now(), and lets the tasks go on. Returns false if there was nothing to do.
  bool Resume(cluster::Time now);
  int64_t NextDeadline() const { return sleeping_.empty() ? INT64_MAX : sleeping_.begin()->first; }

  cluster::Time now() const { return now_; }
  int64_t deadline_us() const { return config_.dyn_deadline * 1000; }
  const cluster::Routing& routing() const { return calls_.routing(); }
  // Whether a step at the partition's team in this region need not wait for a majority.
  bool HasWayTo(cluster::Partition partition) const {
    return config_.dyn_undecided || calls_.ways().To(partition, now_.monotonic_us).exists;
  }
  const cluster::Tagging& tagging() const { return calls_.router().tagging(); }
  int64_t patient_until_us() const { return calls_.router().attempts().patient_until_us(); }
  bool is_idle() const { return rounds_.empty() && sleeping_.empty(); }

 private:
  struct Round {
    std::vector<Reply> replies;
    size_t missing = 0;
    std::coroutine_handle<> task;
  };

  void Send(const BlockStep& step, const Origin& origin, CallOptions options);
  Task<std::vector<Reply>> Await(uint64_t round, size_t parts);

  const Config& config_;
  ClusterCalls& calls_;
  cluster::Time now_{};
  std::map<uint64_t, Round> rounds_;
  uint64_t last_round_ = 0;
  std::multimap<int64_t, std::coroutine_handle<>> sleeping_;
};

bool HaveAllSucceeded(std::span<const Reply> replies);
// Returns kRuns also if the reply to a kAsk is an error.
Verdict VerdictIn(const Reply& reply);

}  // namespace cartwheel::server
