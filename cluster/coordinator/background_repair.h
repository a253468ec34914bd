// The work in the background that makes replicas equal (cluster/repair/). This class owns those
// jobs, and passes messages, changes of links, the time and the results of commits on to them.
//
// The jobs know nothing of the teams' logs, and must not see effects that may be taken back. So the
// Node calls OnTime only while no key is open (decision/open_key_barrier.h). The same holds for On,
// if the message shows or changes records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/members/replica_completeness.h"
#include "cluster/repair/absences.h"
#include "cluster/repair/actor_retirement.h"
#include "cluster/repair/anti_entropy.h"
#include "cluster/repair/handoff_cleanup.h"
#include "cluster/repair/hint_delivery.h"
#include "cluster/repair/horizons.h"
#include "cluster/repair/partition_fetcher.h"
#include "cluster/repair/shared_eviction.h"
#include "cluster/repair/tombstone_collector.h"

namespace cartwheel::cluster {

class BackgroundRepair {
 public:
  struct Options {
    Absences::Options absences;
    HintDelivery::Options hints;
    TombstoneCollector::Options collector;
    PartitionFetcher::Options fetcher;
    HandoffCleanup::Options cleanup;
    ActorRetirement::Options retirement;
    AntiEntropy::Options anti_entropy;
    SharedEviction::Options eviction;
  };

  BackgroundRepair(const NodeContext& context, const Options& options);

  Absences& absences() { return absences_; }
  const Absences& absences() const { return absences_; }
  Horizons& horizons() { return horizons_; }
  HintDelivery& delivery() { return delivery_; }
  TombstoneCollector& collector() { return collector_; }
  PartitionFetcher& fetcher() { return fetcher_; }
  const PartitionFetcher& fetcher() const { return fetcher_; }
  const HandoffCleanup& cleanup() const { return cleanup_; }
  ActorRetirement& retirement() { return retirement_; }
  const ActorRetirement& retirement() const { return retirement_; }
  AntiEntropy& anti_entropy() { return anti_entropy_; }
  const AntiEntropy& anti_entropy() const { return anti_entropy_; }
  SharedEviction& eviction() { return eviction_; }
  const SharedEviction& eviction() const { return eviction_; }
  const ReplicaCompleteness& copies() const { return copies_; }
  // Returns how many partitions this node is rebuilding. Its replicas of these may lack writes, so
  // their answers normally do not count towards R.
  size_t RebuildingPartitions() const { return Rebuilding().size(); }

  void PeerUp(NodeId peer, Time now);
  void PeerDown(NodeId peer, Time now);
  void RingChanged(const PartitionSet& changed, Time now);
  // Tells the peers which partitions this node is rebuilding, if that list has changed.
  void TellRebuilding(Time now);
  void OnTime(Time now);
  int64_t NextDeadline() const;
  void BeforeCommit() { horizons_.Stage(); }
  void Committed(bool committed, Time now);

  // Handles a peer's answer to a record that this node has sent it because of a hint.
  void On(NodeId from, const ReplicateReply& message, Time now);
  void On(NodeId from, const Fetched& message, Time now);
  void On(NodeId from, const TellReceived& message, Time /*now*/) {
    turn_.NoteUncommitted(collector_.Heard(from, message));
  }
  void On(NodeId from, const RebuildingReplicas& message, Time /*now*/) {
    copies_.On(from, message);
  }
  template <typename M>
    requires TakerOf<AntiEntropy, M>
  void On(NodeId from, const M& message, Time now) {
    turn_.NoteUncommitted();
    anti_entropy_.On(from, message, now);
    // The comparison may have left hints for pages of large collections.
    if (store_.pages().has_any()) delivery_.Wake(now.monotonic_us);
  }
  template <typename M>
    requires TakerOf<SharedEviction, M>
  void On(NodeId from, const M& message, Time now) {
    turn_.NoteUncommitted(!kIsAmong<M, Used, UsedEarlier>);
    eviction_.On(from, message, now);
    // The eviction may have left hints for its tombstones.
    if (kIsAmong<M, EvictRequest>) delivery_.Wake(now.monotonic_us);
  }
  template <typename M>
    requires kIsAmong<M, AskFormer, FormerReply>
  void On(NodeId from, const M& message, Time /*now*/) {
    turn_.NoteUncommitted(retirement_.On(from, message));
  }

 private:
  std::vector<Partition> Rebuilding() const;
  void TakeBackReturned(Time now);

  Replica& store_;
  Peers& peers_;
  const SelfStatus& status_;
  TurnState& turn_;
  NodeStatistics& statistics_;

  ReplicaCompleteness copies_;
  Absences absences_;
  Horizons horizons_;
  HintDelivery delivery_;
  TombstoneCollector collector_;
  PartitionFetcher fetcher_;
  HandoffCleanup cleanup_;
  ActorRetirement retirement_;
  AntiEntropy anti_entropy_;
  SharedEviction eviction_;
};

}  // namespace cartwheel::cluster
