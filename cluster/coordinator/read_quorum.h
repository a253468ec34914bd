// The state of one read at its coordinator: which nodes it asks, what the client is answered, and
// which owners turn out to lack a part of that answer ("Dynamo", section 4.5; read repair: section
// 5). Riak's riak_kv_get_core is the model.
//
// The client's answer is the merge of the replicas' answers, so a write that one replica lacks
// still shows if another one has it. The outcome is decided once. Answers that come later are
// merged too, and in the end every owner whose answer lacks a part of the merge gets a Repair.
//
// A fallback counts towards R only in place of an owner that cannot be reached, since it may have
// taken writes for that owner. It never replaces an owner that is merely slow, or that rebuilds. If
// the caller is going to write what it reads, a fallback counts only if it has a record of the key.
//
// An owner that rebuilds may hold values that were deleted long ago, and may lack writes that it
// had acknowledged. So its answer normally does not count towards R and is not merged. It is used
// only if fewer than R complete owners have answered (stand-ins may never have heard of the key),
// or if no other answer has a write that the client has seen. The outcome is then `degraded`.
//
// Times are in microseconds of the monotonic clock, and never go back from one call to the next.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/owned_container.h"

namespace cartwheel::cluster {

struct ReadOutcome {
  enum class Kind : uint8_t { kAnswered, kTooFew };

  Kind kind = Kind::kAnswered;
  // For kTooFew: `level` is the level that was missed, `reached` is the number of answers that
  // counted towards it, and `needed` is the number that it requires.
  Level level = Level::kR;
  int reached = 0;
  int needed = 0;
  // The next three fields are for kAnswered.
  bool degraded = false;        // the answers of rebuilding replicas had to be counted or merged
  bool session_missed = false;  // the client has seen a write that none of the answers has
  bool without_owner = false;   // only stand-ins answered, so an absent owner may have the key

  bool operator==(const ReadOutcome&) const = default;
};

// The outcome of a read or listing that fails at its coordinator, for example because the
// coordinator's own answer showed changes whose commit failed.
inline constexpr ReadOutcome kNothingRead{
    .kind = ReadOutcome::Kind::kTooFew, .level = Level::kR, .reached = 0, .needed = 1};

class ReadQuorum {
 public:
  struct Options {
    // If the read has no outcome after this time, it asks one more node although none has failed (a
    // hedged request). The default is about the 95th percentile of the time that an answer takes.
    int64_t hedge_after_us = 10'000;
    // A peer that has not answered after this time counts as silent: the read asks another node
    // instead, and once it has an outcome it no longer waits for the peer. A peer that was not
    // healthy when it was asked gets only hedge_after_us.
    int64_t rpc_timeout_us = 250'000;
    // After this time the read gets its outcome, even if answers are missing.
    int64_t deadline_us = 1'000'000;
    bool needs_majority = false;   // the read is for a decision, so it needs a majority of owners
    bool needs_knowledge = false;  // a stand-in without a record of the key does not count
  };

  struct Answer {
    // The replica's copy, or nullptr if it has no record. It need be valid only during the call.
    const Container* container = nullptr;
    bool complete = true;           // the replica is not rebuilding
    ActorId actor{};                // the replica's actor, which a Repair has to name
    std::span<const Dot> received;  // those of session_dots() that the replica has received
    // Set instead of `container` if the replica has the same copy as the node `same_as`, which has
    // answered before. Both replicas must be complete.
    NodeId same_as = kNoNode;
  };

  // Tells the caller to ask `node` for its container. The node may be the coordinator itself.
  struct Send {
    NodeId node;
    bool operator==(const Send&) const = default;
  };
  // Tells the caller to send merged() to the owner `node`, whose answer lacked a part of it.
  struct Repair {
    NodeId node;
    ActorId actor;
    bool operator==(const Repair&) const = default;
  };
  // An instruction for the caller. A ReadOutcome is output once, at the moment when outcome() is
  // set.
  using Output = std::variant<Send, ReadOutcome, Repair>;
  using Outputs = boost::container::small_vector<Output, 4>;

  // `best_first` lists all owners and some fallbacks in the order in which they are to be asked,
  // the healthy ones first. `session` is what the client has seen of the key. `levels` must pass
  // Validate.
  ReadQuorum(std::span<const Candidate> best_first, const Levels& levels, const Context& session,
             const Options& options, int64_t now_us);

  // The dots of writes that the client has seen. With each Send the caller asks the node which of
  // them it has received. The list is empty if the client has not seen the key.
  const DotList& session_dots() const { return session_dots_; }

