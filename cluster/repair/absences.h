// Which members are absent, and which of those this node has *given up*
// (docs/internals/versions.md: R16).
//
// For an absent owner a node keeps hints, tombstones, and collections that have expired. These
// share one budget of bytes. Past the budget, or when its disk is full, the node gives up every
// absent member until the member answers again: it drops their hints, and computes floors without
// them (horizons.h). A record that the node holds as a stand-in is hinted for the other owners
// instead. If all owners are given up, its hint stays.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/members/peers.h"
#include "cluster/members/replica_completeness.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

class Absences {
 public:
  struct Options {
    uint64_t budget_bytes = 1UL << 30;
    int64_t absent_after_us = 1'000'000;  // a member is absent after this long without an answer
    // A member that is back is *settled* once it has answered for this long. By then it has
    // reported its received dots for every partition.
    int64_t settled_after_us = 6'000'000;
    int64_t look_every_us = 250'000;
    int64_t drop_every_us = 5'000;  // the pause between two steps that drop hints
    size_t drops_hints = 500;       // the most hints of one member that a step looks at
  };

  // `store`, `ring`, `peers` and `copies` must outlive this object.
  Absences(Replica& store, const Ring& ring, const Peers& peers, const ReplicaCompleteness& copies,
           NodeId self, const Options& options)
      : store_(store),
        ring_(ring),
        peers_(peers),
        copies_(copies),
        self_(self),
        options_(options) {}

  void SetBudget(uint64_t bytes) { options_.budget_bytes = bytes; }

  // Looks for absent members, and drops hints of given-up members, if either is due. Returns
  // whether it has changed the store.
  bool OnTime(Time now);
  int64_t NextDeadline() const { return next_us_; }
  // Returns the given-up nodes that answer again or are no longer members. They stay given up until
  // TakeBack is called for them.
  std::vector<NodeId> Returned() const;
  void TakeBack(NodeId member);

  bool IsGivenUp(NodeId member) const { return given_up_.contains(member); }
  // Notes that a given-up member does not get this write. Does nothing for other members.
  void NoteMissed(NodeId member, Partition partition, Dot dot);
  // Returns the first write of the partition that NoteMissed has noted for the member, or nullopt
  // if there is none or the member is not given up.
  std::optional<Dot> FirstMissedBy(NodeId member, Partition partition) const;
  // Whether floors may be computed without some owner. They leave out given-up members. While the
  // budget is spent they also leave out replicas that rebuild, because no read relies on those.
  bool goes_on_without_any() const { return !given_up_.empty() || is_spent_; }
  bool IsAwaited(NodeId member, Partition partition) const {
    return !IsGivenUp(member) && (!is_spent_ || copies_.IsComplete(member, partition));
  }
  // Whether the member answers, and has not been found silent within the last `settled_after_us`.
  bool IsSettled(NodeId member) const {
    return peers_.health().Answers(member) && !missed_.contains(member);
  }

  bool are_all_settled() const { return missed_.empty(); }

  // About how many bytes this node keeps for members that are absent or rebuild.
  uint64_t kept_bytes() const;
  uint64_t budget_bytes() const { return options_.budget_bytes; }
  uint64_t members_given_up() const { return given_up_.size(); }
  uint64_t hints_dropped() const { return hints_dropped_; }

 private:
  struct Missed {
    int64_t since_us = 0;
    int64_t last_us = 0;
  };
  struct Dropping {
    std::string after;  // the store key of the last hint that was looked at
    bool has_kept_any = false;
    int64_t not_before_us = 0;
  };
  struct GivenUp {
    Dropping dropping;
    std::map<Partition, Dot> first_missed;
  };

  void Look(int64_t now_us);
  bool DropHints(NodeId member, Dropping& dropping, Time now);
  bool PassOn(const Hint& hint, Partition partition, int64_t now_ms);

  Replica& store_;
  const Ring& ring_;
  const Peers& peers_;
  const ReplicaCompleteness& copies_;
  NodeId self_;
  Options options_;
  std::map<NodeId, Missed> missed_;  // the members that are not settled
  std::map<NodeId, GivenUp> given_up_;
  bool is_spent_ = false;
  // RecordStore::bytes_for_others at the last time when all members answered and were complete.
  int64_t bytes_without_absence_ = 0;
  uint64_t hints_dropped_ = 0;
  int64_t look_us_ = 0;
  int64_t next_us_ = 0;
};

}  // namespace cartwheel::cluster
