// Moves partitions to their new owners step by step (moves.h), while this node is the proposer, the
// member that proposes changes of the topology (member_state_table.h). The driver halts moves that
// make no progress, and tries them again later.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/base/move_backoff.h"
#include "cluster/members/agreed_topology.h"
#include "cluster/members/member_state_table.h"
#include "cluster/ring/moves.h"

namespace cartwheel::cluster {

class MoveDriver {
 public:
  // All arguments outlive this object.
  MoveDriver(MembershipContext& context, AgreedTopology& agreed, const MemberStateTable& roster)
      : context_(context), agreed_(agreed), roster_(roster), move_backoff_(context.options.halts) {}

  // Whether partitions move or are about to move, or a member that has given away all its
  // partitions still has to be taken out of the topology.
  bool is_moving() const { return agreed_.is_formed() && HasMovesToMake(); }
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  // Forgets the progress and the target of the moves. The moves themselves are not halted.
  void Stop();

 private:
  // The epoch of a moving partition, and the time at which this node first saw that epoch.
  struct MoveWatch {
    uint64_t epoch = 0;
    int64_t since_us = 0;
  };
  // The figures that a member to which partitions move has last reported in its news. They have not
  // changed since `since_us`.
  struct ArrivalWatch {
    uint64_t keys = 0;
    uint64_t bytes = 0;
    std::vector<Partition> arrived;
    int64_t since_us = 0;
  };
  // `table` has the owners that the moves lead to. The other fields describe the topology from
  // which the table was computed.
  struct MoveTarget {
    std::vector<Member> owning;
    uint8_t n = 0;
    std::string halt;
    uint64_t epoch = 0;
    OwnerTable table;
  };

  bool HasMovesToMake() const;
  void GoOnDue(int64_t now_us);
  const OwnerTable& OwnersToBe();
  std::optional<Topology> NextStep(const MemberStates& states);
  bool IsToGatherMore(const Topology& next, int64_t now_us) const;
  void SayProgress(const Topology& next);
  void WatchMoves(int64_t now_us);
  std::string TroubleOfArrivals() const;
  std::string WhyStuck(const Topology& next, int64_t now_us) const;
  std::string TextOf(NodeId node) const;

  MembershipContext& context_;
  AgreedTopology& agreed_;
  const MemberStateTable& roster_;
  MoveBackoff move_backoff_;
  int64_t next_move_us_ = 0;
  int64_t moved_us_ = INT64_MIN / 2;     // when the last step was proposed
  int64_t switched_us_ = INT64_MIN / 2;  // the same for a step that has begun a switch
  // HasMovesToMake caches its result here, with the number of the record that the result is for
  // (AgreedTopology::Known::number).
  mutable uint64_t judged_number_ = 0;
  mutable bool has_moves_to_make_ = false;
  std::optional<MoveTarget> move_target_;
  std::map<Partition, MoveWatch> move_watches_;
  std::map<NodeId, ArrivalWatch> arrival_watches_;
  bool said_that_it_moves_ = false;
};

}  // namespace cartwheel::cluster
