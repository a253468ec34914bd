// Chooses the owner that is to hold a team's term. Nodes with the same knowledge choose the same
// owner. Exact commands do not depend on that, since they run only under a term. Sloppy writes of
// one side of a cut get one order by it.
#pragma once

#include <compare>

#include "cluster/members/peers.h"
#include "cluster/members/replica_completeness.h"
#include "cluster/members/standings.h"
#include "cluster/ring/ring.h"
#include "cluster/ring/team_table.h"

namespace cartwheel::cluster {

class CoordinatorChoice {
 public:
  // All references must outlive this object.
  CoordinatorChoice(NodeId self, const Ring& ring, const Peers& peers,
                    const ReplicaCompleteness& copies, const Standings& standings)
      : self_(self), ring_(ring), peers_(peers), copies_(copies), standings_(standings) {}

  // Returns the owner with the least serious Drawbacks, and among equals the first in team.ranked.
  // Returns kNoNode if no owner takes commands.
  NodeId Of(const Team& team) const;
  // Whether the owner `node` reaches enough owners to get a term and have entries chosen: a
  // majority with votes, or all. With `needs_room`, an owner whose disk is full counts as
  // unreached.
  bool HearsMajority(NodeId node, const Team& team, bool needs_room) const;

 private:
  // The reasons against an owner as the coordinator. Two Drawbacks are compared field by field, so
  // the most serious reason comes first.
  struct Drawbacks {
    bool lacks_majority = false;
    bool starts_or_stops = false;
    bool is_full = false;
    bool rebuilds = false;
    bool has_no_vote = false;
    bool is_behind = false;
    int broken_links = 0;  // how many of its links to the team's other owners are broken

    auto operator<=>(const Drawbacks&) const = default;
  };

  bool TakesCommands(NodeId node) const;
  Drawbacks DrawbacksOf(NodeId node, const Team& team) const;

  NodeId self_;
  const Ring& ring_;
  const Peers& peers_;
  const ReplicaCompleteness& copies_;
  const Standings& standings_;
};

}  // namespace cartwheel::cluster
