// Keeps an OwnTeam for each team in which this node is an owner
// (docs/internals/terms-and-leases.md). It finds the team of a partition or of a message, and calls
// the teams before and after the commit of each turn.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "cluster/decision/hand_over.h"
#include "cluster/decision/release_order.h"

namespace cartwheel::cluster {

class OwnTeam;
struct Duties;

// An entry that a local read may have shown. The read's reply waits until it is released.
struct ShownEntry {
  Partition partition = 0;
  LogIndex index = 0;
  uint64_t team = 0;  // tells the team from a later one of the same partition
};

class Teams final : private MergeWatcher {
 public:
  struct Parts {
    NodeId self;
    Replica& store;
    const Ring& ring;
    Peers& peers;
    const ReplicaCompleteness& copies;
    Standings& standings;
    const CoordinatorChoice& choice;
    const WaysToMajority& ways;
    TombstoneCollector& collector;
    AntiEntropy& anti_entropy;
    HintDelivery& delivery;
    OpenKeyBarrier& quiet;
    NodeStatistics& statistics;
  };

  // The objects that `parts` refers to must outlive this object. The constructor takes back the
  // entries that were open when this node last stopped.
  Teams(const Parts& parts, const TeamOptions& options);
  ~Teams() override;

  // ---- commands under a term

  // Begins a command and returns its term, or kNoTerm if this node cannot run it now. The caller
  // ends each command that has got a term with Leave.
  Term Enter(Partition partition);
  // Makes this node take over. The caller calls it again about every TeamOptions::retry_us, for as
  // long as a command waits.
  void AwaitTerm(Partition partition, Time now);
  void Leave(Partition partition, Term term);
  // Whether this node may still decide on the partition under `term`. Another owner may have a
  // later term that this node has not heard of yet.
  bool Holds(Partition partition, Term term) const;
  // Whether this node coordinates the partition, and a read with these levels would bring nothing.
  bool IsCurrent(Partition partition, const Levels& levels);
  // Whether the key is open because of a decision of another team than the team of `partition`.
  bool IsOpenElsewhere(const KeyRef& ref, Partition partition) const;
  // Whether some team has open keys that are not going to be closed soon (OwnTeam::IsStalled). A
  // quiet moment (open_key_barrier.h) is then not worth waiting for.
  bool IsStalled(int64_t now_us) const;

  // The next six are for a partition whose term this node holds. The caller changes the replica
  // while the result of Capture lives, and then calls Add. Before that it calls Share for each key
  // that the command uses, which logs the key's record unless a majority is known to have it
  // (coordinator_catch_up.h).
  void Share(Partition partition, const KeyRef& ref, Time now);
  OpenKeys::Capture Capture(Partition partition);
  bool TakesDeltas(Partition partition);
  void Add(Partition partition, const LoggedChange& change, Time now);
  bool Carries(Partition partition, NodeId node) const;
  bool CarriesToAll(Partition partition);
  // Returns the term under which this node may decide on the partition, or kNoTerm.
  Term HeldTerm(Partition partition) const;
  // See ReleaseOrder::Add. This node must hold the terms of both partitions.
  void OrderReleases(Partition earlier, Partition later) {
    release_order_.Add(At(earlier), At(later));
  }
  // Whether a logged write that began before `id` has no outcome yet.
  bool HasWriteBefore(RequestId id) const;
  // Returns what has become of the logged writes. The caller removes the news that it has handled.
  LogNews& news() { return news_; }

  // Call this when this replica has stored a write that the node `by` has coordinated outside of
  // the log. The team's coordinator is told of it, unless it is `by` itself.
  void NoteWrite(Partition partition, NodeId by);
  // Call this when this node has made a write outside of the log. Merges are noticed without a
  // call.
  void NoteOwnWrite(Partition partition, const KeyRef& ref, const Effect& effect);
  // Grows with each such write or merge that this node adds to a log.
  uint64_t logged_merges() const { return logged_merges_; }
  // Returns the team that decides on the partition or hands it over, or nullptr if this node is not
  // in that team.
  const OwnTeam* TeamOf(Partition partition) const { return of_partition_[partition]; }

  // ---- local reads

  void SetLeasesEnabled(bool is_enabled) { leases_.is_enabled = is_enabled; }
  bool are_leases_enabled() const { return leases_.is_enabled; }
  // See OwnTeam::MayRead, and for a follower OwnLease::IsComing.
  bool MayRead(Partition partition, int64_t now_us);
  bool IsKnownToRead(Partition partition, int64_t now_us) const;
  bool IsLeaseComing(Partition partition, int64_t now_us) const;
  // Returns those of the partitions in which this replica has all that was released by `since_us`.
  // While leases are disabled, that takes a round of questions which began no earlier.
  PartitionSet Readable(const PartitionSet& wanted, int64_t since_us, int64_t now_us);
  // Returns the partition's last entry if that is not known to be released.
  std::optional<ShownEntry> UnreleasedIn(Partition partition) const;
  // The same for several partitions, with at most one entry for each team.
  std::vector<ShownEntry> UnreleasedIn(const PartitionSet& partitions) const;
  // Whether the entry is released. If not, the caller calls again in each turn, and after a probe
  // step (peers.h) at the latest.
  bool AwaitRelease(const ShownEntry& entry, int64_t now_us);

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
  void On(const Merged& merged) override;
  void NoteTime(Time now);
  OwnTeam& At(Partition partition);
  std::map<TeamId, Duties> DutiesByTeam() const;
  bool MayHaveLostLog(const Duties& duties) const;
  void Touch(OwnTeam& team);
  void Advance(OwnTeam& team, Time now);
  void FollowLosses(Time now);
  void TellVotes();
  uint64_t PeerChanges() const;

  TeamOptions options_;
  Standings& standings_;
  TeamMessageFramer wire_;
  LogNews news_;
  LeaseState leases_;
  const TeamContext context_;
  HandOverReceiver arrivals_{context_};
  std::map<TeamId, std::unique_ptr<OwnTeam>> teams_;
  std::array<OwnTeam*, kPartitions> of_partition_{};
  std::array<uint64_t, kPartitions> team_changes_{};  // how often each of these has changed
  // Teams that have ended, each with a flag that says whether its terms stay on the disk. They are
  // kept here until a commit has stored their end.
  std::map<TeamId, std::pair<std::unique_ptr<OwnTeam>, bool>> dissolved_;
  std::vector<OwnTeam*> touched_;  // the teams that may have changed in this turn
  std::vector<OwnTeam*> open_;     // the teams that had open keys after the last commit
  ReleaseOrder release_order_;
  PartitionSet without_vote_;
  uint64_t losses_ = 0;  // the value of Vnodes::losses() on which the teams have last acted
  uint64_t peer_changes_ = 0;
  uint64_t logged_merges_ = 0;
  int64_t now_us_ = 0;  // of the last input
  bool has_changed_store_ = false;
  int64_t next_us_ = 0;
  int64_t look_us_ = 0;
};

}  // namespace cartwheel::cluster
