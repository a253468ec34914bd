// One write's life at its coordinator, after the local replica has made it: which nodes are asked
// to store it, when the client gets its reply, and which owners need a hint ("Dynamo", sections
// 4.5, 4.6).
//
// It keeps four promises, in whatever order answers come, get lost or come twice:
//   - acknowledged means that W of the partition's owners have a stored copy, each at itself or at
//     a fallback that keeps it as a hint for it, and PW of them at themselves;
//   - it also means that each awaited owner has the copy itself, or that there is a PassOver;
//   - the outcome is decided once, and a write that was refused was not begun;
//   - for every owner without a copy by then there is a StoreHint.
//
// Copies are counted by owner, not by node: a fallback's copy ends at the owner it stands in for,
// so the two of them are worth one replica to a later read. While the partition moves there are two
// quorums, of its owners before and of those after, and each level is to be reached in both. An
// owner of one of them alone is a fallback to the other: it keeps what it has until the owners that
// remain have it.
//
// Time is monotonic microseconds and never goes back from call to call.
#pragma once

#include <array>
#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <variant>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/base/refusal.h"

namespace cartwheel::cluster {

struct WriteOutcome {
  enum class Kind : uint8_t {
    kAcknowledged,
    kUncertain,   // stored here, and maybe elsewhere; only a decision is ever taken back
    kNoReplicas,  // refused before anything was done: too few healthy nodes
    kNotStored,   // the local replica failed: nothing was done
  };

  Kind kind = Kind::kAcknowledged;
  // Unless acknowledged: the level that was not reached, how far it was, and what it asked for.
  Level level = Level::kW;
  int reached = 0;
  int needed = 0;

  bool operator==(const WriteOutcome&) const = default;
};

class WriteQuorum {
 public:
  struct Options {
    // After this time without an answer, another node is asked. It is long for a peer that works,
    // and short beside the deadline, so that there is time for three more.
    int64_t rpc_timeout_us = 250'000;
    // After this time the write gets its outcome, even if answers are missing.
    int64_t deadline_us = 1'000'000;
    // How long an awaited owner (one that may have a lease) may take once the levels are reached.
    // So a slow coordinator, or a network that is slow for all, revokes no lease.
    int64_t patience_us = 20'000;
    bool needs_majority = false;  // the write is a decision
  };

  // Ask the node to store the copy.
  struct Send {
    NodeId node;
    NodeId hint_for;  // the owner it stands in for; kNoNode: it is one itself
    bool operator==(const Send&) const = default;
  };
  // Keep the copy here until the owner has it.
  struct StoreHint {
    NodeId owner;
    bool operator==(const StoreHint&) const = default;
  };
  // The write is acknowledged without this awaited owner, whose lease is to be revoked.
  struct PassOver {
    NodeId owner;

    bool operator==(const PassOver&) const = default;
  };
  // WriteOutcome comes once, when outcome() is there.
  using Output = std::variant<Send, StoreHint, PassOver, WriteOutcome>;
  using Outputs = boost::container::small_vector<Output, 4>;

  // A write remembers at most this many healthy fallbacks, and as many that are not healthy. It
  // does not try to mend more failures than that.
  static constexpr size_t kMaxFallbacks = 8;

  // `preference_list`: owners first, with the coordinator `self` in it. Decides kNoReplicas at once
  // when it has too few healthy nodes for the levels, valid ones; otherwise the caller makes the
  // write in its own replica, or as a hint when `local_hint_for` names an owner. The hinted copy
  // counts only if that owner is not healthy: a former owner does not stand in for a healthy one.
  WriteQuorum(NodeId self, std::span<const Candidate> preference_list, const Levels& levels,
              const Options& options, int64_t now_us);

  // Call when the owners change, or a move takes a step, but not once there is an outcome. Earlier
  // acknowledgements count no more, and all owners are asked again. If local_hint_for names an
  // owner then, the copy that is here is to become a hint.
  void Restart(NodeId self, std::span<const Candidate> preference_list, int64_t now_us);

  // Ends the write as kUncertain, and asks no more nodes. Must not be called once there is an
  // outcome.
  void GiveUp();

  // Returns the owner for which the coordinator stands in, or kNoNode if it is an owner itself.
  NodeId local_hint_for() const { return local_hint_for_; }

