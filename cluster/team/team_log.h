// One owner's part in the log of its team. The log decides whether the effects of a decision exist.
// The rules are those of Viewstamped Replication (Liskov and Cowling, 2012),
// but an entry leaves the log when it is *released*: a majority has applied it, and the caller does
// not hold it back. Repair brings it to the others.
//
// To this class an entry is only bytes. In each turn the caller: calls the inputs; applies the
// entries from NextChosen; stores the state from TakeUnsaved in the same commit; then sends the
// messages from TakeMessages. After a failed commit it makes a new TeamLog from the stored state.
//
// Messages may be lost, late or repeated. But the caller guarantees two things about restarts. A
// message never reaches a receiver that has restarted since it was sent. And if a sender restarts,
// PeerDown is called between the messages of its old process and those of its new process.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/term.h"
#include "cluster/team/log_messages.h"

namespace cartwheel::cluster {

// The entries that an owner holds: a prefix of the log of the coordinator of `term`.
struct LogEntries {
  Term term = kNoTerm;
  LogIndex start = 0;  // the entries up to this index have been removed from the log
  std::deque<std::string> entries{};

  LogIndex end() const { return start + entries.size(); }
  bool operator==(const LogEntries&) const = default;
};

// What an owner keeps on its disk.
struct LogState {
  Term promised = kNoTerm;
  // The largest term in which another team has handed partitions over to this team.
  Term inherited_term = kNoTerm;
  // This owner refuses a candidate that knows only an earlier epoch of the topology.
  uint64_t sealed_epoch = 0;
  bool has_lost_data = false;  // this owner may have forgotten promises and entries
  LogEntries log{};
  LogIndex applied = 0;

  bool operator==(const LogState&) const = default;
};

class TeamLog {
 public:
  struct Send {
    NodeId to = kNoNode;
    LogMessage message;
    // The message has the sender's whole log; the receiver may lack the writes before these
    // entries.
    bool is_whole_log = false;

    bool operator==(const Send&) const = default;
  };

  // `owners` includes `self`. The owners in `gone` never come back: if the others are fewer than a
  // majority, all of the others count as a majority. A new TeamLog is a follower, and is linked to
  // no peer.
  TeamLog(NodeId self, std::span<const NodeId> owners, LogState state,
          std::span<const NodeId> gone = {});

  // ---- inputs

  void PeerUp(NodeId peer);
  void PeerDown(NodeId peer);
  void On(NodeId from, const LogMessage& message);
  // Returns those entries of `message` that a call of On with this message would add to the log.
  std::span<const std::string_view> NewEntriesOf(NodeId from, const LogAppend& message) const;
  // Call it instead of On if the entries from NewEntriesOf cannot be stored. It refuses the
  // message, and the coordinator then sends its whole log.
  void Decline(NodeId from, const LogAppend& message);
  // Replaces the entry at `index` by `entry`, which must have the same effects.
  void Rewrite(LogIndex index, std::string entry);
  // Notes that this owner has adopted an epoch of the topology. If it coordinates, it adds a *seal*
  // to the log: an empty entry. Each owner that stores the seal refuses candidates with an earlier
  // epoch. The coordinator must not decide on the partitions that leave the team in `epoch`.
  void SetEpoch(uint64_t epoch);
  // Notes that this owner, after a loss of data, again has everything that the other owners had
  // when it was linked to them again.
  void NoteComplete() { is_complete_ = true; }
  // Notes that another team has handed partitions over to this team, in its term `term`. Every term
  // that this team begins afterwards is larger.
  void Inherit(Term term);

  // ---- taking over

  // Returns false while this owner has lost data and is not complete again, or has not adopted
  // LogState::sealed_epoch yet.
  bool MayTakeOver() const;
  // The largest term that this owner has heard of.
  Term highest_term() const;
  // Makes this owner a candidate, and asks the linked owners to promise `term`, which must be above
  // highest_term. The owners are asked only once: if they do not answer, call TakeOver again.
  void TakeOver(Term term);
  void Resign() { role_ = Follower{}; }
  bool is_candidate() const { return std::holds_alternative<Candidate>(role_); }
  // Whether this owner is a candidate, and an owner that it has asked may still answer.
  bool AwaitsPromise() const;
  bool coordinates() const { return std::holds_alternative<Coordinator>(role_); }

  // ---- for a coordinator only

