// Follows one write at its coordinator, after the local replica has made the write. It decides
// which nodes are asked to store the write, when the client gets its reply, and which owners need a
// hint ("Dynamo", sections 4.5, 4.6).
//
// It keeps four promises, in whatever order answers come, get lost or come twice:
//   - A write is acknowledged only if copies for W owners are stored, each at that owner or at a
//     fallback with a hint for that owner. PW of these copies are at the owners themselves.
//   - By then each *awaited* owner (one that may have a lease) has the copy, or has a PassOver.
//   - The outcome is decided once, and a write that was refused was not begun.
//   - A StoreHint is put out for each owner whose copy is not stored and is no longer waited for.
//
// Copies are counted by owner, not by node: a fallback later hands its copy to the owner for which
// it stands in, so these two nodes are worth one replica to a later read. While the partition
// moves, its old owners and its new owners are two quorums, and each level (W, PW, DW) has to be
// reached in both. An owner that is in only one quorum can count as a fallback in the other one,
// since it keeps its copy until the owners that remain have the write.
//
// All times are microseconds of a monotonic clock, and never go back from call to call.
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
  // If the write has failed for lack of copies: the level that was not reached, how many copies
  // counted for that level, and how many it needs.
  Level level = Level::kW;
  int reached = 0;
  int needed = 0;

  bool operator==(const WriteOutcome&) const = default;
};

class WriteQuorum {
 public:
  struct Options {
    // If a node has not answered after this time, another node is asked. The time is long enough
    // for a peer that works, and short enough that three more nodes can be asked before the
    // deadline.
    int64_t rpc_timeout_us = 250'000;
    // After this time the write gets its outcome, even if answers are missing.
    int64_t deadline_us = 1'000'000;
    // How long the write still waits for an awaited owner (one that may have a lease) after its
    // levels are reached.
    int64_t patience_us = 20'000;
    bool needs_majority = false;  // true for a decision, which a majority of owners must store
  };

  // Tells the caller to send the copy to `node`.
  struct Send {
    NodeId node;
    NodeId hint_for;  // the owner for which `node` stands in, or kNoNode if `node` is an owner
    bool operator==(const Send&) const = default;
  };
  // Tells the caller to store a hint at this node, so that `owner` gets the copy later.
  struct StoreHint {
    NodeId owner;
    bool operator==(const StoreHint&) const = default;
  };
  // Tells the caller to revoke the lease of this awaited owner, since the write does not wait for
  // that owner any longer.
  struct PassOver {
    NodeId owner;

    bool operator==(const PassOver&) const = default;
  };
  // The outputs contain a WriteOutcome once, when outcome() gets its value, but none after GiveUp.
  using Output = std::variant<Send, StoreHint, PassOver, WriteOutcome>;
  using Outputs = boost::container::small_vector<Output, 4>;

  // A write considers at most this many healthy fallbacks, and as many that are not healthy. If all
  // of these fail, it asks no further fallback.
  static constexpr size_t kMaxFallbacks = 8;

  // `preference_list` has the owners first, and contains the coordinator `self`. `levels` must be
  // valid. If the list has too few healthy nodes for the levels, outcome() is kNoReplicas at once.
  // Otherwise the caller makes the write in its own replica, and adds a hint if local_hint_for()
  // names an owner. Such a hinted copy counts for the levels only if that owner is not healthy: a
  // coordinator that is no owner any more does not stand in for a healthy owner.
  WriteQuorum(NodeId self, std::span<const Candidate> preference_list, const Levels& levels,
              const Options& options, int64_t now_us);

  // Begins the write again under new owners, or after a step of a move. Must not be called once
  // there is an outcome. Earlier acknowledgements no longer count, and the owners are asked again.
  // If local_hint_for() names an owner afterwards, the caller has to store a hint for that owner.
  void Restart(NodeId self, std::span<const Candidate> preference_list, int64_t now_us);

  // Ends the write as kUncertain, and asks no more nodes. Must not be called once there is an
  // outcome.
  void GiveUp();

