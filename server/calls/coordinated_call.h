// The state of one call whose keys this node coordinates, and the table of all such calls that are
// under way.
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
#include "server/calls/dirty_quorum_reads.h"
#include "server/calls/kept_command.h"
#include "server/calls/origin.h"
#include "server/calls/pending_writes.h"
#include "server/calls/unreleased_reads.h"
#include "server/execute/block_step.h"
#include "server/execute/executor.h"
#include "server/table/command.h"
#include "storage/check.h"

namespace cartwheel::server {

// Whether a write with this ordering goes to its key's coordinator, and is no decision: its gateway
// does not keep it for another attempt.
constexpr bool IsPlainWrite(Ordering ordering) {
  return ordering > Ordering::kMerges && ordering < Ordering::kLinearizable;
}

// The state that a call has only while it needs the term of its team.
struct CallTerm {
  int64_t until_us = 0;                   // the time at which the wait for a term ends
  cluster::Term term = cluster::kNoTerm;  // the term of the team of the call's first key
  bool has_read = true;
};

// What the reads of a call have found.
struct CallReads {
  // Says whether the answers lack a write of a key that the client's connection has seen. With
  // kByAllNodes, all nodes have answered and all lack the write. With kBySomeNodes, the nodes that
  // have answered lack it, but other nodes have not answered.
  enum class Missed : uint8_t { kNothing, kByAllNodes, kBySomeNodes };

  const cluster::Container& MergedOf(size_t key) const {
    return only == nullptr ? merged[key].get() : *only;
  }

  size_t awaited = 0;
  // The merged answers for each key. A call with a single key uses `only` instead, unless the call
  // has to keep the answer while it waits.
  std::vector<cluster::OwnedContainer> merged;
  // The merged answer of a call with a single key. It is valid only while the ReadDone is handled.
  const cluster::Container* only = nullptr;
  std::optional<cluster::ReadOutcome> failure;
  Writers writers;
  ShownEntries shown;
  cluster::IntentState intent = cluster::IntentState::kNone;  // on any of the keys
  Missed missed = Missed::kNothing;
  int64_t awaits_copy_until_us = 0;  // when the wait for another region's copy ends
  bool has_asked_twice = false;      // the read was repeated after Missed::kByAllNodes
  // Whether the call's changes depend on what it reads. The empty answer of a stand-in then does
  // not count for the quorum (docs/internals/versions.md: R14).
  bool needs_knowledge = false;
  bool is_uncommitted = false;  // a read has shown a change that is not committed yet
  bool is_sloppy = false;       // fewer than R owners answered
  bool is_too_large = false;    // this node is no owner of a key that is too large to fetch
  bool found_none_without_owner = false;  // only stand-ins answered, and they lack a key
};

// The fields of a call that are reset when the call ends. The other fields of CoordinatedCall keep
// their buffers, which the next call reuses.
struct CallProgress {
  CallId id = 0;
  CallStage stage = CallStage::kNew;
  const Command* command = nullptr;
  CallOptions options;
  Access access = Access::kRead;
  Ordering ordering = Ordering::kMerges;
  std::unique_ptr<cluster::SeenOfKeys>
      seen;  // what a client of another node has seen of the keys, or nullptr
  std::optional<CallTerm> under_term;
  cluster::NodeId relay_to = cluster::kNoNode;  // in the stage kIsRelayed
  int64_t refused_us = 0;                       // when the node of its last relay has refused it
  std::unique_ptr<StepHead> step;               // if the call is a step of a spanning block
  int64_t met_block_ms = 0;  // when the call first found a hold or an intent in its way
  CallReads reads;
  std::unique_ptr<SlicedWrite> sliced;
  CallResult result;
  size_t reply_bytes = 0;  // of `result` when that went to PendingWrites
  bool has_passed_intent = false;
  bool has_changed_keys = false;
  bool has_fenced_first_attempt = false;  // see second_attempt.h
  // Whether the call has already waited once for another read of its key
  // (PageWorkWaiters::IsBehindCatchUp).
  bool has_followed_read = false;
  int rounds = 0;  // how often an atomic block has asked for more keys
};

struct CoordinatedCall : CallProgress {
  void Enter(CallStage next) {
    storage::Check(MayFollow(stage, next), "the stages of a call follow each other in order");
    stage = next;
  }
  // Finish and Fail complete the call's reply, and return kHasReply as the next stage. If
  // `uncommitted` is true, the reply is valid only if the commit of this turn succeeds.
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
    while (partitions.size() <= key)
      partitions.push_back(cluster::PartitionOfKey(request.keys[partitions.size()].key));
    return partitions[key];
  }