  Term term() const;
  // Returns the other owners whose promises gave this coordinator its term. The coordinator has
  // *caught up* when it has all writes that these owners had applied when they promised, or at any
  // later time.
  std::span<const NodeId> voters() const;
  // Whether this coordinator may decide on a partition that came to the team in `epoch`. It may if
  // it knew that epoch when it began its take-over. Otherwise it has to take over again, which
  // makes it catch up on that partition too.
  bool MayDecideSince(uint64_t epoch) const;
  // Appends an entry with the effects of some decisions, and returns its index. The decisions must
  // have seen the replica and all entries that are not applied yet. A decision that changes nothing
  // adds an empty entry. The reply to a decision has to wait until its entry is applied.
  LogIndex Add(std::string entry);
  // Whether this coordinator has adopted `epoch` and released its seal (see SetEpoch). Then every
  // later coordinator knows the epoch, and each earlier entry that will ever be chosen is applied
  // here. Once the coordinator has also caught up, it can hand over the partitions that leave.
  bool IsSealed(uint64_t epoch) const;
  // Returns the index up to which the follower has reported that it has applied the log, or 0 if
  // the follower is not linked.
  LogIndex AppliedBy(NodeId follower) const;
  // Returns the index up to which a majority, with this owner, has applied the log.
  LogIndex AppliedByMajority() const;
  // Releases the entries up to `index`, which a majority must have applied. Until its first call in
  // a term, all such entries are released.
  void Release(LogIndex index) { coordinator().released = index; }
  bool IsExcluded(NodeId follower) const;
  // Returns the linked owners that refuse to follow because they have lost data. Such an owner
  // follows again in a new term, once it is complete and all owners are linked.
  std::vector<NodeId> Excluded() const;
  // Makes TakeMessages send each follower a message even without new entries. The follower learns
  // from it which entries a majority has applied, and removes these from its log.
  void Heartbeat();

  // ---- outputs

  // Returns the next chosen entry, which counts as applied from now on, or nullopt if there is
  // none. The replica may have the entry's effects already. The view is valid until the next call
  // of an input or of TakeUnsaved.
  std::optional<std::string_view> NextChosen();
  // Returns the entry that NextChosen would return, but does not count it as applied.
  std::optional<std::string_view> PeekChosen() const;
  // Returns the state if it has changed since the last call, or else nullptr.
  const LogState* TakeUnsaved();
  // Returns the messages to send. Their entries are views that are valid until the next input.
  std::vector<Send> TakeMessages();

  const LogState& state() const { return state_; }
  // Returns a counter that grows whenever one entry or the whole log is replaced.
  uint64_t rewrites() const { return rewrites_; }
  size_t majority() const { return majority_; }
  // Whether the coordinator and one follower are a majority. If they are, a follower knows that an
  // entry is chosen as soon as it has stored the entry.
  bool is_chosen_at_arrival() const;

 private:
  // What a coordinator knows of a linked owner.
  struct Progress {
    enum class Stage : uint8_t { kNeedsWholeLog, kInStep, kExcluded };
    Stage stage = Stage::kNeedsWholeLog;
    LogIndex sent = 0;
    LogIndex sent_with_whole_log = 0;
    LogIndex told_chosen = 0;
    LogIndex stored = 0;
    LogIndex applied = 0;
  };
  struct Follower {
    enum class Answer : uint8_t { kNone, kPromise, kAck };
    // The owner that this one follows, or the candidate that has this owner's promise.
    NodeId coordinator = kNoNode;
    Answer owed = Answer::kNone;
  };
  struct Candidate {
    uint64_t epoch = 0;  // the epoch that this owner knew when it became a candidate
    bool has_asked = false;
    std::set<NodeId> awaited{};
    // For each owner that has promised the term: whether that owner has lost data.
    std::map<NodeId, bool> promises{};
    LogEntries best{};
  };
  struct Coordinator {
    uint64_t first_epoch = 0;  // the epoch that this owner knew when it began to take over
    LogIndex seal = 0;         // the index of the seal for LogState::sealed_epoch
    std::vector<NodeId> voters{};
    // The other owners that have promised the term, also those that did so after the take-over.
    std::set<NodeId> promises{};
    std::map<NodeId, Progress> followers{};
    bool is_heartbeat_due = false;
    std::optional<LogIndex> released{};
  };

  void On(NodeId from, const LogPrepare& message);
  void On(NodeId from, const LogPromise& message);
  void On(NodeId from, const LogAppend& message);
  void On(NodeId from, const LogAck& message);
  void On(NodeId from, const LogRefusal& message);
  void Promise(Term term);
  void Refuse(NodeId to, Term term, LogRefusal::Reason reason, LogIndex after = 0);
  std::optional<LogRefusal::Reason> WhyNotFollow(const LogAppend& message) const;
  bool Store(const LogAppend& message);
  void ReplaceLog(LogEntries log);
  void CoordinateIfElected();
  void Seal();
  LogIndex ReachedByMajority(LogIndex Progress::* position, LogIndex own) const;
  void AddAnswer(Follower& follower, std::vector<Send>& out) const;
  void AddAppends(Coordinator& coordinator, std::vector<Send>& out) const;
  std::vector<std::string_view> EntriesAfter(LogIndex index) const;
  Coordinator& coordinator();
  const Coordinator& coordinator() const;
  bool IsUnanimous(size_t promises) const { return promises == others_.size(); }

  std::vector<NodeId> others_;
  size_t owners_;
  size_t majority_;
  LogState state_;
  bool is_unsaved_ = false;
  std::variant<Follower, Candidate, Coordinator> role_;
  std::set<NodeId> linked_;
  uint64_t epoch_ = 0;
  LogIndex chosen_;
  LogIndex skipped_;
  uint64_t rewrites_ = 0;
  LogIndex applied_by_majority_ = 0;
  Term heard_term_ = kNoTerm;
  Term promised_in_this_run_ = kNoTerm;
  bool is_complete_ = false;  // NoteComplete was called; matters only after a loss of data
  std::vector<Send> refusals_;
};

}  // namespace cartwheel::cluster
