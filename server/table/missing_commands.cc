#include "server/table/command.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kStreams = "not planned: the order of a stream needs one writer";
constexpr std::string_view kTracking = "no tracking for client-side caching yet";
constexpr std::string_view kReplication =
    "replication between a master and its replicas: nodes are equal here";

constexpr std::string_view kOwnersOfSlots = "which node owns which slot follows from the members";

// By group, then by name.
constexpr MissingCommand kMissing[] = {
    {"migrate", "generic", "nodes move their partitions themselves"},
    {"xack", "stream", kStreams},
    {"xadd", "stream", kStreams},
    {"xautoclaim", "stream", kStreams},
    {"xclaim", "stream", kStreams},
    {"xdel", "stream", kStreams},
    {"xgroup", "stream", kStreams},
    {"xinfo", "stream", kStreams},
    {"xlen", "stream", kStreams},
    {"xpending", "stream", kStreams},
    {"xrange", "stream", kStreams},
    {"xread", "stream", kStreams},
    {"xreadgroup", "stream", kStreams},
    {"xrevrange", "stream", kStreams},
    {"xsetid", "stream", kStreams},
    {"xtrim", "stream", kStreams},
    {"pfselftest", "hyperloglog", "a test of Redis's own code"},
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
    {"client|caching", "connection", kTracking},
    {"client|tracking", "connection", kTracking},
    {"failover", "server", "there are no Redis replicas: nodes are equal"},
    {"latency|graph", "server", "LATENCY HISTORY has the samples"},
    {"lolwut", "server", "a piece of art that belongs to Redis"},
    {"memory|malloc-stats", "server", "internals of the allocator of Redis"},
    {"module", "server", "there are no modules"},
    {"psync", "server", kReplication},
    {"replicaof", "server", kReplication},
    {"restore-asking", "server", "sent by Redis Cluster nodes to each other"},
    {"slaveof", "server", kReplication},
    {"swapdb", "server", "the database number is part of a key's identity"},
};

}  // namespace

std::span<const MissingCommand> MissingCommands() {
  return kMissing;
}

}  // namespace cartwheel::server
