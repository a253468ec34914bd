// The counters that a Node keeps for the INFO command.
#pragma once

#include <cstdint>

#include "cluster/base/refusal.h"

namespace cartwheel::cluster {

struct NodeStatistics {
  uint64_t reads = 0;
  uint64_t writes = 0;
  uint64_t writes_with_quorum = 0;  // writes that needed a WriteQuorum, not just a log
  uint64_t sloppy_writes = 0;       // writes that used a stand-in, or left a hint for an owner
  uint64_t degraded_reads = 0;      // reads that had to use the answer of a rebuilding replica
  // "Read your writes" misses: reads in which no answer had a write that the client had seen.
  uint64_t ryw_misses = 0;
  uint64_t failed_reads = 0;
  uint64_t reads_without_owner = 0;  // reads that only stand-ins answered
  uint64_t uncertain_writes = 0;
  uint64_t refused_writes = 0;
  uint64_t repairs = 0;          // read repairs: one for each replica that a read has repaired
  uint64_t divergent_reads = 0;  // reads that have repaired at least one replica
  uint64_t copies_applied = 0;
  uint64_t copies_refused = 0;
  uint64_t hints_delivered = 0;
  uint64_t deletions_forgotten = 0;
  // Partitions that had to rebuild here, because a majority of their owners had given this node up
  // and gone on without it.
  uint64_t partitions_left_behind = 0;
  uint64_t unknown_messages = 0;
  uint64_t restarted = 0;  // requests that began again, mostly because their owners changed
  uint64_t refused_stale = 0;
  uint64_t deltas_refused = 0;
  uint64_t changes_in_place = 0;  // deltas of other nodes applied directly to the stored bytes
  uint64_t take_overs = 0;
  uint64_t passed_over = 0;  // how often entries have stopped waiting for a late follower
  uint64_t writes_taken_back = 0;

  void NoteCopy(Refusal refusal) {
    ++(refusal == Refusal::kNone         ? copies_applied
       : refusal == Refusal::kNeedsWhole ? deltas_refused
                                         : copies_refused);
  }
};

}  // namespace cartwheel::cluster
