// The options, counters and state that the classes behind AntiEntropy (anti_entropy.h) share.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/base/eviction_policy.h"
#include "cluster/base/node_id.h"
#include "cluster/members/peers.h"
#include "cluster/repair/tombstone_collector.h"
#include "cluster/replica/dots_to_adopt.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

// A partition, and another owner of it.
using ComparedPair = std::pair<Partition, NodeId>;

struct ComparisonOptions {
  // The time between a pair's regular comparisons, or 0 for none (RepairSchedule::SetEvery).
  int64_t every_us = 3'600'000'000;
  // The regular comparisons begin this long after the node's start or a change of the owners.
  int64_t first_after_us = 60'000'000;
  int64_t scrub_every_us = 604'800'000'000;  // how often each tree is scrubbed; 0 means never
  int64_t retry_us = 10'000'000;             // the pause after a comparison that failed
  int64_t busy_us = 1'000'000;               // the pause if the other owner has no tree yet
  // A suspected loss of a record starts a comparison no sooner than this after the pair was equal.
  int64_t doubted_us = 10'000'000;
  // A comparison starts if this node lacks a write for this long that another owner has reported.
  int64_t gap_after_us = 10'000'000;
  int64_t confirm_after_us = 500'000;
  int64_t timeout_us = 5'000'000;  // how long a comparison waits for an answer
  // The answering node keeps a comparison open, and so keeps its tombstones, for at most this time.
  int64_t open_for_us = 300'000'000;
  int64_t step_every_us = 20'000;
  size_t at_once = 8;  // the most comparisons and root questions that wait for an answer at once
  size_t most = 128;   // the most comparisons under way, including those that pause
  // One SameRoots question carries at most `roots_at_once` root hashes: those of the pairs that are
  // due, and of the pairs that will be due within `every_us / ahead_part`.
  size_t roots_at_once = 64;
  int64_t ahead_part = 16;
  // Trees are built in short steps, because clients wait during a step. These three fields give the
  // time between two steps, and the most records and partitions that one step reads.
  int64_t build_every_us = 5'000;
  size_t builds_records = 500;
  size_t builds_partitions = 64;
  // The most leaves whose keys one question asks for. In a partition with a million keys, 16 leaves
  // hold a thousand keys, which take two milliseconds to list.
  size_t leaves_at_once = 16;
  size_t keys_at_once = 64;
  uint64_t max_bytes_per_second = 10UL << 20;  // limits the traffic of comparisons, unless it is 0
  // If this policy may evict a key that is gone here without a tombstone, a comparison takes the
  // key for evicted and not for lost, and does not restore it.
  EvictionPolicy eviction_policy = EvictionPolicy::kNoEviction;
};

struct ComparisonTotals {
  uint64_t compared = 0;  // comparisons that have run to their end
  uint64_t differed = 0;  // finished comparisons that found a difference
  uint64_t failed = 0;    // comparisons that were broken off, as by a timeout or a refusal
  uint64_t changed = 0;   // records that comparisons have changed here
  uint64_t restored = 0;  // changed records that got back a write that this node had lost
  uint64_t bytes = 0;     // the bytes that were counted against the limit (see Spend)
  uint64_t scrubbed = 0;  // trees that a scrub has built anew
  bool operator==(const ComparisonTotals&) const = default;
};

// This bit is in the id of a comparison that a replica begins at the end of its rebuild.
inline constexpr uint64_t kOfRefillBit = uint64_t{1} << 60;
inline bool IsOfRefill(RequestId id) {
  return (static_cast<uint64_t>(id) & kOfRefillBit) != 0;
}
// Each key in a KeysReply counts as this many bytes against `max_bytes_per_second`. Only sixteen
// bytes are sent for a key, but both nodes also have to read its record.
inline constexpr size_t kListedKeyBytes = 64;
inline constexpr size_t kMostSwappedBytes = 8UL << 20;  // limits the records in a Swap or a Swapped

class ComparisonContext {
 public:
  // The store, the ring, the collector and the peers must outlive this object.
  ComparisonContext(Replica& its_store, const Ring& its_ring,
                    const TombstoneCollector& its_collector, Peers& its_peers, NodeId own_id,
                    const ComparisonOptions& its_options)
      : store(its_store),
        ring(its_ring),
        collector(its_collector),
        peers(its_peers),
        self(own_id),
        options(its_options) {}

  // Asks for a call of AntiEntropy::OnTime at `at_us` or earlier.
  void Wake(int64_t at_us) { next_us_ = std::min(next_us_, at_us); }
  void ClearDeadline() { next_us_ = INT64_MAX; }
  int64_t next_us() const { return next_us_; }

  RequestId NextId() { return RequestId{next_id_++}; }

  // Counts `bytes` against `max_bytes_per_second`. This moves `allowed_us`, the time before which
  // this node begins no comparison and asks for no more keys or records.
  void Spend(uint64_t bytes, int64_t now_us);
  int64_t allowed_us() const { return allowed_us_; }

  // A comparison calls Open when it begins and Close when it ends. In between, this node forgets no
  // tombstone of the partition. Otherwise a record that is under way could bring a key back.
  void Open(Partition partition);
  void Close(Partition partition);
  bool IsOpen(Partition partition) const { return open_[partition] > 0; }

  // Call it when a comparison begins, with the other owner's report.
  DotsToAdopt Watch(Partition partition, std::optional<OwnerWord> word) {
    return store.merger().late_writes().Watch(partition, std::move(word));
  }
  // Counts the reported dots as received here, unless they were dropped. Returns whether it did.
  bool JoinReceived(Partition partition, const DotsToAdopt& reported);

  struct Joined {
    Refusal refusal = Refusal::kNone;
    bool equal = true;         // false if a record may still differ between the two owners
    bool has_removed = false;  // a version that the other owner has live is gone here
  };
  // Merges the other owner's records with those here. They may have a live write that this replica
  // has received and no longer has. `gone` says whether such a write counts as removed or is
  // restored. If `gone` is nullopt, it counts as removed only if the eviction policy may evict it.
  // `reported` is the report of the comparison that brings the records.
  Joined Join(NodeId from, DotsToAdopt& reported, std::optional<CopyMerger::Gone> gone,
              const std::vector<Fetched::Item>& items, int64_t now_ms);

  Replica& store;
  const Ring& ring;
  const TombstoneCollector& collector;
  Peers& peers;
  const NodeId self;
  ComparisonOptions options;
  ComparisonTotals totals;

 private:
  int64_t next_us_ = 0;
  uint64_t next_id_ = 1;
  int64_t allowed_us_ = 0;
  std::array<uint16_t, kPartitions> open_{};
};

}  // namespace cartwheel::cluster
