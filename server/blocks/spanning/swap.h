// SWAPDB in a spanning block. The values of both databases travel through the gateway.
#pragma once

#include "cluster/ring/tag_rules.h"
#include "server/blocks/spanning/block_attempt.h"
#include "server/execute/database_swap.h"

namespace cartwheel::server {

// Returns SWAPDB's reply. After an error it has changed no key.
Task<Reply> SwapOverTeams(DatabasePair pair, const cluster::Tagging& tagging,
                          BlockAttempt& attempt);

}  // namespace cartwheel::server
