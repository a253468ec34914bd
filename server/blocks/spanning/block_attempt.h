// One attempt of a spanning block, at its gateway: it sends actions to the branches of their keys,
// and ends with a two-phase commit (docs/internals/spanning-blocks.md).
//
// The gateway stores nothing. If it fails at any moment, the holds time out, and the Recovery ends
// the block as its outcome says.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "server/blocks/spanning/formats.h"
#include "server/blocks/spanning/step_calls.h"

namespace cartwheel::server {

class BlockAttempt {
 public:
  // The references must outlive this object. `head` has the block's id, age and scope.
  BlockAttempt(StepCalls& calls, StepHead head, const CallOptions& options)
      : calls_(calls), head_(std::move(head)), options_(options) {}

  // Runs the actions in one round trip, those on one key in their order. Returns a reply for each.
  // After a failure they are all errors.
  Task<std::vector<Reply>> Run(std::span<const Action> actions);
  Task<Reply> Run(const Action& action);
  // As Run, but also on paused keys, and under either of their names.
  Task<std::vector<Reply>> RunOnAnyKeys(std::span<const Action> actions);
  // Runs KEYS, SCAN or the like. It shows the block's own changes. Other
  // writes of keys that match its pattern wait from then on.
  Task<Reply> Walk(KeyspaceRequest request, cluster::Database database, resp::Protocol protocol);
  // Deletes all keys of the databases, or does to them what `refill` says. All commands on them
  // wait until that is done.
  Task<bool> Flush(cluster::DatabaseSet databases, Refill refill = {});

  // Makes the attempt fail, unless it has failed before.
  void Fail(Reply error);
  bool has_failed() const { return failure_.has_value(); }
  bool has_changes() const;
  // The client's keys that the block has used.
  std::vector<StoredKey> keys() const;
  // Commits the block, or aborts it after a failure. Returns nullopt if all changes are made.
  // Otherwise nothing was done, unless the status is kUncertain. After kRetry another attempt may
  // succeed.
  Task<std::optional<Reply>> End();
  // Keeps the holds from timing out.
  void Beat();

  const cluster::Routing& routing() const { return calls_.routing(); }
  bool no_touch() const { return options_.no_touch; }

 private:
  struct Part {
    cluster::Partition partition = 0;  // of its first key
    std::set<StoredKey> keys{};
    bool has_changes = false;
    bool may_have_intents = false;  // on all its keys; the anchor has them only on flush keys
  };

  Task<bool> HoldPattern(cluster::DatabaseSet databases, std::string_view pattern);
  size_t PartOf(cluster::Partition partition);
  StepHead HeadOf(StepKind kind, size_t part) const;
  BlockStep StepOf(StepKind kind, size_t part) const;
  std::vector<BlockStep> ForIntents(StepKind kind, size_t part) const;
  void NoteRefusals(std::span<const Reply> replies);
  Task<bool> ConfirmReads();
  Task<bool> CommitChanges();
  Task<Verdict> FindVerdict(const StoredKey& outcome, const StoredKey& with_intent);
  std::vector<StoredKey> FlushKeysOf(size_t part) const;
  Task<bool> ApplyIntents();
  void Abort();

  StepCalls& calls_;
  StepHead head_;
  const CallOptions& options_;
  std::vector<Part> parts_;  // one for each branch
  std::optional<Reply> failure_;
  cluster::DatabaseSet flushed_;
  uint32_t beats_ = 0;
  uint64_t random_state_ = head_.branch.block;
};

}  // namespace cartwheel::server
