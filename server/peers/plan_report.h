// CLUSTER PLAN: what CLUSTER COMMIT would change, or what is on its way, as lines for whoever
// decides about it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/ring/topology.h"
#include "cluster/wire/tag_messages.h"
#include "server/peers/cluster_map.h"

namespace cartwheel::server {

struct LearntRules {
  std::vector<cluster::ProposedRule> to_commit;
  std::vector<cluster::ProposedRule> too_large;  // for one team, and left to the operator

  std::vector<cluster::TagRule> Rules() const;  // of `to_commit`
};

// What is known besides the topology.
struct PlanFacts {
  struct Told {
    uint64_t keys = 0;
    uint64_t bytes = 0;
  };
  std::string why_not;     // it cannot be done now; empty: it can
  uint64_t bandwidth = 0;  // bytes a second that come to a member; 0: no limit
  std::map<cluster::NodeId, Told> told;
  cluster::Levels levels{};  // R and W as the options have them
  LearntRules learnt{};
};

// Returns the rule as the arguments of CLUSTER TAG ADD.
std::string RuleText(const cluster::TagRule& rule);
// Returns one line that says how far the change is.
std::string RetaggingText(const cluster::Retagging& change);

// `map.nodes` are the topology's members.
std::string PlanReport(const cluster::Topology& topology, const ClusterMap& map,
                       const PlanFacts& facts);
// The same for programs (docs/cluster.md).
std::string PlanJson(const cluster::Topology& topology, const ClusterMap& map,
                     const PlanFacts& facts);

}  // namespace cartwheel::server