  // Takes the answer of `node`. A second answer, or one from a node that was not asked, is ignored.
  void Answered(NodeId node, const Answer& answer, int64_t now_us);
  // Call when `node` will not answer: it has no link, its link has broken, or it has refused.
  void Lost(NodeId node, int64_t now_us);
  // Call when a part of the node's answer has come. The node's timeout and the read's deadline then
  // begin again.
  void Prolong(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  // Extends the timeout of `node` by `by_us`, and the read's deadline too if the read waits for
  // that node. kNoNode means all nodes.
  void Postpone(int64_t by_us, NodeId node);
  // Returns when OnTime has work next, or nullopt if the read is over.
  std::optional<int64_t> NextDeadline() const;

  // Begins the read again: it forgets all earlier answers, and asks R of the new candidates. Call
  // when the owners change, but not after the read has an outcome.
  void Restart(std::span<const Candidate> best_first, int64_t now_us);

  // Returns the instructions that have gathered since the last call. The caller carries them out in
  // this order.
  Outputs TakeOutputs();
  bool HasOutputs() const { return !outputs_.empty(); }

  const std::optional<ReadOutcome>& outcome() const { return outcome_; }
  // Whether the read has its outcome, waits for no node, and has output its repairs. Later answers
  // are then ignored.
  bool IsOver() const { return over_; }
  // Whether `node` is a complete replica whose answer is equal to the current merged().
  bool Knows(NodeId node) const;
  // Whether all candidates have been asked, and all of them have answered.
  bool HaveAllAnswered() const;
  // Whether fewer than R owners have answered.
  bool IsSloppy() const { return Count(&Asked::Answered).owners < levels_.r; }
  // Returns the merge of the answers so far. The reference is valid until the next non-const call.
  const Container& merged() const { return merged_.get(); }

 private:
  struct Asked {
    enum class State : uint8_t { kWaiting, kSilent, kFailed, kBlank, kAnswered };
    NodeId node;
    bool owner;
    bool healthy;  // whether the node was healthy when it was asked
    int64_t silent_at_us;
    State state = State::kWaiting;
    bool complete = false;
    bool has_record = false;
    bool is_blank = false;  // the node's answer shows no write to the key at all
    ActorId actor{};
    // The value of merge_ at which merged_ was equal to this node's answer. It is kLacking if the
    // answer lacked a part of merged_ when it came.
    uint64_t merge = 0;

    bool Answered() const { return state == State::kAnswered; }
    bool Counts() const { return Answered() && complete; }
    bool MayCount() const { return Counts() || state == State::kWaiting; }
    bool OutOfReach() const {
      return state == State::kFailed || state == State::kSilent ||
             (state == State::kWaiting && !healthy);
    }
  };
  static constexpr uint64_t kLacking = 0;

  // The answers of replicas that rebuild. They are kept apart from merged_ until they are needed.
  struct Rebuilding {
    OwnedContainer all;  // the merge of these answers
    DotList received;    // those of session_dots() that rebuilding owners have received
    std::vector<std::pair<NodeId, OwnedContainer>> each;
  };

  struct Standing {
    int replicas = 0;
    int owners = 0;
  };

  void Ask(size_t candidate, int64_t now_us);
  bool AskNext(bool owners_only, int64_t now_us);
  const Asked* Find(NodeId node) const;
  bool IsWaiting() const;
  Standing Count(bool (Asked::*counts)() const) const;
  int OwnersOutOfReach() const;
  bool FallbacksSuffice() const;
  std::optional<ReadOutcome> ShortOf(const Standing& standing) const;
  // Whether fewer than R complete owners have answered, while there is an answer of a rebuilding
  // replica that has not been merged yet.
  bool TooFewOwners() const;
  bool SessionKnown(const Container& merged) const;
  void Take(Asked& asked, const Container& container);
  // Merges the container into merged_. Returns merge_ if the container is equal to the result, or
  // kLacking if it lacks a part of the result.
  uint64_t Merge(const Container& container);
  void Confirm(std::span<const Dot> received);
  void MergeRebuilding();
  bool RebuildingKnowSession() const;
  void AskMore(int64_t now_us);
  void Advance(int64_t now_us);
  void AdvanceAtEnd(bool deadline);
  void Decide(const ReadOutcome& outcome);
  bool Lacks(const Asked& asked) const;
  void Finish();

  void TakeCandidates(std::span<const Candidate> best_first);

  Levels asked_for_;
  Levels levels_;  // asked_for_, fitted to the number of owners, and raised for a decision
  Options options_;
  int64_t hedge_at_us_;
  int64_t deadline_us_;
  bool hedged_ = false;
  bool has_asked_all_ = false;
  bool asks_no_more_ = false;  // the deadline has passed
  bool over_ = false;
  DotList session_dots_;
  DotList unconfirmed_;  // those of session_dots_ that no answering owner has received
  boost::container::small_vector<Candidate, 4> candidates_;  // the nodes that are not asked yet
  boost::container::small_vector<Asked, 4> asked_;
  OwnedContainer merged_;
  uint64_t merge_ = 1;  // the version number of merged_; it grows whenever merged_ changes
  bool merged_rebuilding_ = false;
  // Allocated only when a rebuilding replica answers. That is rare, so the many other reads stay
  // small.
  std::unique_ptr<Rebuilding> rebuilding_;
  Outputs outputs_;
  std::optional<ReadOutcome> outcome_;
};

}  // namespace cartwheel::cluster
