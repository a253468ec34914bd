// Runs a walk over the keyspace, such as KEYS or FLUSHDB, on this node's replica alone: for a node
// without peers, and in a cluster that is one team for a script or under a lease.
#pragma once

#include <functional>
#include <optional>

#include "cluster/replica/replica.h"
#include "server/calls/keyspace_walk.h"
#include "server/client/reply.h"
#include "server/execute/key_view.h"
#include "server/text/now.h"

namespace cartwheel::server {

// Runs the walk to its end, and returns its reply. If a script asks, `view` holds the changes that
// the script has made so far, and the walk must only read. Otherwise `view` is nullptr.
// `in_cluster`: expired keys stay stored for a while, also after FLUSHDB, so DBSIZE leaves them
// out.
// If `may_show` is set, it is asked about the places of each page. The result is nullopt if it
// refuses.
using MayShowPlaces = std::function<bool(cluster::ScanPlace from, cluster::ScanPlace until)>;
std::optional<Reply> WalkHere(KeyspaceWalk walk, cluster::Replica& replica, KeyView* view,
                              bool in_cluster, Now now, const MayShowPlaces& may_show = nullptr);

}  // namespace cartwheel::server
