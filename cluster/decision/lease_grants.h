// The leases that the other owners of a team may have, as far as this owner answers for them: those
// that it has granted, and those that its voters have named when it took over.
//
// A lease needs the grants of a majority, and so does a term. So each successor learns of every
// lease, and its entries wait for it (releases.h).
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>

#include "cluster/decision/team_context.h"

namespace cartwheel::cluster {

class LeaseGrants {
 public:
  using Named = decltype(LogPromise::leases);

  // `context` must outlive this object.
  explicit LeaseGrants(const TeamContext& context) : context_(context) {}

  void Grant(NodeId node, uint64_t round, int64_t now_us);
  // `promised` is the term that this owner has promised.
  void On(NodeId from, const LeaseEnded& message, Term promised);
  // Call when the node has shown that it follows this owner's term. That has ended its old lease.
  void NoteFollows(NodeId node);
  // The node may come back with a clock that begins anew.
  void PeerDown(NodeId node);

  // Returns the leases for a promise of this owner. `others` are the team's other owners.
  Named Name(const TeamId& others, int64_t now_us) const;
  // Takes over the leases that a voter has named. One that names none may have granted all.
  void Inherit(const Named& named, const TeamId& others, int64_t now_us);

  // Returns the time from which the node surely has no lease.
  int64_t EndOf(NodeId node) const;

 private:
  struct Lease {
    int64_t granted_until_us = 0;
    uint64_t round = 0;  // the latest that was granted
    int64_t inherited_until_us = 0;
    bool is_known = false;  // it has said that no lease of this owner's earlier process is left
  };

  int64_t EndOfGrant(NodeId node) const;

  const TeamContext& context_;
  boost::container::flat_map<NodeId, Lease> leases_;
};

}  // namespace cartwheel::cluster
