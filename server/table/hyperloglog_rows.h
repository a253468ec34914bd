// Rows of the command table: commands on HyperLogLogs.
#pragma once

#include "server/ops/parsers.h"
#include "server/table/handlers.h"
#include "server/table/row_helpers.h"

namespace cartwheel::server {

inline constexpr Command kHyperLogLogRows[] = {
    {.name = "pfadd",
     .arity = -2,
     .flags = kWrite | kDenyOom | kFast,
     .acl = kAclHyperLogLog,
     .keys = OneKey(kKeyRw | kKeyInsert),
     .parse = ParsePfAdd,
     .ordering = Ordering::kLikeKey,
     .group = "hyperloglog",
     .since = "2.8.9",
     .complexity = "O(1) for each element",
     .syntax = "key [element [element ...]]",
     .summary = "Adds elements to a HyperLogLog, creating the key when it is absent."},
    {.name = "pfcount",
     .arity = -2,
     .flags = kReadOnly | kMayReplicate,
     .acl = kAclHyperLogLog,
     .keys = AllKeys(kKeyRw | kKeyAccess),
     .parse = ParsePfCount,
     .group = "hyperloglog",
     .since = "2.8.9",
     .complexity = "O(N), N being the number of keys",
     .syntax = "key [key ...]",
     .summary = "Estimates how many different elements were added to any of the keys.",
     .support = Command::Support::kDifferent,
     .note = "Does not store its estimate in the string, so each call reads all registers."},
    {.name = "pfdebug",
     .arity = 3,
     .flags = kWrite | kDenyOom | kAdmin,
     .acl = kAclHyperLogLog,
     .keys = KeyAfterSubcommand(kKeyRw | kKeyAccess),
     .parse = ParsePfDebug,
     .ordering = Ordering::kLikeKey,
     .group = "hyperloglog",
     .since = "2.8.9",
     .syntax = "<GETREG | DECODE | ENCODING | TODENSE> key",
     .summary = "Shows the registers of a HyperLogLog, or makes it dense."},
    {.name = "pfmerge",
     .arity = -2,
     .flags = kWrite | kDenyOom,
     .acl = kAclHyperLogLog,
     .keys = {1, -1, 1, kKeyRw | kKeyAccess | kKeyInsert, kKeyRo | kKeyAccess},
     .parse = ParsePfMerge,
     .ordering = Ordering::kLikeKey,
     .group = "hyperloglog",
     .since = "2.8.9",
     .complexity = "O(N), N being the number of keys",
     .syntax = "destkey [sourcekey [sourcekey ...]]",
     .summary = "Adds the elements of HyperLogLogs to a destination."},
    {.name = "pfselftest",
     .arity = 1,
     .flags = kAdmin,
     .acl = kAclHyperLogLog,
     .handler = With<PfSelfTest>,
     .group = "hyperloglog",
     .since = "2.8.9",
     .summary = "Checks the estimates of HyperLogLog on this machine."},
};

}  // namespace cartwheel::server
