// Says what the changes that an operator can ask for make of a topology. The functions change
// nothing themselves.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "cluster/members/roster.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// Carries out the plan, and lets halted moves go on.
struct CommitPlan {};
// Takes out a member that is away or owns nothing. The data that only it holds are given up.
struct ForgetMember {
  NodeId node = kNoNode;
};
// The next four add to the plan. With LeaveCluster a member hands on its data and is taken out.
struct LeaveCluster {
  NodeId node = kNoNode;
};
struct ReweightMember {
  NodeId node = kNoNode;
  uint32_t weight = 0;  // 1 to kMaxWeight
};
// A planned member that owns nothing takes the place of another. Here `by` replaces `node`, which
// is marked as `gone` at once if it is not reached.
struct ReplaceMember {
  NodeId node = kNoNode;
  NodeId by = kNoNode;
  uint32_t weight = 0;  // Pinned sets it
};
struct SetCopies {
  uint8_t n = 0;  // 1 to kMaxCopies
};
// With `is_forced` the region decides without waiting for the decisions of the former home.
struct MoveHome {
  std::string region;
  bool is_forced = false;
};
// Halts the moves that are under way, until the next CommitPlan. If there are none, drops the plan.
// Members whose weight is still 0 keep their planned weight.
struct CancelPlan {
  bool halts = false;  // Pinned sets it
};
using MemberChange = std::variant<CommitPlan, ForgetMember, LeaveCluster, ReweightMember,
                                  ReplaceMember, SetCopies, MoveHome, CancelPlan>;

// Fixes what the change means at this moment, so that it means the same when it is tried again.
MemberChange Pinned(MemberChange change, const Topology& topology);

// Returns why the change cannot be made, as one line, or nothing. `self` is the node that the
// operator has asked.
std::string WhyNotChange(const MemberChange& change, const Topology& topology, const Roster& roster,
                         NodeId self);
// The same for a move of the home, whether most voters answer or not.
std::string WhyNotHome(const MoveHome& change, const Topology& topology, const Roster& roster);

// Returns the topology after the change. It is the same one if the change has been made already.
Topology Changed(const MemberChange& change, const Topology& topology, const Roster& roster);

}  // namespace cartwheel::cluster
