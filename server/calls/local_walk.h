// Runs a walk over the keyspace, such as KEYS or FLUSHDB, on this node's replica alone: for a node
// without peers, and for a script in a cluster that is one team.
#pragma once

#include "cluster/replica/replica.h"
#include "server/calls/keyspace_walk.h"
#include "server/client/reply.h"
#include "server/execute/key_view.h"
#include "server/text/now.h"

namespace cartwheel::server {

// Runs the walk to its end, and returns its reply. If a script asks, `view` holds the changes that
// the script has made so far, and the walk must only read. Otherwise `view` is nullptr.
Reply WalkHere(KeyspaceWalk walk, cluster::Replica& replica, KeyView* view, Now now);

}  // namespace cartwheel::server
