#include <algorithm>
#include <utility>

#include "server/table/command.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kReplication =
    "replication between a master and its replicas: nodes are equal here";

constexpr std::string_view kArrays = "use a list, or a hash whose fields are the indexes";
constexpr std::string_view kModules =
    "JSON, Bloom filters and search are built in, and no other module can be loaded";
constexpr std::string_view kVectorSets = "use an index with a VECTOR field";
constexpr std::string_view kOwnersOfSlots = "which node owns which slot follows from the members";

constexpr bool kLater = true;

// By group, then by name.
constexpr MissingCommand kMissing[] = {
    {"migrate", "generic", "nodes move their partitions themselves"},
    {"script|debug", "scripting",
     "scripts cannot be run step by step; redis.log and errors tell where"},
    {"cluster|addslots", "cluster", kOwnersOfSlots},
    {"cluster|addslotsrange", "cluster", kOwnersOfSlots},
    {"cluster|bumpepoch", "cluster", kOwnersOfSlots},
    {"cluster|delslots", "cluster", kOwnersOfSlots},
    {"cluster|delslotsrange", "cluster", kOwnersOfSlots},
    {"cluster|failover", "cluster", kReplication},
    {"cluster|flushslots", "cluster", kOwnersOfSlots},
    {"cluster|replicate", "cluster", kReplication},
    {"cluster|saveconfig", "cluster", "what members agree on is stored before it is said"},
    {"cluster|set-config-epoch", "cluster", kOwnersOfSlots},
    {"cluster|setslot", "cluster", kOwnersOfSlots},
    {"failover", "server", "nodes are equal; DYN.EXPORT CUTOVER hands over to a Redis replica"},
    {"latency|graph", "server", "LATENCY HISTORY has the samples"},
    {"lolwut", "server", "a piece of art that belongs to Redis"},
    {"memory|malloc-stats", "server", "internals of the allocator of Redis"},
    {"module|load", "server", kModules},
    {"module|loadex", "server", kModules},
    {"module|unload", "server", kModules},
    {"replicaof", "server", kReplication},
    {"restore-asking", "server", "sent by Redis Cluster nodes to each other"},
    {"slaveof", "server", kReplication},
    // Of Redis 7.2 to 8.8, and of Valkey 9.1.
    {"xnack", "stream", "XCLAIM with TIME 0 lets other consumers claim an entry at once", kLater},
    {"arcount", "array", kArrays, kLater},
    {"ardel", "array", kArrays, kLater},
    {"ardelrange", "array", kArrays, kLater},
    {"arget", "array", kArrays, kLater},
    {"argetrange", "array", kArrays, kLater},
    {"argrep", "array", kArrays, kLater},
    {"arinfo", "array", kArrays, kLater},
    {"arinsert", "array", kArrays, kLater},
    {"arlastitems", "array", kArrays, kLater},
    {"arlen", "array", kArrays, kLater},
    {"armget", "array", kArrays, kLater},
    {"armset", "array", kArrays, kLater},
    {"arnext", "array", kArrays, kLater},
    {"arop", "array", kArrays, kLater},
    {"arring", "array", kArrays, kLater},
    {"arscan", "array", kArrays, kLater},
    {"arseek", "array", kArrays, kLater},
    {"arset", "array", kArrays, kLater},
    {"vadd", "vector-set", kVectorSets, kLater},
    {"vcard", "vector-set", kVectorSets, kLater},
    {"vdim", "vector-set", kVectorSets, kLater},
    {"vemb", "vector-set", kVectorSets, kLater},
    {"vgetattr", "vector-set", kVectorSets, kLater},
    {"vinfo", "vector-set", kVectorSets, kLater},
    {"vismember", "vector-set", kVectorSets, kLater},
    {"vlinks", "vector-set", kVectorSets, kLater},
    {"vrandmember", "vector-set", kVectorSets, kLater},
    {"vrange", "vector-set", kVectorSets, kLater},
    {"vrem", "vector-set", kVectorSets, kLater},
    {"vsetattr", "vector-set", kVectorSets, kLater},
    {"vsim", "vector-set", kVectorSets, kLater},
    {"cluster|cancelslotmigrations", "cluster", kOwnersOfSlots, kLater},
    {"cluster|flushslot", "cluster", kOwnersOfSlots, kLater},
    {"cluster|getslotmigrations", "cluster", kOwnersOfSlots, kLater},
    {"cluster|migrateslots", "cluster", kOwnersOfSlots, kLater},
    {"cluster|migration", "cluster", kOwnersOfSlots, kLater},
    {"cluster|syncslots", "cluster", kOwnersOfSlots, kLater},
    {"trimslots", "cluster", kOwnersOfSlots, kLater},
    {"cluster|slot-stats", "cluster", "CLUSTER COUNTKEYSINSLOT counts a slot's keys", kLater},
    {"clusterscan", "cluster", "SCAN at any node lists the whole cluster", kLater},
    {"client|capa", "connection", "a client is not sent elsewhere", kLater},
    {"client|import-source", "connection", "use DYN.IMPORT", kLater},
    {"commandlog", "server", "use SLOWLOG", kLater},
    {"hotkeys", "server", "MONITOR shows which keys are used", kLater},
    {"script|show", "scripting", "keep the text of a script with its client", kLater},
};

}  // namespace

std::span<const MissingCommand> MissingCommands() {
  return kMissing;
}

std::string_view MissingModuleOf(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> kByPrefix[] = {
      {"cf.", "cuckoo filters"},
      {"cms.", "count-min sketches"},
      {"ft.config", "FT.CONFIG; use CONFIG GET search-*"},
      {"ft.del", "FT.DEL; use DEL"},
      {"ft.dict", "dictionaries for spelling"},
      {"ft.drop", "FT.DROP; use FT.DROPINDEX"},
      {"ft.get", "FT.GET; use HGETALL"},
      {"ft.hybrid", "hybrid queries; use KNN with a filter"},
      {"ft.mget", "FT.MGET; use HGETALL"},
      {"ft.profile", "profiles of queries"},
      {"ft.spellcheck", "spelling"},
      {"ft.sug", "suggestions"},
      {"ft.syn", "synonyms"},
      {"ft.tagvals", "FT.TAGVALS; use FT.AGGREGATE with GROUPBY"},
      {"tdigest.", "t-digests"},
      {"topk.", "top-k lists"},
      {"ts.", "time series"}};
  for (const auto& [prefix, what] : kByPrefix) {
    if (name.starts_with(prefix)) return what;
  }
  const auto* const missing = std::ranges::find(kMissing, name, &MissingCommand::name);
  return missing != std::end(kMissing) && missing->reason == kVectorSets ? "vector sets" : "";
}

}  // namespace cartwheel::server
