// One read's life at its coordinator: which nodes it asks, what the client is answered, and which
// owners turn out to lack a part of that answer ("Dynamo", section 4.5; read repair: section 5).
// Riak's riak_kv_get_core is the model.
//
// The answer is the merge of all that came: what one replica does not have never hides what
// another has. It is decided once. Answers that come later are merged too, so that in the end every
// owner that answered less than the whole gets a Repair.
//
// A node that is no owner counts to R in place of an owner that cannot be reached, which it may
// have stood in for; never in place of one that is merely slow, or rebuilds. Where the caller is
// going to write what it reads, such a node counts only if it has a record of the key.
//
// An owner that rebuilds its data may hold what was deleted long ago, and may lack what it had
// acknowledged before. So its answer does not count to R, and is merged only when there is no
// better way: fewer than R complete owners answered (those that stand in may never have heard of
// the key), or only it has what this session has seen. Then the outcome says degraded.
//
// Time is monotonic microseconds and never goes back from call to call.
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
  // kTooFew: the level that was not reached, how far it was, and what it asked for.
  Level level = Level::kR;
  int reached = 0;
  int needed = 0;
  // kAnswered:
  bool degraded = false;        // replicas that rebuild had to be counted or merged
  bool session_missed = false;  // the session has seen a write that no answer has
  bool without_owner = false;   // only stand-ins answered: a node with the key may be away

  bool operator==(const ReadOutcome&) const = default;
};

// The outcome of a read whose answer at this node has not been kept.
inline constexpr ReadOutcome kNothingRead{
    .kind = ReadOutcome::Kind::kTooFew, .level = Level::kR, .reached = 0, .needed = 1};

class ReadQuorum {
 public:
  struct Options {
    // When one more node is asked although none has failed: about the 95th percentile of answers.
    int64_t hedge_after_us = 10'000;
    // A peer that has not answered by then is passed over, and no longer waited for after the
    // reply. One that is known to be silent is given hedge_after_us.
    int64_t rpc_timeout_us = 250'000;
    // After this time the read gets its outcome, even if answers are missing.
    int64_t deadline_us = 1'000'000;
    bool needs_majority = false;   // the read is for a decision
    bool needs_knowledge = false;  // a stand-in without a record does not count
  };

  struct Answer {
    const Container* container = nullptr;  // nullptr: no record. Borrowed for the call
    bool complete = true;                  // not rebuilding
    ActorId actor{};                       // its incarnation, which a repair has to name
    std::span<const Dot> received;         // those of session_dots() that it has received
    // Instead of a container: the replica has the same as this other node. Both are complete.
    NodeId same_as = kNoNode;
  };

  // Ask the node for its container (the coordinator itself may be one).
  struct Send {
    NodeId node;
    bool operator==(const Send&) const = default;
  };
  // The owner lacks something of merged().
  struct Repair {
    NodeId node;
    ActorId actor;
    bool operator==(const Repair&) const = default;
  };
  // ReadOutcome: once, when outcome() is there.
  using Output = std::variant<Send, ReadOutcome, Repair>;
  using Outputs = boost::container::small_vector<Output, 4>;

  // `best_first`: all owners and some fallbacks in the order in which they are to be asked, the
  // healthy ones before the others. Levels are valid.
  ReadQuorum(std::span<const Candidate> best_first, const Levels& levels, const Context& session,
             const Options& options, int64_t now_us);

  // The dots to ask about with every Send. Empty if the session has not seen the key.
  const DotList& session_dots() const { return session_dots_; }

  // Only the first answer of a node counts, and none that was not asked for.
  void Answered(NodeId node, const Answer& answer, int64_t now_us);
  // No answer can come any more: not connected, the connection broke, or it refused.
  void Lost(NodeId node, int64_t now_us);
  // A part of the node's answer has come, so its timeout and the read's deadline begin again.
  void Prolong(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  // Gives the node more time to answer, if it is awaited. kNoNode stands for all nodes.
  void Postpone(int64_t by_us, NodeId node);
  // When OnTime has something to do; nullopt: nothing any more.
  std::optional<int64_t> NextDeadline() const;

  // Call when the owners change, but not once there is an outcome. Earlier answers count no more,
  // and R of the new candidates are asked.
  void Restart(std::span<const Candidate> best_first, int64_t now_us);

  // What to do since the last call, in order.
  Outputs TakeOutputs();
  bool HasOutputs() const { return !outputs_.empty(); }

  const std::optional<ReadOutcome>& outcome() const { return outcome_; }
  // The read has its outcome, waits for no node, and has output its repairs. Later answers are
  // ignored.
  bool IsOver() const { return over_; }
  // Whether the merge so far is what this complete node answered.
  bool Knows(NodeId node) const;
  // Whether every node that could know of the key has answered.
  bool HaveAllAnswered() const;
  // Whether fewer than R owners have answered.
  bool IsSloppy() const { return Count(&Asked::Answered).owners < levels_.r; }
  // Valid until the next call that is not const.
  const Container& merged() const { return merged_.get(); }

 private:
  struct Asked {
    enum class State : uint8_t { kWaiting, kSilent, kFailed, kBlank, kAnswered };
    NodeId node;
    bool owner;
    bool healthy;  // when it was asked
    int64_t silent_at_us;
    State state = State::kWaiting;
    bool complete = false;
    bool has_record = false;
    bool is_blank = false;  // it knows of no write to the key
    ActorId actor{};
    // The number of the merge (merge_) that its answer was equal to, or kLacking if there was none.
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

  // What replicas that rebuild have answered.
  struct Rebuilding {
    OwnedContainer all;  // together
    DotList received;    // the session's dots that the owners among them have received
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
  // Whether fewer than R complete owners have answered, and an answer of a rebuilding one is
  // unmerged.
  bool TooFewOwners() const;
  bool SessionKnown(const Container& merged) const;
  void Take(Asked& asked, const Container& container);
  // Returns the number of the merge if the container is equal to it, or else kLacking.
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
  Levels levels_;  // asked_for_, fitted to the number of owners
  Options options_;
  int64_t hedge_at_us_;
  int64_t deadline_us_;
  bool hedged_ = false;
  bool has_asked_all_ = false;
  bool asks_no_more_ = false;  // the deadline has passed
  bool over_ = false;
  DotList session_dots_;
  DotList unconfirmed_;  // session dots that no answering owner has received
  boost::container::small_vector<Candidate, 4> candidates_;  // not asked yet
  boost::container::small_vector<Asked, 4> asked_;
  OwnedContainer merged_;
  uint64_t merge_ = 1;  // the number of merged_; grows with each change of it
  bool merged_rebuilding_ = false;
  std::unique_ptr<Rebuilding> rebuilding_;  // none, nearly always: reads are many, and small
  Outputs outputs_;
  std::optional<ReadOutcome> outcome_;
};

}  // namespace cartwheel::cluster
