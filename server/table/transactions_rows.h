// Rows of the command table: commands on transactions.
#pragma once

#include "server/table/handlers.h"
#include "server/table/row_helpers.h"

namespace cartwheel::server {

inline constexpr Command kTransactionRows[] = {
    {.name = "discard",
     .arity = 1,
     .flags = kNoScript | kLoading | kStale | kFast | kAllowBusy,
     .acl = kAclTransaction,
     .handler = With<Discard>,
     .traits = kNotQueued | kEndsTransaction,
     .group = "transactions",
     .since = "2.0.0",
     .complexity = "O(N), N being the number of queued commands",
     .summary = "Drops the queued commands and ends the transaction."},
    {.name = "exec",
     .arity = 1,
     .flags = kNoScript | kLoading | kStale | kSkipSlowLog,
     .acl = kAclTransaction,
     .handler = With<Exec>,
     .traits = kNotQueued | kEndsTransaction | kRunsQueue | kAfterCommit,
     .group = "transactions",
     .since = "1.2.0",
     .complexity = "The sum of the queued commands",
     .summary = "Runs the queued commands."},
    {.name = "multi",
     .arity = 1,
     .flags = kNoScript | kLoading | kStale | kFast | kAllowBusy,
     .acl = kAclTransaction,
     .handler = With<Multi>,
     .traits = kNotQueued,
     .group = "transactions",
     .since = "1.2.0",
     .summary = "Starts a transaction: commands are queued until EXEC."},
    {.name = "unwatch",
     .arity = 1,
     .flags = kNoScript | kLoading | kStale | kFast | kAllowBusy,
     .acl = kAclTransaction,
     .handler = With<Unwatch>,
     .group = "transactions",
     .since = "2.2.0",
     .summary = "Forgets the watched keys."},
    {.name = "watch",
     .arity = -2,
     .flags = kNoScript | kLoading | kStale | kFast | kAllowBusy,
     .acl = kAclTransaction,
     .keys = AllKeys(kKeyRo),
     .handler = With<Watch>,
     .traits = kNotQueued | kWatchesKeys,
     .group = "transactions",
     .since = "2.2.0",
     .complexity = "O(1) for each key",
     .syntax = "key [key ...]",
     .summary = "Lets EXEC run only if the keys stay unchanged until then."},
};

}  // namespace cartwheel::server
