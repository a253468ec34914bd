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

// Whether a write with this ordering goes to its key's coordinator, but needs no majority.
constexpr bool IsPlainWrite(Ordering ordering) {
  return ordering == Ordering::kAtCoordinator || ordering == Ordering::kLikeKey;
}

// The state that a call has only while it is a decision.
struct CallTerm {
  int64_t until_us = 0;                   // the call waits for a term until then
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
  std::vector<cluster::OwnedContainer> merged;  // the merged answers by key, if there are several
  const cluster::Container* only = nullptr;     // the same for one key, during its ReadDone
  std::optional<cluster::ReadOutcome> failure;
  Missed missed = Missed::kNothing;
  int64_t awaits_copy_until_us = 0;       // the end of the wait for another region's copy
  bool has_asked_twice = false;           // because all nodes lacked what the client has seen
  bool needs_knowledge = false;           // changes rest on these reads (docs/versions.md: R14)
  bool is_uncommitted = false;            // a read has shown a change of this turn
  bool is_sloppy = false;                 // fewer than R owners answered
  bool is_too_large = false;              // a key is too large to fetch to a node that is no owner
  bool found_none_without_owner = false;  // only stand-ins answered, and they lack a key
};

// The part of a call that is reset when the call ends. The next call reuses the buffers.
struct CallProgress {
  CallId id = 0;
  CallStage stage = CallStage::kNew;
  const Command* command = nullptr;
  CallOptions options;
  Access access = Access::kRead;
  Ordering ordering = Ordering::kMerges;
  std::unique_ptr<cluster::SeenOfKeys>
      seen;  // what a client of another node has seen of the keys, or nullptr
  std::optional<CallTerm> decision;
  CallReads reads;
  std::unique_ptr<SlicedCopy> copy;
  CallResult result;
  bool has_run = false;  // its operation has met the data
  bool has_changed_keys = false;
  bool skips_read = false;         // a plain update at a coordinator that is current
  bool has_followed_read = false;  // it was parked behind a read that catches up
  uint8_t line_keys = 0;           // how many of its first keys have it in their KeyLines
  int rounds = 0;                  // of a block: how often it has asked for keys
  mutable std::optional<cluster::Partition> first_partition;  // cached by PartitionOf
};

struct CoordinatedCall : CallProgress {
  void Enter(CallStage next) {
    storage::Check(MayFollow(stage, next), "the stages of a call follow each other in order");
    stage = next;
  }
  // Finish and Fail end the call with its reply, and return the next stage. With `uncommitted` the
  // reply is true only if the commit of this turn succeeds.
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

// A call leaves this table once it has run, and its object is reused. So while no call has to wait,
// one object serves all commands.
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

  // The first block that Coordinator::NextBlock has returned and that still runs, or nullptr.
  const CoordinatedCall* running_block() const { return running_block_; }
  void SetRunningBlock(const CoordinatedCall* call) { running_block_ = call; }

 private:
  boost::unordered_flat_map<CallId, std::unique_ptr<CoordinatedCall>> calls_;
  std::vector<std::unique_ptr<CoordinatedCall>> spares_;
  CallId next_id_ = 1;
  const CoordinatedCall* running_block_ = nullptr;
};

struct CallCounts {
  uint64_t lone_reads = 0;  // local reads; this and the next count keys
  uint64_t asked_reads = 0;
  uint64_t updates_without_read = 0;
  uint64_t decisions = 0;
  uint64_t undecided_writes = 0;  // writes that wanted a term, and went on without one
  uint64_t late_commands = 0;     // commands refused because CallOptions::until_us had passed
};

}  // namespace cartwheel::server
