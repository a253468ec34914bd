// The teams that this node is an owner in (docs/terms-and-leases.md). It finds the team of a
// partition or of a message, lets decisions wait for a term, and takes the teams through a turn.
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

  // The parts outlive it. Entries that were open when the last run ended are taken back.
  Teams(const Parts& parts, const TeamOptions& options);
  ~Teams();

  // ---- decisions

  // Whether a majority of the owners is healthy. With `has_room`, a full peer does not count.
  bool ReachesMajority(Partition partition, bool has_room) const;
  // Begins a decision and returns its term. Returns kNoTerm if the decision has to wait: by
  // `until_us`, TakeAdmitted then gives the result under `ticket`. A decision with a term ends with
  // Leave.
  Term Enter(Partition partition, uint64_t ticket, int64_t until_us, Time now);
  std::vector<Admitted> TakeAdmitted() { return std::exchange(admitted_, {}); }
  void Leave(Partition partition, Term term);
  // Whether this node decides on the partition under the term, as far as it knows.
  bool Holds(Partition partition, Term term) const;
  // Whether this node coordinates the partition, and a read with these levels would bring nothing.
  bool IsCurrent(Partition partition, const Levels& levels);
  // Whether the key is open in the log of another team than that of the partition.
  bool IsOpenElsewhere(const KeyRef& ref, Partition partition) const;
  // Whether a quiet moment is not worth waiting for.
  bool IsStalled(int64_t now_us) const;

  // These four are for a partition whose term this node holds. The caller changes the replica while
  // the Capture lives, and then adds the write.
  OpenKeys::Capture Capture(Partition partition) { return At(partition).replica().Capture(); }
  bool TakesDeltas(Partition partition) {
    return At(partition).replica().log().is_chosen_at_arrival();
  }
  void Add(Partition partition, RequestId write, const KeyRef& ref, const Effect& effect,
           std::string_view delta, Time now);
  bool Carries(Partition partition, NodeId node) const;
  // The caller removes the outcomes and receipts that it has handled.
  LogNews& news() { return news_; }

  // This replica has taken a plain write that `by` has coordinated.
  void NoteWrite(Partition partition, NodeId by);
  // Returns the team that decides on the partition or hands it over, or nullptr if this node is not
  // in it. The caller may change the team in this turn.
  OwnTeam* Touch(Partition partition);

  // ---- what others have to know

  // The partitions whose former team has handed them over to this replica.
  PartitionSet Arrived() const { return arrivals_.Arrived(); }
  // The partitions that have writes in a log which the replica may lack.
  PartitionSet WithUnappliedWrites() const;

  // ---- inputs

  // Call before the store gets this ownership, and RingChanged afterwards.
  void BeforeOwnership(const Ownership& ownership);
  void RingChanged(bool in_cluster, Time now);
  // Returns the epoch that the sender knows, or 0 unless `part` ends a well-formed message.
  uint64_t On(NodeId from, const TeamTalk& part, Time now);
  void PeerDown(NodeId peer, Time now);
  // The choice of coordinators may be another one.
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
  // Teams that have ended, each with whether its terms stay on the disk. Kept until the commit.
  std::map<TeamId, std::pair<std::unique_ptr<OwnTeam>, bool>> dissolved_;
  std::vector<OwnTeam*> touched_;  // in this turn
  std::vector<OwnTeam*> open_;     // they may have open keys
  std::vector<Waiting> waiting_;
  std::vector<Admitted> admitted_;
  PartitionSet without_vote_;
  uint64_t losses_ = 0;  // the count of the disk's losses that the teams have acted on
  uint64_t peer_changes_ = 0;
  bool has_changed_store_ = false;
  int64_t next_us_ = 0;
  int64_t look_us_ = 0;
};

}  // namespace cartwheel::cluster
