// Two owners of a partition compare their Merkle trees, and become equal (the Dynamo paper, 4.7).
// This finds differences that copies, hints and received dots do not reveal. This class begins the
// comparisons that are due, and passes messages, time and each commit's result to its members.
//
// The traffic of a comparison grows with the differences. For a million keys it is 12 bytes if none
// differs, 4.6 KB if one does and 255 KB if a hundred do, plus the records. Afterwards each owner
// has the other one's received dots too. So the floor can rise, and tombstones can be forgotten.
//
// As a rule only complete replicas compare, and only partitions that do not move. Other replicas
// fetch their records (partition_fetcher.h). At the end of a rebuild a replica may also compare
// with the owner that it fetched from, to learn which of its own records were removed meanwhile. A
// key that is gone at one owner is removed at the other too, and not restored, if the eviction
// policy may have evicted it, or if that other owner is behind the horizon (horizons.h).
#pragma once

#include <cstdint>

#include "cluster/repair/comparison_service.h"
#include "cluster/repair/merkle_root_queries.h"
#include "cluster/repair/own_comparisons.h"
#include "cluster/repair/repair_schedule.h"
#include "cluster/repair/tree_builder.h"

namespace cartwheel::cluster {

class AntiEntropy {
 public:
  using Options = ComparisonOptions;
  using Totals = ComparisonTotals;

  // `store`, `ring`, `collector` and `peers` must outlive this object.
  AntiEntropy(Replica& store, const Ring& ring, const TombstoneCollector& collector, Peers& peers,
              NodeId self, const Options& options)
      : context_(store, ring, collector, peers, self, options) {}

  RepairSchedule& schedule() { return schedule_; }
  const RepairSchedule& schedule() const { return schedule_; }
  TreeBuilder& trees() { return trees_; }
  OwnComparisons& comparisons() { return comparisons_; }
  const OwnComparisons& comparisons() const { return comparisons_; }
  ComparisonService& service() { return service_; }
  const Totals& totals() const { return context_.totals; }

  void SetMaxBytesPerSecond(uint64_t bytes) { context_.options.max_bytes_per_second = bytes; }
  void SetEvictionPolicy(EvictionPolicy policy) { context_.options.eviction_policy = policy; }

  // Passes the message to the member that handles its type. The call may change the store.
  template <typename M>
    requires TakerOf<OwnComparisons, M> || TakerOf<MerkleRootQueries, M> ||
             TakerOf<ComparisonService, M>
  void On(NodeId from, const M& message, Time now) {
    HandToTaker(from, message, now, comparisons_, roots_, service_);
  }
  // Does the work that is due. Returns whether it has changed the store.
  bool OnTime(Time now);
  int64_t NextDeadline() const { return context_.next_us(); }
  void RingChanged(const PartitionSet& changed, int64_t now_us);
  void PeerDown(NodeId peer, int64_t now_us);
  void Committed(bool committed, int64_t now_us);

 private:
  void BeginDue(int64_t now_us);

  ComparisonContext context_;
  TreeBuilder trees_{context_};
  RepairSchedule schedule_{context_};
  OwnComparisons comparisons_{context_, schedule_, trees_};
  MerkleRootQueries roots_{context_, schedule_, comparisons_};
  ComparisonService service_{context_, schedule_, trees_};
  ComparedPair last_begun_{};
};

}  // namespace cartwheel::cluster
