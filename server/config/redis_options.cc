// Options of Redis that this server does not have: those that mean nothing here, and those that
// would mean something.
#include <algorithm>
#include <optional>
#include <string>

#include "server/config/config_table.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kIgnored[] = {
    "active-client-balancing",
    "active-defrag-cycle-max",
    "active-defrag-cycle-min",
    "active-defrag-cycle-us",
    "active-defrag-ignore-bytes",
    "active-defrag-max-scan-fields",
    "active-defrag-threshold-lower",
    "active-defrag-threshold-upper",
    "active-expire-effort",
    "activedefrag",
    "activerehashing",
    "allow-write-during-load",
    "always-show-logo",
    "aof-disable-auto-gc",
    "aof-load-truncated",
    "aof-rewrite-cpulist",
    "aof-rewrite-incremental-fsync",
    "aof-timestamp-enabled",
    "aof-use-rdb-preamble",
    "aof_rewrite_cpulist",
    "appenddirname",
    "appendfilename",
    "auto-aof-rewrite-min-size",
    "auto-aof-rewrite-percentage",
    "availability-zone",
    "bgsave-cpulist",
    "bgsave_cpulist",
    "bind-source-addr",
    "bio-cpulist",
    "bio_cpulist",
    "client-default-resp",
    "close-on-replica-write",
    "cluster-allow-pubsubshard-when-down",
    "cluster-allow-replica-migration",
    "cluster-announce-client-ipv4",
    "cluster-announce-client-ipv6",
    "cluster-announce-client-port",
    "cluster-announce-client-tls-port",
    "cluster-announce-hostname",
    "cluster-announce-human-nodename",
    "cluster-blacklist-ttl",
    "cluster-compatibility-sample-ratio",
    "cluster-config-file",
    "cluster-databases",
    "cluster-manual-failover-timeout",
    "cluster-migration-barrier",
    "cluster-node-timeout",
    "cluster-ping-interval",
    "cluster-preferred-endpoint-type",
    "cluster-replica-no-failover",
    "cluster-replica-validity-factor",
    "cluster-require-full-coverage",
    "cluster-slave-no-failover",
    "cluster-slave-validity-factor",
    "cluster-slot-stats-enabled",
    "commandlog-large-reply-max-len",
    "commandlog-large-request-max-len",
    "commandlog-reply-larger-than",
    "commandlog-request-larger-than",
    "crash-log-enabled",
    "crash-memcheck-enabled",
    "dbfilename",
    "debug-context",
    "disable-thp",
    "dual-channel-replication-enabled",
    "dynamic-hz",
    "enable-async-commands",
    "enable-debug-assert",
    "enable-debug-command",
    "enable-module-command",
    "enable-motd",
    "enable-protected-configs",
    "events-per-io-thread",
    "extended-redis-compatibility",
    "hide-user-data-from-log",
    "hz",
    "ignore-warnings",
    "import-mode",
    "io-threads-do-reads",
    "jemalloc-bg-thread",
    "key-load-delay",
    "lazyfree-lazy-eviction",
    "lazyfree-lazy-expire",
    "lazyfree-lazy-server-del",
    "lazyfree-lazy-user-del",
    "lazyfree-lazy-user-flush",
    "list-max-ziplist-entries",
    "list-max-ziplist-value",
    "loading-process-events-interval-bytes",
    "locale-collate",
    "log-format",
    "log-timestamp-format",
    "lookahead",
    "lua-enable-deprecated-api",
    "lua-enable-insecure-api",
    "lua-replicate-commands",
    "masterauth",
    "masteruser",
    "max-new-connections-per-cycle",
    "max-new-tls-connections-per-cycle",
    "maxmemory-eviction-tenacity",
    "min-clients-per-thread",
    "min-io-threads-avoid-copy-reply",
    "min-replicas-max-lag",
    "min-slaves-max-lag",
    "min-string-size-avoid-copy-reply",
    "min-string-size-avoid-copy-reply-threaded",
    "mptcp",
    "no-appendfsync-on-rewrite",
    "oom-score-adj",
    "oom-score-adj-values",
    "overload-protect-percent",
    "prefetch-batch-max-size",
    "primaryauth",
    "primaryuser",
    "proc-title-template",
    "propagation-error-behavior",
    "rdb-del-sync-files",
    "rdb-key-save-delay",
    "rdb-save-incremental-fsync",
    "rdb-version-check",
    "rdbchecksum",
    "rdbcompression",
    "repl-backlog-size",
    "repl-backlog-ttl",
    "repl-disable-tcp-nodelay",
    "repl-diskless-load",
    "repl-diskless-sync",
    "repl-diskless-sync-delay",
    "repl-diskless-sync-max-replicas",
    "repl-mptcp",
    "repl-ping-replica-period",
    "repl-ping-slave-period",
    "repl-timeout",
    "replica-announce-ip",
    "replica-announce-port",
    "replica-announced",
    "replica-full-sync-buffer-limit",
    "replica-ignore-disk-write-errors",
    "replica-ignore-maxmemory",
    "replica-lazy-flush",
    "replica-priority",
    "replica-serve-stale-data",
    "replica-weighting-factor",
    "sanitize-dump-payload",
    "semi-ordered-set-bucket-size",
    "server-cpulist",
    "server-thread-affinity",
    "server-threads",
    "server_cpulist",
    "set-max-listpack-entries",
    "set-max-listpack-value",
    "set-proc-title",
    "shutdown-on-sigint",
    "shutdown-on-sigterm",
    "shutdown-timeout",
    "slave-announce-ip",
    "slave-announce-port",
    "slave-ignore-maxmemory",
    "slave-lazy-flush",
    "slave-priority",
    "slave-read-only",
    "slave-serve-stale-data",
    "socket-mark-id",
    "soft-shutdown",
    "stop-writes-on-bgsave-error",
    "syslog-enabled",
    "syslog-facility",
    "syslog-ident",
    "tls-dh-params-file",
    "tls-replication",
    "use-exit-on-panic",
    "watchdog-period",
};
static_assert(std::ranges::is_sorted(kIgnored));

