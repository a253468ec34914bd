// Says whether this node's replica is current enough for a command to do without a read quorum.
// A read needs the lease. A write needs no clock, but a coordinator that is current (catch_up.h).
#pragma once

#include <cstddef>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

class Freshness {
 public:
  // Both outlive it.
  Freshness(cluster::Node& node, cluster::Replica& store) : node_(node), store_(store) {}

  // For a read. `options.session` must be set.
  bool MayReadLocally(const cluster::KeyRef& ref, cluster::Needs needs, const CallOptions& options,
                      cluster::Time now);
  // For an increment. Increments are added up, so a complete replica need not read those it lacks.
  bool CountsLocally(const CoordinatedCall& call);
  // For a plain update of one key.
  bool MaySkipRead(const CoordinatedCall& call);
  // For one key of a decision.
  bool NeedsNoRead(const CoordinatedCall& call, size_t key, cluster::Time now);
  // For a key that a block has not declared. The caller checks the block's term.
  bool MayUseUnread(const CoordinatedCall& call, const cluster::KeyRef& ref);

  void Trim() { loaded_.Trim(); }

 private:
  bool IsCurrent(const CoordinatedCall& call, cluster::Partition partition);
  bool HasReceived(const cluster::Seen* seen, cluster::Partition partition);
  bool IsTrusted(const cluster::KeyRef& ref, cluster::Partition partition);

  cluster::Node& node_;
  cluster::Replica& store_;
  cluster::Loaded loaded_;  // scratch, reused
};

}  // namespace cartwheel::server
