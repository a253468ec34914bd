// This node's part in one team: it follows the team's log, takes it over when it is to coordinate,
// and hands over to another owner or another team.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "cluster/decision/carried_writes.h"
#include "cluster/decision/catch_up.h"
#include "cluster/decision/election.h"
#include "cluster/decision/team_replica.h"

namespace cartwheel::cluster {

// What the ring asks of a team. It has no partitions while they are all still on their way to it.
struct Duties {
  Team team;             // its partitions are `serving` and `leaving` together
  PartitionSet serving;  // it decides on these
  PartitionSet leaving;  // it hands these over (hand_over.h)
  uint64_t epoch = 0;    // the latest of its partitions; a coordinator needs a term taken under it
  TeamId gone{};
};

class OwnTeam {
 public:
  // `context` outlives it. `has_lost_data`: as for TeamReplica.
  OwnTeam(const TeamContext& context, Duties duties, bool has_lost_data);

  const Duties& duties() const { return duties_; }
  void SetDuties(Duties duties, Time now);
  TeamReplica& replica() { return replica_; }
  const TeamReplica& replica() const { return replica_; }

  // ---- decisions

  // The term under which this node coordinates, or kNoTerm.
  Term term() const { return office_ ? office_->term : kNoTerm; }
  bool MayDecide(Partition partition) const;
  // Begins a decision, which ends with Leave. Returns false if this node may not decide now. It
  // then tries to get a term, if the team serves the partition and this replica is complete.
  bool Enter(Partition partition);
  void Leave();
  // `owners`: how many replicas a read would ask.
  bool IsCurrent(Partition partition, size_t owners);
  void Add(RequestId write, const KeyRef& ref, const Effect& effect, std::string_view delta,
           Time now);
  // Whether the log is going to bring writes to `node`, and to report whether `node` applies them.
  bool Carries(NodeId node) const;
  // Whether the team's keys stay open for longer than a round trip should take.
  bool IsStalled(int64_t now_us) const;
  // This replica has taken a write that `by` has coordinated. Returns whether the team's
  // coordinator has to be told.
  bool NoteWrite(Partition partition, NodeId by);

  // ---- inputs. Advance follows each of them.

  void On(NodeId from, TeamMessage message, Time now);
  void PeerDown(NodeId peer);
  // A coordinator asks `node` for its Holdings again, as other partitions are complete there now.
  void AskAgain(NodeId node);
  void Postpone(int64_t by_us);
  void Resign();
  // The disk may have lost anything, or the set of gone owners is another.
  void StartAnew(Time now);
  void Advance(Time now);
  int64_t next_us() const { return next_us_; }

  // ---- the end of a turn

  bool Stage(Time now);
  void Committed(bool committed, Time now);

 private:
  // What this node has while it coordinates.
  struct Office {
    Term term = kNoTerm;
    size_t deciding = 0;        // decisions between Enter and Leave
    bool has_had_turn = false;  // the decisions that waited for this term have had a turn to run
    bool needs_new_term = false;
    LogIndex applied = 0;
    int64_t waits_since_us = 0;  // for the next entry to be chosen; 0 if all are
    int64_t leaves_by_us = 0;    // 0 unless it is to resign
    int64_t heartbeat_us = 0;    // 0 while no follower has an entry
    int64_t ask_us = 0;          // for holdings that have not come
    int64_t fetch_us = 0;
    int64_t hand_over_us = 0;
    int64_t hand_over_pause_us = 0;
  };
  // The coordinator that has asked for this follower's holdings.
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
  TeamId others_;                       // that are not gone
  TeamId linked_;                       // those of them that follow the log, and answer
  uint64_t peer_changes_ = UINT64_MAX;  // Peers::changes() when linked_ was last updated
  TeamReplica replica_;
  Election election_{context_, id_};
  CatchUp catch_up_{context_};
  CarriedWrites carried_{context_.news};
  std::optional<Office> office_;
  std::optional<Watcher> watcher_;
  std::map<NodeId, uint64_t> successors_;  // the rounds of the soundings that wait for this node
  bool is_awaited_ = false;                // a decision has asked for a term since the last look
  LogIndex committed_end_ = 0;
  int failed_commits_ = 0;  // in a row
  int64_t take_back_us_ = 0;
  int64_t next_us_ = 0;
};

}  // namespace cartwheel::cluster
