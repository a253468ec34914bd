// This node's part in one team. As a follower it stores and applies the team's log. It takes over
// when it should be the coordinator. As the coordinator it resigns when another owner wants to take
// over, and hands over the partitions that move to another team.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "cluster/decision/carried_writes.h"
#include "cluster/decision/catch_up.h"
#include "cluster/decision/election.h"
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
  // Begins a decision, which the caller ends with Leave. Returns false if this node may not decide
  // now. In that case the next Advance tries to get a term, provided that the team serves the
  // partition and this replica of it is complete.
  bool Enter(Partition partition);
  void Leave();
  // Whether this node coordinates and is current in the partition, so that a read would bring
  // nothing new. `owners` is the number of replicas that such a read would ask.
  bool IsCurrent(Partition partition, size_t owners);
  void Add(RequestId write, const KeyRef& ref, const Effect& effect, std::string_view delta,
           Time now);
  // Whether the log is going to bring writes to `node`, and to report whether `node` applies them.
  bool Carries(NodeId node) const;
  // Whether the team has open keys that are not going to be closed soon: this node no longer
  // coordinates, or no entry has been chosen for TeamOptions::timeout_us.
  bool IsStalled(int64_t now_us) const;
  // Notes that this replica has stored a write that the node `by` has coordinated. Returns true if
  // the team's coordinator may lack that write, and so is sent Holdings after the next commit.
  bool NoteWrite(Partition partition, NodeId by);

  // ---- inputs. The caller calls Advance after them.

  void On(NodeId from, TeamMessage message, Time now);
  void PeerDown(NodeId peer);
  // If this node coordinates, it asks the follower `node` for its Holdings again. Call this when
  // the set of partitions that are complete at `node` has changed.
  void AskAgain(NodeId node);
  void Postpone(int64_t by_us);
  void Resign();
  // Resigns, gives up a take-over, and loads the log from the store again. Call this when the disk
  // may have lost data, or when the set of gone owners has changed.
  void StartAnew(Time now);
  void Advance(Time now);
  int64_t next_us() const { return next_us_; }

  // ---- the end of a turn

  bool Stage(Time now);
  void Committed(bool committed, Time now);

 private:
  // The state that exists only while this node is the team's coordinator.
  struct Office {
    Term term = kNoTerm;
    size_t deciding = 0;        // the number of decisions that are between Enter and Leave
    bool has_had_turn = false;  // the decisions that waited for this term have had a turn to run
    bool needs_new_term = false;
    LogIndex applied = 0;
    // Since when this node has waited for the next entry to be chosen; 0 if all are chosen.
    int64_t waits_since_us = 0;
    // When a coordinator that has to resign stops waiting for its decisions; otherwise 0.
    int64_t leaves_by_us = 0;
    int64_t heartbeat_us = 0;  // when the next heartbeat is due; 0 if none is, as the log is empty
    int64_t ask_us = 0;        // when the followers whose Holdings have not come are asked again
    int64_t fetch_us = 0;
    int64_t hand_over_us = 0;
    int64_t hand_over_pause_us = 0;
  };
  // The coordinator that has asked this follower for its Holdings, and what is still to be sent.
  struct Watcher {
    NodeId node = kNoNode;
    Term term = kNoTerm;
    bool wants_all = true;
    PartitionSet news{};
  };

  void Load();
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
  CatchUp catch_up_{context_};
  CarriedWrites carried_{context_.news};
  std::optional<Office> office_;
  std::optional<Watcher> watcher_;
  // The owners that want to take over and wait for this node's answer, each with the round of its
  // Sounding.
  std::map<NodeId, uint64_t> successors_;
  bool is_awaited_ = false;  // a decision has asked for a term since the last Advance
  LogIndex committed_end_ = 0;
  int failed_commits_ = 0;  // how many commits in a row have failed
  int64_t take_back_us_ = 0;
  int64_t next_us_ = 0;
};

}  // namespace cartwheel::cluster
