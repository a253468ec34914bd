// Which owner coordinates a team. Nodes that know the same choose the same, so a key has one order.
// Safety never rests on the choice: a coordinator decides only under a term.
#pragma once

#include <compare>
#include <span>

#include "cluster/members/copies_known.h"
#include "cluster/members/peers.h"
#include "cluster/members/standings.h"
#include "cluster/ring/team_table.h"

namespace cartwheel::cluster {

class CoordinatorChoice {
 public:
  // All outlive it.
  CoordinatorChoice(NodeId self, const Peers& peers, const CopiesKnown& copies,
                    const Standings& standings)
      : self_(self), peers_(peers), copies_(copies), standings_(standings) {}

  // Returns the first owner by rank among those with the fewest drawbacks, or kNoNode if none takes
  // commands. `holders` are the nodes that hold one of the team's partitions, in the order of the
  // owner table. An owner of release 0.3 that serves comes before all others.
  NodeId Of(const Team& team, std::span<const NodeId> holders) const;

 private:
  // The fields are compared in this order, so the worst drawback stands first.
  struct Drawbacks {
    bool starts_or_stops = false;
    bool is_full = false;
    bool rebuilds = false;
    bool has_no_vote = false;
    bool is_behind = false;
    int broken_links = 0;  // to other owners

    auto operator<=>(const Drawbacks&) const = default;
  };

  bool TakesCommands(NodeId node) const;
  Drawbacks DrawbacksOf(NodeId node, const Team& team) const;
  NodeId OfRelease03(const Team& team, std::span<const NodeId> holders) const;

  NodeId self_;
  const Peers& peers_;
  const CopiesKnown& copies_;
  const Standings& standings_;
};

}  // namespace cartwheel::cluster
