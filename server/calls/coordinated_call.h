// A call whose keys this node coordinates, and the table of those that are under way.
#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/coordinator/read_quorum.h"
#include "cluster/record/owned_container.h"
#include "server/calls/call_options.h"
#include "server/calls/call_stage.h"
#include "server/calls/kept_command.h"
#include "server/calls/origin.h"
#include "server/calls/pending_writes.h"
#include "server/execute/executor.h"
#include "server/table/command.h"
#include "storage/check.h"

namespace cartwheel::server {

// Whether such a write goes to its key's coordinator, and goes on without a majority.
constexpr bool IsPlainWrite(Ordering ordering) {
  return ordering == Ordering::kAtCoordinator || ordering == Ordering::kLikeKey;
}

// What a call has that is a decision.
struct CallTerm {
  int64_t until_us = 0;                   // it waits for a term no longer
  cluster::Term term = cluster::kNoTerm;  // of the team of its first key
  bool has_read = true;
};

// What the reads of a call have found.
struct CallReads {
  // Whether the nodes that answered lack what the client's connection has seen of a key.
  enum class Missed : uint8_t { kNothing, kByAllNodes, kBySomeNodes };

  const cluster::Container& MergedOf(size_t key) const {
    return only == nullptr ? merged[key].get() : *only;
  }

  size_t awaited = 0;
  std::vector<cluster::OwnedContainer> merged;  // by key, if there are several
  const cluster::Container* only = nullptr;     // of the one key, while its event is handled
  std::optional<cluster::ReadOutcome> failure;
  Missed missed = Missed::kNothing;
  int64_t awaits_copy_until_us = 0;       // from another region
  bool has_asked_twice = false;           // because the session was missed
  bool needs_knowledge = false;           // the call's changes rest on them (docs/versions.md: R14)
  bool is_uncommitted = false;            // one of them has shown a change of this turn
  bool is_sloppy = false;                 // fewer than R owners answered
  bool is_too_large = false;              // a key cannot be borrowed
  bool found_none_without_owner = false;  // so the key's owners may have it
};

// All of a call but its buffers, which the next call takes over.
struct CallProgress {
  CallId id = 0;
  CallStage stage = CallStage::kNew;
  const Command* command = nullptr;
  CallOptions options;
  Access access = Access::kRead;
  Ordering ordering = Ordering::kMerges;
  std::unique_ptr<cluster::SeenOfKeys>
      seen;  // by a client of another node, if it has seen anything
  std::optional<CallTerm> decision;
  CallReads reads;
  std::unique_ptr<SlicedCopy> copy;
  CallResult result;
  bool has_run = false;  // its operation has met the data
  bool has_changed_keys = false;
  bool skips_read = false;         // a plain update at a coordinator that is current
  bool has_followed_read = false;  // it was parked behind a read that catches up
  uint8_t line_keys = 0;           // it stands in the lines of so many of its first keys
  int rounds = 0;                  // of a block: how often it has asked for keys
  mutable std::optional<cluster::Partition> first_partition;  // PartitionOf asks it once
};

struct CoordinatedCall : CallProgress {
  void Enter(CallStage next) {
    storage::Check(MayFollow(stage, next), "the stages of a call follow each other in order");
    stage = next;
  }
  // These two set the reply, and return the next stage. With `uncommitted` the reply says what only
  // the commit of this turn makes true.
  CallStage Finish(bool uncommitted) {
    result.reply.uncommitted = uncommitted;
    return CallStage::kHasReply;
  }
  CallStage Fail(Reply error) {
    result.reply = std::move(error);
    return Finish(false);
  }
  CallStage Fail(std::string_view error) { return Fail(ErrorReply(error)); }

  cluster::Partition PartitionOf(size_t key) const {
    if (key != 0) return cluster::PartitionOfKey(request.keys[key].key);
    if (!first_partition) first_partition = cluster::PartitionOfKey(request.keys[0].key);
    return *first_partition;
  }

  // Whether the command names one key, and has used no other.
  bool has_one_key() const { return request.keys.size() == 1 && request.more_keys.empty(); }
  // Returns what the client has seen of the key, or nullptr if it has seen nothing.
  const cluster::Seen* SeenOf(size_t key) const;

  KeptCommand kept;
  std::vector<std::string_view> args;  // views into `kept`
  OperationRequest request;            // borrows from `args`
};

// A call that has run keeps nothing here. So while all is well one object serves all commands.
class CallTable {
 public:
  // Later calls have larger ids.
  CoordinatedCall& Add(const Origin& origin, const Command& command, Args args,
                       const CallOptions& options);
  void Remove(CoordinatedCall& call);
  CoordinatedCall* Find(CallId id) const {
    const auto found = calls_.find(id);
    return found == calls_.end() ? nullptr : found->second.get();
  }
  CoordinatedCall& at(CallId id) const { return *calls_.at(id); }
  const auto& all() const { return calls_; }

  // The block that was given out first and has not ended, or nullptr.
  const CoordinatedCall* running_block() const { return running_block_; }
  void SetRunningBlock(const CoordinatedCall* call) { running_block_ = call; }

 private:
  boost::unordered_flat_map<CallId, std::unique_ptr<CoordinatedCall>> calls_;
  std::vector<std::unique_ptr<CoordinatedCall>> spares_;
  CallId next_id_ = 1;
  const CoordinatedCall* running_block_ = nullptr;
};

struct CallCounts {
  uint64_t lone_reads = 0;  // of keys, as the next
  uint64_t asked_reads = 0;
  uint64_t updates_without_read = 0;
  uint64_t decisions = 0;
  uint64_t undecided_writes = 0;  // they went on without the decider that they wanted
  uint64_t late_commands = 0;     // they would have changed something after their time
};

}  // namespace cartwheel::server