  // Returns the owner for which the coordinator stands in, or kNoNode if the coordinator is an
  // owner itself.
  NodeId local_hint_for() const { return local_hint_for_; }

  const Levels& levels() const { return levels_; }
  // Whether the write needs copies that are on disk (DW).
  bool wants_durable() const { return levels_.dw > 0; }

  // These two report the result of the coordinator's own commit. Call one of them before the inputs
  // below, unless the constructor has refused the write. `durable` says that the copy is on disk.
  void LocalStored(bool durable, int64_t now_us);
  void LocalFailed();

  // Reports that `node` has stored the copy, on its disk if `durable`. May be called more than once
  // for the same node.
  void Acknowledged(NodeId node, bool durable, int64_t now_us);
  // Reports that `node` has refused the copy. After its first kWrongActor the node is asked once
  // more, under its new actor, unless the write has its outcome already.
  void Refused(NodeId node, Refusal refusal, int64_t now_us);
  // Reports that no answer can come from `node`, since there is no link to it or the link broke.
  void Lost(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  // Gives `node` `by_us` more time to answer. If its answer is still missing, the deadline of the
  // write moves too. With kNoNode, all nodes get more time.
  void Postpone(int64_t by_us, NodeId node);
  // Returns when OnTime has to be called next, or nullopt if nothing waits for a timeout.
  std::optional<int64_t> NextDeadline() const;

  // Whether an answer that comes now is in time: the levels are not reached yet, or were reached
  // less than Options::patience_us ago. Later writes should wait for an owner that is so quick.
  bool IsInTime(int64_t now_us) const { return now_us < patient_until_us_; }

  // Returns the outputs since the last call. The caller carries them out in this order.
  Outputs TakeOutputs();
  bool HasOutputs() const { return !outputs_.empty(); }

  const std::optional<WriteOutcome>& outcome() const { return outcome_; }
  // Whether the write has its outcome and waits for no node, so that the caller may drop it.
  bool IsOver() const;
  // Returns each owner for which no copy is known to be stored, at the owner or at a fallback.
  boost::container::small_vector<NodeId, 3> OwnersWithoutCopy() const;

 private:
  // The state of the copy that is meant for one owner.
  struct Copy {
    NodeId owner;
    uint8_t quorums;
    bool healthy;  // whether the owner was healthy when the write began or was restarted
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
  // A write has one quorum of the present owners and, while the partition moves, a second quorum of
  // the next owners.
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
  // Counts the stored copies of each quorum. With `or_may_be` it also counts the copies that have
  // been sent to a node which has not failed, and so may still be stored.
  Standings Count(bool or_may_be) const;
  Copy Expected(size_t copy) const;
  std::optional<WriteOutcome> ShortOf(const Standings& standings) const;
  std::optional<WriteOutcome> ShortOf(const Levels& levels, const Standing& standing) const;
  bool LacksOwners(const Copy& copy) const;
  void Decide(const WriteOutcome& outcome);
  void AwaitOwners(int64_t now_us);
  void Advance(int64_t now_us);
  void HintIfNeeded(Copy& copy);

  Levels levels_;  // as the caller gave them, before they are fitted to each quorum
  std::array<std::optional<Levels>, kMostQuorums> of_quorum_;
  Options options_;
  int64_t deadline_us_;
  // When the wait for the awaited owners ends; INT64_MAX until the levels are reached.
  int64_t patient_until_us_ = INT64_MAX;
  NodeId local_hint_for_ = kNoNode;
  // The index in copies_ for which the local copy counts, if any.
  std::optional<size_t> local_copy_;
  bool stored_here_ = false;
  bool durable_here_ = false;
  boost::container::small_vector<Copy, 3> copies_;
  boost::container::small_vector<Asked, 3> asked_;
  boost::container::small_vector<Candidate, 4> candidates_;  // the nodes not asked yet
  Outputs outputs_;
  std::optional<WriteOutcome> outcome_;
};

}  // namespace cartwheel::cluster