// Of modules that come with Redis 8, and of what Valkey moves slots with.
constexpr std::string_view kIgnoredFamilies[] = {"bf-",     "cf-", "cluster-slot-migration-",
                                                 "search-", "ts-", "slot-migration-"};

// Names that others have given to options which are here.
struct OtherName {
  std::string_view name;
  std::string_view here;
};
constexpr OtherName kOtherNames[] = {
    {"busy-reply-threshold", "lua-time-limit"},
    {"commandlog-execution-slower-than", "slowlog-log-slower-than"},
    {"commandlog-slow-execution-max-len", "slowlog-max-len"},
    {"hash-max-ziplist-entries", "hash-max-listpack-entries"},
    {"hash-max-ziplist-value", "hash-max-listpack-value"},
    {"list-max-ziplist-size", "list-max-listpack-size"},
    {"min-slaves-to-write", "min-replicas-to-write"},
    {"zset-max-ziplist-entries", "zset-max-listpack-entries"},
    {"zset-max-ziplist-value", "zset-max-listpack-value"},
};

constexpr std::string_view kNoReplication =
    "a node is no replica of Redis; DYN.IMPORT FROM copies a running one";

constexpr RefusedOption kRefused[] = {
    {"replicaof", "no one", kNoReplication},
    {"slaveof", "no one", kNoReplication},
    {"tls-auth-clients-user", "off", "a certificate names no user here; clients need AUTH"},
    {"sentinel", std::nullopt,
     "this is a file of Redis Sentinel, and each node answers Sentinel's clients by itself; give "
     "them the nodes' addresses, and put the primary's name into sentinel-master-names"},
    {"loadmodule", std::nullopt,
     "JSON, Bloom filters and search are built in, and no other modules can be loaded"},
    {"include", std::nullopt, "only a configuration file includes others"},
    {"active-replica", "no", kNoReplication},
    {"multi-master", "no", kNoReplication},
    {"rdma-*", "0", "there is no RDMA, so clients would find nobody listening"},
    {"unixsocketgroup", "", "the socket's file has the group of the server; see unixsocketperm"},
};

}  // namespace

std::span<const std::string_view> IgnoredOptions() {
  return kIgnored;
}

std::span<const RefusedOption> RefusedOptions() {
  return kRefused;
}

const RefusedOption* FindRefusedOption(std::string_view name) {
  const std::string lower = ToLower(name);
  for (const RefusedOption& option : kRefused) {
    const bool any_ending = option.name.ends_with('*');
    const std::string_view stem = option.name.substr(0, option.name.size() - (any_ending ? 1 : 0));
    if (any_ending ? lower.starts_with(stem) : lower == stem) return &option;
  }
  return nullptr;
}

bool IsIgnoredOption(std::string_view name) {
  const std::string lower = ToLower(name);
  return std::ranges::binary_search(kIgnored, std::string_view(lower)) ||
         std::ranges::any_of(kIgnoredFamilies,
                             [&](std::string_view family) { return lower.starts_with(family); });
}

std::string_view NameHere(std::string_view name) {
  const auto* const other = std::ranges::find(kOtherNames, name, &OtherName::name);
  return other == std::end(kOtherNames) ? name : other->here;
}

}  // namespace cartwheel::server
