// This node's part in one team. As a follower it stores and applies the team's log. It takes over
// when it should be the coordinator. As the coordinator it resigns when another owner wants to take
// over, and hands over the partitions that move to another team.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "cluster/decision/coordinator_catch_up.h"
#include "cluster/decision/election.h"
#include "cluster/decision/logged_write_tracker.h"
#include "cluster/decision/own_lease.h"
#include "cluster/decision/releases.h"
#include "cluster/decision/team_replica.h"

namespace cartwheel::cluster {

// The partitions that the present ring gives to a team. A team has no partitions while all of them
// are still moving to it.
struct Duties {
  Team team;             // team.partitions is the union of `serving` and `leaving`
  PartitionSet serving;  // the partitions on which the team makes decisions
  PartitionSet leaving;  // the partitions that the team hands over to another (hand_over.h)
  // The largest epoch of the team's partitions. A coordinator may decide only if it knew this epoch
  // when it asked for its term.
  uint64_t epoch = 0;
  TeamId gone{};
};

class OwnTeam {
 public:
  // `context` must outlive this object. `has_lost_data` is passed to TeamReplica's constructor.
  OwnTeam(const TeamContext& context, Duties duties, bool has_lost_data);

  const Duties& duties() const { return duties_; }
  void SetDuties(Duties duties, Time now);
  TeamReplica& replica() { return replica_; }
  const TeamReplica& replica() const { return replica_; }

  // ---- decisions

  // The term under which this node coordinates, or kNoTerm.
  Term term() const { return office_ ? office_->term : kNoTerm; }
  bool MayDecide(Partition partition) const;
  // Begins a command under the term, which the caller ends with Leave. Returns false if this node
  // may not do that now.
  bool Enter(Partition partition);
  void Leave();
  // Makes Advance try to get a term for a while, provided that the team serves the partition and
  // this replica of it is complete. Returns true if it did not try before.
  bool AwaitTerm(Partition partition, int64_t now_us);
  // Whether this node coordinates and is current in the partition, so that a read would bring
  // nothing new. `owners` is the number of replicas that such a read would ask.
  bool IsCurrent(Partition partition, size_t owners);
  bool IsShared(Partition partition) const { return catch_up_.IsShared(partition); }
  void Add(Partition partition, const LoggedChange& change, Time now);
  void AddRecord(Partition partition, const KeyRef& ref, Time now);
  // Whether the log is going to bring writes to `node`, and to report whether `node` applies them.
  bool Carries(NodeId node) const;
  bool CarriesToAll();  // the same for all other owners, as at the first call of this turn
  bool HasWriteBefore(RequestId id) const { return carried_.HasWriteBefore(id); }
  // Whether the team has open keys that are not going to be closed soon: this node no longer
  // coordinates, or no entry has been chosen for TeamOptions::timeout_us.
  bool IsStalled(int64_t now_us) const;

  // ---- what the replica gets beside the log

  // Notes that this replica has stored a write that the node `by` has coordinated. Returns true if
  // the team's coordinator may lack that write, and so is sent Holdings after the next commit.
  bool NoteWrite(Partition partition, NodeId by);
  // Call when such a write has changed the partition. Returns true if the caller has to add it to
  // the log with replica(), and to pass the entry's index to NoteCopy.
  bool MustLog(Partition partition);
  void NoteCopy(Partition partition, LogIndex index, int64_t now_us);

  // ---- reads

  // Whether this replica has all released entries of the partition, and shows nothing but entries.
  // It may show some that are not released yet. The call makes this node ask for the lease.
  bool MayRead(Partition partition, int64_t now_us);
  // As MayRead, but it asks for no lease and changes nothing. It may be false where that is true.
  bool IsKnownToRead(Partition partition, int64_t now_us) const;
  // The same for several partitions: see Teams::Readable.
  PartitionSet Readable(PartitionSet wanted, int64_t since_us, int64_t now_us);
  const OwnLease& lease() const { return lease_; }
  // The index up to which the log is known to be released.
  LogIndex released() const { return std::max(replica_.log().state().log.start, told_released_); }
  // Asks the holder to tell when the entry is released. Call it until then, about once a probe
  // step.
  void AwaitRelease(LogIndex index, int64_t now_us);

  // ---- inputs. The caller calls Advance after them.

  void On(NodeId from, TeamMessage message, Time now);
  void PeerDown(NodeId peer);
  // If this node coordinates, it asks the follower `node` for its Holdings again. Call this when
  // the set of partitions that are complete at `node` has changed.
  void AskAgain(NodeId node);
  void Postpone(int64_t by_us);
  void Resign();
  // Call after Resign when the team has ended. A hand-over has released the entries that still
  // wait.
  void EndWrites() { carried_.OnTime(INT64_MAX); }
  // Resigns, gives up a take-over, and loads the log from the store again. Call this when the disk
  // may have lost data, or when the set of gone owners has changed.
  void StartAnew(Time now);
  void Advance(Time now);
  int64_t next_us() const { return next_us_; }

