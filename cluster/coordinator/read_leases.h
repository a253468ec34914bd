// Decides when an owner may answer a read from its own replica: under the lease of the key's team
// (decision/own_lease.h), or because the client asks for no more.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/scan_place.h"
#include "cluster/decision/teams.h"

namespace cartwheel::cluster {

class ReadLeases {
 public:
  struct Options {
    Levels levels;  // the cluster's default levels
  };

  // All references must outlive this object.
  ReadLeases(Replica& store, const Ring& ring, Peers& peers, Teams& teams, NodeId self,
             const Options& options)
      : store_(store), ring_(ring), peers_(peers), teams_(teams), self_(self), options_(options) {}

  void SetEnabled(bool enabled) { teams_.SetLeasesEnabled(enabled); }
  void SetLevels(const Levels& levels) { options_.levels = levels; }

  // Whether this replica may answer a read with these levels without asking other nodes. `now_us`
  // must be taken from the clock after the request has arrived. If the read needs a lease, the call
  // also makes this node ask for it.
  bool Allows(Partition partition, const Levels& levels, int64_t now_us);
  // Whether Allows is known to be true, and under a lease. It changes nothing.
  bool IsKnownToAllow(Partition partition, const Levels& levels, int64_t now_us) const;
  // As Allows, for a read of all places from `from` to before `until`, of which none may move.
  bool AllowsAll(ScanPlace from, ScanPlace until, const Levels& levels, int64_t now_us);
  // The same for a read by a majority. It is true only under leases.
  bool CoversAll(ScanPlace from, ScanPlace until, int64_t now_us);
  // Whether this node has a lease for each partition that it owns. It asks for the missing ones.
  bool HasAll(int64_t now_us);

  // Whether a write beside the log waits a little for all healthy owners, and not only for W. Later
  // local reads then show it.
  bool AwaitsAll(Partition partition, const Levels& levels) const;

  // The entries of this node do not wait for the leases of release 0.4, so it revokes these.
  void On(NodeId from, const LeaseRequest& message, Time now);
  void On(NodeId /*from*/, const LeaseReply& /*message*/, Time /*now*/) {}

 private:
  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  Teams& teams_;
  NodeId self_;
  Options options_;
};

}  // namespace cartwheel::cluster
