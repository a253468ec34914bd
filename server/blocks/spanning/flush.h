// FLUSHDB in a spanning block, which holds the pattern `*` and deletes the keys that it lists.
#pragma once

#include "cluster/ring/tag_rules.h"
#include "server/blocks/spanning/block_attempt.h"

namespace cartwheel::server {

// Returns false if the attempt has failed, as it does with too many keys.
Task<bool> FlushInBlock(cluster::Database database, const cluster::Tagging& tagging,
                        BlockAttempt& attempt);

}  // namespace cartwheel::server