  // Whether the call is a read, and no script.
  bool only_reads() const { return access == Access::kRead && ordering == Ordering::kNone; }
  // A step is a decision itself, but may carry out plain commands.
  Ordering ordering_of_client() const { return step == nullptr ? ordering : step->ordering; }
  // Whether the command names one key, and has used no other.
  bool has_one_key() const { return request.keys.size() == 1 && request.more_keys.empty(); }
  // Returns what the client has seen of the key, or nullptr if it has seen nothing.
  const cluster::Seen* SeenOf(size_t key) const;

  KeptCommand kept;
  std::vector<std::string_view> args;  // views into `kept`
  OperationRequest request;            // borrows from `args`
  mutable std::vector<cluster::Partition>
      partitions;  // of the first keys, as PartitionOf needs them
};

// See second_attempt.h.
inline bool IsSecondAttempt(const CoordinatedCall& call) {
  return call.options.is_second_attempt;
}

// Whether the call is a blind write, and neither under a term nor a second attempt.
inline bool IsSloppyBlindWrite(const CoordinatedCall& call) {
  return call.access == Access::kBlindWrite && !call.under_term && !IsSecondAttempt(call);
}

// A call leaves this table once it has run, and its object is reused. So while no call has to wait,
// one object serves all commands.
class CallTable {
 public:
  // Adds a call with a copy of `args`. Each call gets a larger id than all earlier calls.
  CoordinatedCall& Add(const Origin& origin, const Command& command, Args args,
                       const CallOptions& options);
  void Remove(CoordinatedCall& call);
  CoordinatedCall* Find(CallId id) const {
    const auto found = calls_.find(id);
    return found == calls_.end() ? nullptr : found->second.get();
  }
  CoordinatedCall& at(CallId id) const { return *calls_.at(id); }
  const auto& all() const { return calls_; }
  CallId next_id() const { return next_id_; }

  // Returns the atomic block that is running or paused, or nullptr if there is none. If
  // Coordinator::NextBlock returns more blocks meanwhile, this stays the first one.
  const CoordinatedCall* running_block() const { return running_block_; }
  void SetRunningBlock(const CoordinatedCall* call) { running_block_ = call; }

 private:
  boost::unordered_flat_map<CallId, std::unique_ptr<CoordinatedCall>> calls_;
  std::vector<std::unique_ptr<CoordinatedCall>> spares_;
  CallId next_id_ = 1;
  const CoordinatedCall* running_block_ = nullptr;
};

struct CallCounts {
  // `lone_reads` counts the keys of local reads. `asked_reads` counts the keys of the reads that
  // have asked a quorum.
  uint64_t lone_reads = 0;
  uint64_t asked_reads = 0;
  uint64_t updates_without_read = 0;
  uint64_t decisions = 0;
  // The sloppy commands of this node's clients, by cause.
  uint64_t sloppy_without_majority = 0;
  uint64_t writes_without_majority = 0;  // among these
  uint64_t sloppy_by_wish = 0;  // DYN.SET, R 1, and W 1 or `dyn-undecided` before a cut is certain
  uint64_t sloppy_in_upgrade = 0;
  // The commands that have run here without a write that their client has seen in another region.
  uint64_t sloppy_behind_region = 0;
  uint64_t undecided_writes = 0;  // the decisions that have run here without a majority
  uint64_t relayed = 0;           // the calls that this node has passed on for another gateway
  uint64_t late_commands = 0;     // commands refused because CallOptions::until_us had passed
};

}  // namespace cartwheel::server
