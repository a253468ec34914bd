// Chooses the owner that coordinates a team. Nodes with the same knowledge choose the same owner,
// so one node puts all writes of a key in order. Safety never depends on this choice, since a
// coordinator decides only under a term.
#pragma once

#include <compare>

#include "cluster/members/copies_known.h"
#include "cluster/members/peers.h"
#include "cluster/members/standings.h"
#include "cluster/ring/team_table.h"

namespace cartwheel::cluster {

class CoordinatorChoice {
 public:
  // `peers`, `copies` and `standings` must outlive this object.
  CoordinatorChoice(NodeId self, const Peers& peers, const CopiesKnown& copies,
                    const Standings& standings)
      : self_(self), peers_(peers), copies_(copies), standings_(standings) {}

  // Returns the owner with the least serious Drawbacks, and among equals the first in team.ranked.
  // Returns kNoNode if no owner takes commands.
  NodeId Of(const Team& team) const;

 private:
  // The reasons against an owner as the coordinator. Two Drawbacks are compared field by field, so
  // the most serious reason comes first.
  struct Drawbacks {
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
  const Peers& peers_;
  const CopiesKnown& copies_;
  const Standings& standings_;
};

}  // namespace cartwheel::cluster