  // ---- the end of a turn

  // Whether the entry could be released now, or its term has ended and its writes have an outcome.
  bool IsReleasableOrOver(Term of_term, LogIndex index, Time now);
  // No entry behind `last_free` is released.
  bool Stage(LogIndex last_free, Time now);
  void Committed(bool committed, Time now);

 private:
  // The state that exists only while this node is the team's coordinator.
  struct Office {
    Term term = kNoTerm;
    size_t deciding = 0;        // the number of decisions that are between Enter and Leave
    bool has_had_turn = false;  // the decisions that waited for this term have had a turn to run
    bool needs_new_term = false;
    bool is_exact = false;  // all members spoke kExactProtocol when the term began
    LogIndex by_majority = 0;
    LogIndex last_free = UINT64_MAX;  // as at the last Stage
    // Since when this node has waited for a majority to apply the next entry; 0 if it has all.
    int64_t waits_since_us = 0;
    // When a coordinator that has to resign stops waiting for its decisions; otherwise 0.
    int64_t leaves_by_us = 0;
    int64_t heartbeat_us = 0;  // when the next heartbeat is due; 0 if none is, as the log is empty
    int64_t ask_us = 0;        // when the followers whose Holdings have not come are asked again
    int64_t share_us = 0;      // when all are asked again, as some partition is not shared
    int64_t share_pause_us = 0;
    int64_t fetch_us = 0;
    int64_t hand_over_us = 0;
    int64_t hand_over_pause_us = 0;
    std::map<NodeId, LogIndex> awaited_releases{};  // by the followers that have sent AskRelease
  };
  // The coordinator that has asked this follower for its Holdings, and what is still to be sent.
  struct Watcher {
    NodeId node = kNoNode;
    Term term = kNoTerm;
    bool wants_all = true;
    PartitionSet news{};
  };

  void Load();
  void OnLogMessage(NodeId from, LogMessage message, Time now);
  bool HearsMajority() const;
  void BeginOffice(Time now);
  void AskAboutUnshared(Office& office, int64_t now_us);
  void AnswerLease(NodeId from, const AskLease& question, int64_t now_us);
  void TellReleases(Office& office);
  bool IsReadableIfCurrent(Partition partition) const;
  bool IsReadable(Partition partition);
  bool HasLease(Partition partition, int64_t now_us) const;
  LoggedWriteTracker::OnMissed Owing() {
    return [this](NodeId node, std::string_view names) { replica_.Owe(node, names, now_); };
  }
  void FollowLinks();
  void FollowRole(Time now);
  void Coordinate(Office& office, Time now);
  bool IsOutdated() const;
  bool MustResign(Office& office, int64_t now_us);
  void KeepFollowersInStep(Office& office, int64_t now_us);
  void HandOverLeaving(Office& office, int64_t now_us);
  void Follow(Time now);
  bool IsChosenToCoordinate() const;
  Sounded OwnAnswer(uint64_t round);
  void TellHoldings();
  void EndOffice(LogIndex stored);
  void WakeAt(int64_t at_us) { next_us_ = std::min(next_us_, at_us); }

  const TeamContext& context_;
  Duties duties_;
  const TeamId id_;
  TeamId others_;  // the other owners, without those that are gone (declared dead)
  TeamId linked_;  // the nodes of others_ that answer
  uint64_t peer_changes_ = UINT64_MAX;  // PeerHealth::changes() when linked_ was last updated
  TeamReplica replica_;
  Election election_{context_, id_};
  CoordinatorCatchUp catch_up_{context_};
  LoggedWriteTracker carried_{context_.news, id_.size() - 1};
  LeaseGrants grants_{context_};
  OwnLease lease_{context_, id_};
  std::optional<Office> office_;
  std::optional<Releases> releases_;  // exists with office_
  std::optional<bool> carries_to_all_;
  std::vector<std::pair<NodeId, AskLease>> lease_questions_;  // answered after the commit
  NodeId holder_ = kNoNode;                                   // the sender of the last entries
  LogIndex told_released_ = 0;
  LogIndex asked_release_ = 0;
  int64_t asked_release_us_ = 0;
  Time now_;  // of the last Advance or Stage
  std::optional<Watcher> watcher_;
  // The owners that want to take over and wait for this node's answer, each with the round of its
  // Sounding.
  std::map<NodeId, uint64_t> successors_;
  int64_t awaited_until_us_ = 0;  // a command waits for the term
  LogIndex committed_end_ = 0;
  int failed_commits_ = 0;  // how many commits in a row have failed
  int64_t take_back_us_ = 0;
  int64_t next_us_ = 0;
};

}  // namespace cartwheel::cluster
