// One WAIT: how many copies there are, at owners, of all that a connection has written.
//
// The wait goes in rounds. Each round asks the reachable owners in which partitions they hold all
// of the connection's writes. The number of copies is that of the partition with the fewest such
// owners. Rounds follow each other, with pauses that grow, until there are enough copies or the
// time is over. Only the last round counts, so an owner that has lost the writes counts no more.
//
// If the connection has written nothing, every owner that can be reached counts as a copy.
//
// Time is monotonic microseconds and never goes back from call to call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/own_writes.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

class CopiesWait {
 public:
  struct Options {
    // A round ends after this time, even if some nodes have not answered.
    int64_t rpc_timeout_us = 250'000;
    // About as long as a copy takes that is on its way when the first round asks.
    int64_t first_pause_us = 20'000;
    // A waiter may wait for hours for a node that is away; a round is a message to each owner.
    int64_t longest_pause_us = 500'000;
  };
  struct Terms {
    // Copies besides the first one, as Redis does not count a primary. 0: what one round finds.
    size_t replicas = 0;
    int64_t until_us = INT64_MAX;
    bool once = false;       // one round, whatever it finds
    bool on_disk = false;    // WAITAOF: a copy counts once its owner has synced it
    bool needs_one = false;  // without `replicas`, it still waits for the first copy
  };

  // `writes` as OwnWrites::Ranges gives them. `ring` outlives it, and may change between calls.
  CopiesWait(const Ring& ring, std::vector<WriteRange> writes, const Terms& terms,
             const Options& options, int64_t now_us);

  // Whether BeginRound is to be called now.
  bool IsRoundDue(int64_t now_us) const;
  // `healthy`: the members that can be reached, ascending. Returns the nodes to ask, each for the
  // writes that WritesAt names.
  std::vector<NodeId> BeginRound(std::span<const NodeId> healthy, int64_t now_us);
  // Returns the writes in the partitions that the node keeps.
  std::vector<WriteRange> WritesAt(NodeId node) const;

  // `held`: the partitions, ascending, in which the node has all writes that it was asked about.
  // The answer of a node that was not asked is ignored.
  void Answered(NodeId node, std::span<const Partition> held, int64_t now_us);
  // The node cannot be reached any more.
  void Lost(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  void Postpone(int64_t /*by_us*/, NodeId /*node*/) {}  // the client has set its time
  // Returns nullopt if the wait is over.
  std::optional<int64_t> NextDeadline() const;

  // replicas() counts the copies known by now, and outcome() those at the end, without the first
  // one.
  size_t replicas() const;
  size_t copies() const;  // with the first one
  bool on_disk() const { return terms_.on_disk; }
  const std::optional<size_t>& outcome() const { return outcome_; }
  bool IsOver() const { return outcome_.has_value(); }

 private:
  struct Asked {
    bool waiting = true;
    std::vector<Partition> held{};  // as it last said
  };

  bool InRound() const { return next_round_us_ == INT64_MAX; }
  bool Holds(NodeId node, Partition partition) const;
  size_t CountAt(Partition partition) const;
  void Advance(int64_t now_us);

  const Ring& ring_;
  std::vector<WriteRange> writes_;
  Terms terms_;
  Options options_;
  int64_t pause_us_;
  int64_t next_round_us_;        // INT64_MAX: one is under way
  int64_t round_until_us_ = 0;   // of the one under way
  std::vector<NodeId> healthy_;  // of the last round, ascending
  std::map<NodeId, Asked> asked_;
  std::optional<size_t> outcome_;
};

}  // namespace cartwheel::cluster
