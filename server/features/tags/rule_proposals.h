// The tag rules that the members have learnt. Each member tells the others what its own samples
// suggest, so that any of them can answer CLUSTER PLAN and COMMIT at once. Nothing is stored.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "cluster/replica/replica.h"
#include "server/blocks/block_samples.h"
#include "server/peers/member.h"
#include "server/peers/plan_report.h"

namespace cartwheel::server {

class RuleProposals {
 public:
  // All arguments must outlive this object. The member has a MembershipDriver.
  RuleProposals(const BlockSamples& samples, const Member& member, cluster::Replica& replica)
      : samples_(samples), member_(member), replica_(replica) {}

  // Call ten times a second.
  void Inspect(int64_t now_us);
  void PeerUp(cluster::NodeId peer);
  void On(cluster::NodeId from, const cluster::ProposeRules& message) { told_[from] = message; }

  // Returns none if the cluster is one team after its plan and with `more_owners`, or cannot change
  // its rules now.
  LearntRules ForPlan(size_t more_owners = 0) const;

 private:
  void LookAtSamples(int64_t now_us);
  void EstimateData(std::vector<cluster::ProposedRule>& rules);
  void Tell(cluster::NodeId peer);

  const BlockSamples& samples_;
  const Member& member_;
  cluster::Replica& replica_;
  std::map<cluster::NodeId, cluster::ProposeRules> told_;  // by this node too
  uint64_t samples_seen_ = 0;
  int64_t look_at_us_ = 0;
  int64_t estimate_at_us_ = 0;
};

}  // namespace cartwheel::server
