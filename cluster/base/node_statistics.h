// What a Node counts for INFO.
#pragma once

#include <cstdint>

#include "cluster/base/refusal.h"

namespace cartwheel::cluster {

struct NodeStatistics {
  uint64_t reads = 0;
  uint64_t writes = 0;
  uint64_t writes_beside_stream = 0;  // they have needed a WriteQuorum
  uint64_t sloppy_writes = 0;         // acknowledged with a stand-in's copy, or hinted in the end
  uint64_t degraded_reads = 0;        // replicas that rebuild had to be counted
  uint64_t ryw_misses = 0;            // read your writes: no answer had what the session had seen
  uint64_t failed_reads = 0;
  uint64_t reads_without_owner = 0;  // answered by nodes that stand in, and no others
  uint64_t uncertain_writes = 0;
  uint64_t refused_writes = 0;
  uint64_t repairs = 0;          // of replicas that lacked something a read had found
  uint64_t divergent_reads = 0;  // reads after which there was something to repair
  uint64_t copies_applied = 0;
  uint64_t copies_refused = 0;
  uint64_t hints_delivered = 0;
  uint64_t deletions_forgotten = 0;
  uint64_t partitions_left_behind = 0;  // they rebuild, as a majority has gone on without this node
  uint64_t unknown_messages = 0;
  uint64_t restarted = 0;  // requests that began again because their owners changed
  uint64_t refused_stale = 0;
  uint64_t deltas_refused = 0;
  uint64_t changes_in_place = 0;  // of other nodes, made in the stored bytes here
  uint64_t take_overs = 0;
  uint64_t writes_taken_back = 0;

  void NoteCopy(Refusal refusal) {
    ++(refusal == Refusal::kNone         ? copies_applied
       : refusal == Refusal::kNeedsWhole ? deltas_refused
                                         : copies_refused);
  }
};

}  // namespace cartwheel::cluster
