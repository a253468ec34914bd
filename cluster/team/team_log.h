// One owner's part in the log of its team. The log decides whether the effects of a decision exist.
// The rules are those of Viewstamped Replication (Liskov and Cowling, 2012),
// but an entry leaves the log as soon as a majority has applied it: repair brings it to the others.
//
// An entry is bytes that only the caller reads. A turn is: inputs; apply what NextChosen gives;
// store what TakeUnsaved gives, in one commit with that; then send what TakeMessages gives. After a
// failed commit the caller makes a new TeamLog from the stored state.
//
// Messages may be lost, late or repeated. But no message reaches a later process of its receiver,
// and PeerDown comes between the messages of two processes of one sender.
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
  LogIndex start = 0;  // the entries up to here have left the log
  std::deque<std::string> entries{};

  LogIndex end() const { return start + entries.size(); }
  bool operator==(const LogEntries&) const = default;
};

// What an owner keeps on its disk.
struct LogState {
  Term promised = kNoTerm;
  Term promised_to_log = kNoTerm;  // as `promised`, but Yield does not raise it
  Term inherited_term = kNoTerm;   // the largest term of a team that has handed partitions over
  uint64_t sealed_epoch = 0;       // a candidate has to know this epoch of the topology
  bool has_lost_data = false;      // so it may have forgotten promises and entries
  LogEntries log{};
  LogIndex applied = 0;

  bool operator==(const LogState&) const = default;
};

class TeamLog {
 public:
  struct Send {
    NodeId to = kNoNode;
    LogMessage message;
    bool is_whole_log = false;  // its receiver may lack what came before the entries

    bool operator==(const Send&) const = default;
  };

  // `owners` includes `self`. Those that are `gone` never come back, so no majority needs them. No
  // link is up, and this owner follows.
  TeamLog(NodeId self, std::span<const NodeId> owners, LogState state,
          std::span<const NodeId> gone = {});

  // ---- inputs

  void PeerUp(NodeId peer);
  void PeerDown(NodeId peer);
  void On(NodeId from, const LogMessage& message);
  // Returns the entries that On is going to store.
  std::span<const std::string_view> NewEntriesOf(NodeId from, const LogAppend& message) const;
  // Replaces On if the caller cannot store NewEntriesOf. The coordinator then sends its whole log.
  void Decline(NodeId from, const LogAppend& message);
  // This owner has promised a later term to a coordinator of release 0.3, which has no log. No
  // earlier entry is chosen afterwards with this owner's vote. All entries here must be applied.
  void Yield(Term term);
  // Gives an entry other bytes with the same effects.
  void Rewrite(LogIndex index, std::string entry);
  // This owner has adopted an epoch of the topology. A coordinator adds a *seal* to the log: an
  // empty entry that makes each owner that stores it refuse candidates with an earlier epoch. The
  // coordinator must not decide on the partitions that leave the team in that epoch.
  void SetEpoch(uint64_t epoch);
  // An owner that has lost data has got all that the other owners had when it was linked again.
  void NoteComplete() { is_complete_ = true; }
  // Another team has handed partitions over in this term. All later terms here are larger.
  void Inherit(Term term);

  // ---- taking over

  // Returns false while this owner lacks data or an epoch that a coordinator needs.
  bool MayTakeOver() const;
  // The largest term that this owner has heard of.
  Term highest_term() const;
  // Asks the linked owners for a term above highest_term. It asks once: if they do not answer, the
  // caller takes over again.
  void TakeOver(Term term);
  void Resign() { role_ = Follower{}; }
  bool is_candidate() const { return std::holds_alternative<Candidate>(role_); }
  // Whether it is a candidate, and an owner that it has asked may still answer.
  bool AwaitsPromise() const;
  bool coordinates() const { return std::holds_alternative<Coordinator>(role_); }

  // ---- for a coordinator only

  Term term() const;
  // The other owners whose promises gave this coordinator its term. The coordinator has caught up
  // when it has all that these owners had applied at their promise, or at any later time.
  std::span<const NodeId> voters() const;
  // Whether this coordinator may decide on a partition that came to the team in `epoch`. If not, it
  // has to take over again, and so catches up on that partition.
  bool MayDecideSince(uint64_t epoch) const;
  // Adds the effects of decisions that ran on the replica and on the entries not yet applied. A
  // decision that changes nothing adds an empty entry. The reply waits until the entry is applied.
  LogIndex Add(std::string entry);
  // Whether every later coordinator knows the epoch, and this owner has applied every earlier entry
  // that lasts. Once it has caught up too, it can hand over the partitions that leave.
  bool IsSealed(uint64_t epoch) const;
  // How far a linked follower has applied the log.
  LogIndex AppliedBy(NodeId follower) const;
  // The linked owners that do not follow because they have lost data. Once such an owner is
  // complete and all owners are linked, a new term takes it back in.
  std::vector<NodeId> Excluded() const;
  // Sends each follower a message even without new entries, so that its log becomes empty too.
  void Heartbeat();

  // ---- outputs

  // Returns the next entry to apply, or nullopt if there is none. The replica may have its effects
  // already. The view is valid until the next input or TakeUnsaved.
  std::optional<std::string_view> NextChosen();
  // The same, but the entry does not count as applied.
  std::optional<std::string_view> PeekChosen() const;
  // Returns the state if it has changed since the last call, or else nullptr.
  const LogState* TakeUnsaved();
  // The messages are valid until the next input.
  std::vector<Send> TakeMessages();

  const LogState& state() const { return state_; }
  // Grows whenever an entry is replaced by another one at its index.
  uint64_t rewrites() const { return rewrites_; }
  size_t majority() const { return majority_; }
  // The coordinator and one follower are a majority, so a follower knows that an entry is chosen.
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
    NodeId coordinator = kNoNode;  // or the candidate that has its promise
    Answer owed = Answer::kNone;
  };
  struct Candidate {
    uint64_t epoch = 0;  // when it began
    bool has_asked = false;
    std::set<NodeId> awaited{};
    std::map<NodeId, bool> promises{};  // whether the owner has lost data
    LogEntries best{};
  };
  struct Coordinator {
    uint64_t first_epoch = 0;  // when it began to take over
    LogIndex seal = 0;         // the entry that seals LogState::sealed_epoch
    std::vector<NodeId> voters{};
    std::set<NodeId> promises{};  // of the other owners, also those that came late
    std::map<NodeId, Progress> followers{};
    bool is_heartbeat_due = false;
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
  bool is_complete_ = false;  // matters only after a loss of data
  std::vector<Send> refusals_;
};

}  // namespace cartwheel::cluster
