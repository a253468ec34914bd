// Keeps an OwnTeam for each team in which this node is an owner (docs/terms-and-leases.md). It
// finds the team of a partition or of a message, lets decisions wait for a term, and calls the
// teams before and after the commit of each turn.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "cluster/decision/hand_over.h"
#include "cluster/decision/own_team.h"

namespace cartwheel::cluster {

class Teams {
 public:
  struct Admitted {
    uint64_t ticket;
    Term term;  // kNoTerm if this node has not become the coordinator in time
  };

  struct Parts {
    NodeId self;
    Replica& store;
    const Ring& ring;
    Peers& peers;
    const CopiesKnown& copies;
    Standings& standings;
    const CoordinatorChoice& choice;
    TombstoneCollector& collector;
    AntiEntropy& anti_entropy;
    HintDelivery& delivery;
    Quiet& quiet;
    NodeStatistics& statistics;
  };

  // The objects that `parts` refers to must outlive this object. The constructor takes back the
  // entries that were open when this node last stopped.
  Teams(const Parts& parts, const TeamOptions& options);
  ~Teams();

  // ---- decisions

  // Whether a majority of the partition's owners is healthy, or else all owners that are not gone.
  // With `has_room`, a peer whose disk is full does not count.
  bool ReachesMajority(Partition partition, bool has_room) const;
  // Begins a decision and returns its term, or kNoTerm if the decision has to wait. In that case
  // TakeAdmitted gives the result under `ticket` later, at about `until_us` at the latest. The
  // caller ends each decision that has got a term with Leave.
  Term Enter(Partition partition, uint64_t ticket, int64_t until_us, Time now);
  std::vector<Admitted> TakeAdmitted() { return std::exchange(admitted_, {}); }
  void Leave(Partition partition, Term term);
  // Whether this node may still decide on the partition under `term`. Another owner may have a
  // later term that this node has not heard of yet.
  bool Holds(Partition partition, Term term) const;
  // Whether this node coordinates the partition, and a read with these levels would bring nothing.
  bool IsCurrent(Partition partition, const Levels& levels);
  // Whether the key is open because of a decision of another team than the team of `partition`.
  bool IsOpenElsewhere(const KeyRef& ref, Partition partition) const;
  // Whether some team has open keys that are not going to be closed soon (OwnTeam::IsStalled). A
  // quiet moment (quiet.h) is then not worth waiting for.
  bool IsStalled(int64_t now_us) const;

  // Capture, TakesDeltas, Add and Carries are for a partition whose term this node holds. The
  // caller changes the replica while the result of Capture lives, and then calls Add.
  OpenKeys::Capture Capture(Partition partition) { return At(partition).replica().Capture(); }
  bool TakesDeltas(Partition partition) {
    return At(partition).replica().log().is_chosen_at_arrival();
  }
  void Add(Partition partition, RequestId write, const KeyRef& ref, const Effect& effect,
           std::string_view delta, Time now);
  bool Carries(Partition partition, NodeId node) const;
  // Returns what has become of the logged writes. The caller removes the news that it has handled.
  LogNews& news() { return news_; }

  // Call this when this replica has stored a write that the node `by` has coordinated outside of
  // the log. The team's coordinator is told of it, unless it is `by` itself.
  void NoteWrite(Partition partition, NodeId by);
  // Returns the team that decides on the partition or hands it over, or nullptr if this node is not
  // in that team.
  const OwnTeam* TeamOf(Partition partition) const { return of_partition_[partition]; }

  // ---- what other parts of the node have to know

  // The partitions whose former team has handed them over to this replica.
  PartitionSet Arrived() const { return arrivals_.Arrived(); }
  // Returns the partitions for which a log has writes that are not applied yet, and that the
  // replica may therefore lack.
  PartitionSet WithUnappliedWrites() const;
  // Returns the keys of these writes. They are valid until the next input.
  std::vector<KeyRef> UnappliedKeys() const;

  // ---- inputs

  // Call this before the store gets the new `ownership`, and call RingChanged afterwards. A team
  // takes its open entries back here if this node is about to lose one of the team's partitions.
  void BeforeOwnership(const Ownership& ownership);
  void RingChanged(bool in_cluster, Time now);
  // Handles one part of a message between the owners of a team. Returns the epoch of the sender's
  // ring if `part` ends a well-formed message, and otherwise 0.
  uint64_t On(NodeId from, const TeamTalk& part, Time now);
  void PeerDown(NodeId peer, Time now);
  // Makes the next OnTime advance every team. Call this when CoordinatorChoice may name other
  // coordinators than before.
  void LookAtAll() { look_us_ = 0; }
  void AskAgain(NodeId node);
  void Postpone(int64_t by_us);
  void OnTime(Time now);
  int64_t NextDeadline() const;

  // ---- the end of a turn

  // Whether BeforeCommit may change the store, or Committed has something to send.
  bool has_work() const { return !touched_.empty() || has_changed_store_; }
  void BeforeCommit(Time now);
  void Committed(bool committed, Time now);

 private:
  struct Waiting {
    uint64_t ticket;
    Partition partition;
    int64_t until_us;
  };

  OwnTeam& At(Partition partition);
  std::map<TeamId, Duties> DutiesByTeam() const;
  bool MayHaveLostLog(const Duties& duties) const;
  void Touch(OwnTeam& team);
  void Advance(OwnTeam& team, Time now);
  void FollowLosses(Time now);
  void Admit(Time now);
  void TellVotes();

  TeamOptions options_;
  Standings& standings_;
  TeamWire wire_;
  LogNews news_;
  const TeamContext context_;
  Arrivals arrivals_{context_};
  std::map<TeamId, std::unique_ptr<OwnTeam>> teams_;
  std::array<OwnTeam*, kPartitions> of_partition_{};
  // Teams that have ended, each with a flag that says whether its terms stay on the disk. They are
  // kept here until a commit has stored their end.
  std::map<TeamId, std::pair<std::unique_ptr<OwnTeam>, bool>> dissolved_;
  std::vector<OwnTeam*> touched_;  // the teams that may have changed in this turn
  std::vector<OwnTeam*> open_;     // the teams that had open keys after the last commit
  std::vector<Waiting> waiting_;
  std::vector<Admitted> admitted_;
  PartitionSet without_vote_;
  uint64_t losses_ = 0;  // the value of Vnodes::losses() on which the teams have last acted
  uint64_t peer_changes_ = 0;
  bool has_changed_store_ = false;
  int64_t next_us_ = 0;
  int64_t look_us_ = 0;
};

}  // namespace cartwheel::cluster
