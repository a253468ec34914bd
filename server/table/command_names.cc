#include "server/table/command_names.h"

#include <algorithm>

#include "server/table/command.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// kMayReplicate is missing: Redis keeps it to itself.
constexpr NamedBit kCommandFlags[] = {
    {kWrite, "write"},
    {kReadOnly, "readonly"},
    {kDenyOom, "denyoom"},
    {kAdmin, "admin"},
    {kPubSub, "pubsub"},
    {kNoScript, "noscript"},
    {kBlocking, "blocking"},
    {kLoading, "loading"},
    {kStale, "stale"},
    {kSkipMonitor, "skip_monitor"},
    {kSkipSlowLog, "skip_slowlog"},
    {kFast, "fast"},
    {kNoAuthNeeded, "no_auth"},
    {kNoAsyncLoading, "no_async_loading"},
    {kNoMulti, "no_multi"},
    {kNoMandatoryKeys, "no_mandatory_keys"},
    {kMovableKeys, "movablekeys"},
    {kAllowBusy, "allow_busy"},
};

constexpr NamedBit kAclCategories[] = {
    {kAclKeyspace, "@keyspace"},
    {kAclRead, "@read"},
    {kAclWrite, "@write"},
    {kAclSet, "@set"},
    {kAclSortedSet, "@sortedset"},
    {kAclList, "@list"},
    {kAclHash, "@hash"},
    {kAclString, "@string"},
    {kAclBitmap, "@bitmap"},
    {kAclHyperLogLog, "@hyperloglog"},
    {kAclGeo, "@geo"},
    {kAclStream, "@stream"},
    {kAclPubSub, "@pubsub"},
    {kAclAdmin, "@admin"},
    {kAclFast, "@fast"},
    {kAclSlow, "@slow"},
    {kAclBlocking, "@blocking"},
    {kAclDangerous, "@dangerous"},
    {kAclConnection, "@connection"},
    {kAclTransaction, "@transaction"},
    {kAclScripting, "@scripting"},
    {kAclJson, "@json"},
    {kAclBloom, "@bloom"},
    {kAclSearch, "@search"},
};

constexpr NamedBit kKeyFlags[] = {
    {kKeyRw, "RW"},          {kKeyRo, "RO"},
    {kKeyOw, "OW"},          {kKeyRm, "RM"},
    {kKeyAccess, "access"},  {kKeyUpdate, "update"},
    {kKeyInsert, "insert"},  {kKeyDelete, "delete"},
    {kKeyNotKey, "not_key"}, {kKeyVariable, "variable_flags"},
};

}  // namespace

std::span<const NamedBit> CommandFlagNames() {
  return kCommandFlags;
}
std::span<const NamedBit> AclCategoryNames() {
  return kAclCategories;
}
std::span<const NamedBit> KeyFlagNames() {
  return kKeyFlags;
}

void WriteNames(resp::ReplyWriter& reply, std::span<const NamedBit> names, uint32_t bits) {
  auto is_set = [bits](const NamedBit& named) { return (bits & named.bit) != 0; };
  reply.Set(static_cast<size_t>(std::ranges::count_if(names, is_set)));
  for (const NamedBit& named : names) {
    if (is_set(named)) reply.SimpleString(named.name);
  }
}

uint32_t AclCategoryByName(std::string_view name) {
  for (const NamedBit& category : AclCategoryNames()) {
    if (EqualsIgnoreCase(category.name.substr(1), name)) return category.bit;
  }
  return 0;
}

}  // namespace cartwheel::server
