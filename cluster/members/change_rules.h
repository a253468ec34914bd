// The changes of the members that an operator can ask for: when each is refused, and which topology
// it gives. The functions change nothing themselves. The *plan* consists of the planned weights, N
// and tag rules in the topology, which take effect with CommitPlan.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "cluster/members/member_state_table.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// Carries out the plan, and lets halted moves go on.
struct CommitPlan {
  std::vector<TagRule> learnt{};  // tag rules that join the plan first
};
// Plans the rule in the place of one for the same keys, or else as the last one.
struct AddTagRule {
  TagRule rule;
};
// Plans that the rule for the same keys goes.
struct DeleteTagRule {
  TagRule rule;
};
// Takes out a member that is away or owns nothing. The data that only it holds are given up.
struct ForgetMember {
  NodeId node = kNoNode;
};
// LeaveCluster, ReweightMember, ReplaceMember and SetCopies only add to the plan. When the plan is
// carried out, a member that leaves hands its data to other members, and is then taken out.
struct LeaveCluster {
  NodeId node = kNoNode;
};
struct ReweightMember {
  NodeId node = kNoNode;
  uint32_t weight = 0;  // 1 to kMaxWeight
};
// Plans that the member `by` takes the share of the member `node`. `by` must have joined and own
// nothing yet. If `node` cannot be reached, it is marked as `gone` (dead) at once.
struct ReplaceMember {
  NodeId node = kNoNode;
  NodeId by = kNoNode;
  uint32_t weight = 0;  // the weight that `by` gets; Pinned sets it from the weight of `node`
};
struct SetCopies {
  uint8_t n = 0;  // the new number of copies of each key, 1 to kMaxCopies
};
// Makes `region` the home. With `is_forced` that region begins to decide at once, without waiting
// until it has the decisions of the former home.
struct MoveHome {
  std::string region;
  bool is_forced = false;
};
// Halts the moves that are under way, until the next CommitPlan, and turns a change of the tag
// rules round. If there is neither, it drops the plan instead. But members whose weight is still 0
// keep their planned weight.
struct CancelPlan {
  bool turns =
      false;  // the caller sets it if all members speak kExactProtocol; Pinned may clear it
  bool halts = false;  // Pinned sets it
};
using MemberChange =
    std::variant<CommitPlan, ForgetMember, LeaveCluster, ReweightMember, ReplaceMember, SetCopies,
                 MoveHome, CancelPlan, AddTagRule, DeleteTagRule>;

// Returns how many members of the home have a share after the plan.
size_t CountOwnersToBe(const Topology& topology);
// Returns the tag rules after the plan, and after a change that is under way.
const std::vector<TagRule>& RulesToBe(const Topology& topology);
// Returns `topology` with those of the rules in its plan that are new and have room.
Topology WithLearnt(const Topology& topology, const std::vector<TagRule>& learnt);

// Returns the change with the fields filled in that depend on the present topology. So the change
// means the same when it is proposed again on a later topology.
MemberChange Pinned(MemberChange change, const Topology& topology);

// Returns why the change cannot be made, as one line, or an empty string if it can. `self` is the
// node that the operator has asked.
std::string WhyNotChange(const MemberChange& change, const Topology& topology,
                         const MemberStateTable& roster, NodeId self);
// Like WhyNotChange for a move of the home, but does not require a majority of the voters.
std::string WhyNotHome(const MoveHome& change, const Topology& topology,
                       const MemberStateTable& roster);

// Returns the topology after the change. It equals `topology` if the change has been made already.
Topology Changed(const MemberChange& change, const Topology& topology,
                 const MemberStateTable& roster);

}  // namespace cartwheel::cluster
