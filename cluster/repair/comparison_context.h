// What the parts of anti_entropy.h share.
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
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

// A partition, and another owner of it.
using ComparedPair = std::pair<Partition, NodeId>;

struct ComparisonOptions {
  int64_t every_us = 3'600'000'000;          // for each pair; see RepairSchedule::SetEvery
  int64_t first_after_us = 60'000'000;       // from the start, or from a change of the owners
  int64_t scrub_every_us = 604'800'000'000;  // each tree is built anew; with 0 none is
  int64_t retry_us = 10'000'000;             // after a comparison that failed
  int64_t busy_us = 1'000'000;               // while the other owner builds its tree
  int64_t doubted_us = 10'000'000;           // after a comparison that found no difference
  int64_t gap_after_us = 10'000'000;         // until a write that another owner has is missed
  int64_t confirm_after_us = 500'000;
  int64_t timeout_us = 5'000'000;     // without an answer
  int64_t open_for_us = 300'000'000;  // the answering node keeps its tombstones so long at most
  int64_t step_every_us = 20'000;
  size_t at_once = 8;  // comparisons that wait for an answer
  size_t most = 128;   // all comparisons under way, also those that pause
  // One question carries the roots of the pairs that are due, and of those that will be due within
  // `every_us / ahead_part`.
  size_t roots_at_once = 64;
  int64_t ahead_part = 16;
  // One step of building trees, which clients have to wait for.
  int64_t build_every_us = 5'000;
  size_t builds_records = 500;
  size_t builds_partitions = 64;
  // That is a thousand keys of a partition with a million, which take two milliseconds to list.
  size_t leaves_at_once = 16;
  size_t keys_at_once = 64;
  uint64_t max_bytes_per_second = 10UL << 20;  // 0 sets no limit
  // A key that this policy may evict is not lost when it is gone without a trace.
  EvictionPolicy eviction_policy = EvictionPolicy::kNoEviction;
};

struct ComparisonTotals {
  uint64_t compared = 0;  // comparisons that have come to their end
  uint64_t differed = 0;  // those of them that found a difference
  uint64_t failed = 0;    // comparisons that have not come to their end
  uint64_t changed = 0;   // records that comparisons have changed here
  uint64_t restored = 0;  // those of them that had been received, and lost since
  uint64_t bytes = 0;     // sent and received, without the frames
  uint64_t scrubbed = 0;  // trees that have been built anew
  bool operator==(const ComparisonTotals&) const = default;
};

// This bit is in the id of a comparison that a replica begins at the end of its rebuild.
inline constexpr uint64_t kOfRefillBit = uint64_t{1} << 60;
inline bool IsOfRefill(RequestId id) {
  return (static_cast<uint64_t>(id) & kOfRefillBit) != 0;
}
// A listed key counts so much against the limit on bytes. Both nodes read its record, which costs
// more than the sixteen bytes that are sent.
inline constexpr size_t kListedKeyBytes = 64;
inline constexpr size_t kMostSwappedBytes = 8UL << 20;  // of the records in one message

class ComparisonContext {
 public:
  // All references outlive it.
  ComparisonContext(Replica& its_store, const Ring& its_ring,
                    const TombstoneCollector& its_collector, Peers& its_peers, NodeId own_id,
                    const ComparisonOptions& its_options)
      : store(its_store),
        ring(its_ring),
        collector(its_collector),
        peers(its_peers),
        self(own_id),
        options(its_options) {}

  // The parts get their next OnTime by then.
  void Wake(int64_t at_us) { next_us_ = std::min(next_us_, at_us); }
  void ClearDeadline() { next_us_ = INT64_MAX; }
  int64_t next_us() const { return next_us_; }

  RequestId NextId() { return RequestId{next_id_++}; }

  // Counts bytes against the limit, which allows the next question from `allowed_us` on.
  void Spend(uint64_t bytes, int64_t now_us);
  int64_t allowed_us() const { return allowed_us_; }

  // While a comparison of a partition is open, this node forgets none of its tombstones. Otherwise
  // a record that is on its way would bring the key back.
  void Open(Partition partition);
  void Close(Partition partition);
  bool IsOpen(Partition partition) const { return open_[partition] > 0; }

  struct Joined {
    Refusal refusal = Refusal::kNone;
    bool equal = true;         // otherwise a record was left as it is
    bool has_removed = false;  // a version that the other owner has live is gone here
  };
  // Merges the other owner's records with those here. `gone` says whether a write that was received
  // here and is gone was removed, or is to be restored. Without it the eviction policy decides.
  Joined Join(NodeId from, std::optional<CopyMerger::Gone> gone,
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