  const Levels& levels() const { return levels_; }
  // Whether the write needs copies that are on disk (DW).
  bool wants_durable() const { return levels_.dw > 0; }

  // The result of the coordinator's own commit. Call one of these first, unless the write is
  // refused.
  void LocalStored(bool durable, int64_t now_us);
  void LocalFailed();

  // A peer has stored the copy; `durable`: on disk. May come again.
  void Acknowledged(NodeId node, bool durable, int64_t now_us);
  // The peer has not stored the copy. After kWrongActor it is asked once more, under its new actor.
  void Refused(NodeId node, Refusal refusal, int64_t now_us);
  // No answer can come any more: not connected, or the connection broke.
  void Lost(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  // Gives the node more time to answer, if it is awaited. kNoNode stands for all nodes.
  void Postpone(int64_t by_us, NodeId node);
  // When OnTime has something to do; nullopt: nothing any more.
  std::optional<int64_t> NextDeadline() const;

  // Whether an owner that answers now is quick enough to be awaited.
  bool IsInTime(int64_t now_us) const { return now_us < patient_until_us_; }

  // What to do since the last call, in order.
  Outputs TakeOutputs();
  bool HasOutputs() const { return !outputs_.empty(); }

  const std::optional<WriteOutcome>& outcome() const { return outcome_; }
  // Whether the write has its outcome and waits for no node. Later answers change nothing.
  bool IsOver() const;
  // Returns the owners whose copy neither they nor a fallback have acknowledged.
  boost::container::small_vector<NodeId, 3> OwnersWithoutCopy() const;

 private:
  // One of the N copies.
  struct Copy {
    NodeId owner;
    uint8_t quorums;
    bool healthy;  // when it was to be asked
    bool awaited;
    bool given_up;
    bool at_owner = false;
    bool at_fallback = false;
    bool durable = false;
    bool hinted = false;

    bool stored() const { return at_owner || at_fallback; }
  };
  struct Asked {
    enum class State : uint8_t { kWaiting, kSilent, kFailed, kStored };
    NodeId node;
    size_t copy;
    State state;
    bool asked_again;
    int64_t silent_at_us;
  };
  struct Standing {
    int stored = 0;
    int at_owners = 0;
    int durable = 0;
  };
  // One quorum of the present owners and, while the partition moves, one of the next owners.
  static constexpr size_t kMostQuorums = 2;
  using Standings = std::array<Standing, kMostQuorums>;

  void TakeCandidates(NodeId self, std::span<const Candidate> preference_list);
  bool Refuse(NodeId self, std::span<const Candidate> preference_list);
  Asked* Find(NodeId node);
  bool IsOwner(const Asked& asked) const { return asked.node == copies_[asked.copy].owner; }
  void Ask(NodeId node, size_t copy, int64_t now_us);
  bool AskNext(size_t copy, int64_t now_us);
  void AskForMissing(int64_t now_us);
  void AskMoreOwners(int64_t now_us);
  bool IsAwaited(size_t copy) const;
  bool IsOutOfReach(size_t copy) const;
  // Counts what is stored, or what is or may still be.
  Standings Count(bool or_may_be) const;
  Copy Expected(size_t copy) const;
  std::optional<WriteOutcome> ShortOf(const Standings& standings) const;
  std::optional<WriteOutcome> ShortOf(const Levels& levels, const Standing& standing) const;
  bool LacksOwners(const Copy& copy) const;
  void Decide(const WriteOutcome& outcome);
  void AwaitOwners(int64_t now_us);
  void Advance(int64_t now_us);
  void HintIfNeeded(Copy& copy);

  Levels levels_;  // as asked for
  std::array<std::optional<Levels>, kMostQuorums> of_quorum_;
  Options options_;
  int64_t deadline_us_;
  int64_t patient_until_us_ = INT64_MAX;  // INT64_MAX until the levels are reached
  NodeId local_hint_for_ = kNoNode;
  std::optional<size_t> local_copy_;  // the owner that the local copy counts for, if any
  bool stored_here_ = false;
  bool durable_here_ = false;
  boost::container::small_vector<Copy, 3> copies_;
  boost::container::small_vector<Asked, 3> asked_;
  boost::container::small_vector<Candidate, 4> candidates_;  // not asked yet
  Outputs outputs_;
  std::optional<WriteOutcome> outcome_;
};

}  // namespace cartwheel::cluster
