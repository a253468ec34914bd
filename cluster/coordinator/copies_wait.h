// The state of one WAIT command. It finds out how many owners have all writes of a connection.
//
// The wait goes in rounds. Each round asks the reachable owners in which partitions they hold all
// of the connection's writes. The number of copies is that of the partition with the fewest such
// owners. Rounds follow each other, with pauses that grow, until there are enough copies or the
// time is over. Only an owner's latest answer counts, so an owner that has lost the writes counts
// no more.
//
// If the connection has written nothing, every owner that can be reached counts as a copy.
//
// Times are in microseconds of the monotonic clock, and never go back from one call to the next.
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
    // The pause after the first round. It is about the time that a copy needs to arrive if it is
    // still on its way when the first round asks.
    int64_t first_pause_us = 20'000;
    // The pause doubles after each round, up to this length. A client may wait for hours for an
    // absent node, and each round costs a message to each owner.
    int64_t longest_pause_us = 500'000;
  };
  struct Terms {
    // How many copies to wait for besides the first one, since Redis's WAIT does not count the
    // primary. With 0 the wait ends after one round and reports what it has found, unless
    // `needs_one` is set.
    size_t replicas = 0;
    int64_t until_us = INT64_MAX;
    bool once = false;       // the wait ends after one round, even if it has found too few copies
    bool on_disk = false;    // for WAITAOF: a copy counts only once its owner has synced it
    bool needs_one = false;  // even if `replicas` is 0, the wait goes on until there is one copy
  };

  // `writes` are the connection's writes, as OwnWrites::Ranges returns them. `ring` must outlive
  // this object, and may change between calls.
  CopiesWait(const Ring& ring, std::vector<WriteRange> writes, const Terms& terms,
             const Options& options, int64_t now_us);

  // Whether the caller should call BeginRound now.
  bool IsRoundDue(int64_t now_us) const;
  // Begins a round, and returns the nodes to ask. The caller asks each of them about the writes
  // that WritesAt returns for it. `healthy` lists the reachable members, in ascending order.
  std::vector<NodeId> BeginRound(std::span<const NodeId> healthy, int64_t now_us);
  // Returns those writes of the connection that are in partitions which `node` owns.
  std::vector<WriteRange> WritesAt(NodeId node) const;

  // Takes the answer of `node`. `held` lists, in ascending order, the partitions in which the node
  // has all writes that it was asked about. The answer of a node that was not asked is ignored.
  void Answered(NodeId node, std::span<const Partition> held, int64_t now_us);
  // Call when `node` cannot be reached any more. Its copies then no longer count.
  void Lost(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  // Does nothing: the client has chosen the timeout of its WAIT, so a busy node does not extend it.
  void Postpone(int64_t /*by_us*/, NodeId /*node*/) {}
  // Returns when the next round begins or the next timeout is due, or nullopt if the wait is over.
  std::optional<int64_t> NextDeadline() const;

  // replicas() returns the number of copies that are known by now, minus the first copy. outcome()
  // is the value that replicas() had when the wait ended.
  size_t replicas() const;
  size_t copies() const;  // like replicas(), but counts the first copy too
  bool on_disk() const { return terms_.on_disk; }
  const std::optional<size_t>& outcome() const { return outcome_; }
  bool IsOver() const { return outcome_.has_value(); }

 private:
  struct Asked {
    bool waiting = true;
    std::vector<Partition> held{};  // the partitions that the node named in its latest answer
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
  int64_t next_round_us_;        // when the next round begins; INT64_MAX during a round
  int64_t round_until_us_ = 0;   // when the current round times out
  std::vector<NodeId> healthy_;  // the members that were reachable in the latest round, ascending
  std::map<NodeId, Asked> asked_;
  std::optional<size_t> outcome_;
};

}  // namespace cartwheel::cluster
