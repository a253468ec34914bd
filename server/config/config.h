// The configuration: redis.conf syntax, Redis's names wherever the meaning is Redis's.
//
// One table (config_table.cc) maps each name to its field, its bounds and whether CONFIG SET may
// change it; the file, the command line, CONFIG GET/SET/REWRITE, --check-config and the
// documentation all read that table.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/auto_commit.h"
#include "cluster/base/eviction_policy.h"
#include "cluster/base/region_name.h"
#include "cluster/base/ring_hash.h"
#include "server/config/renamed_commands.h"
#include "server/text/log.h"
#include "server/text/notify.h"
#include "storage/engine.h"

namespace cartwheel::server {

using cluster::EvictionPolicy;

// client-output-buffer-limit: a client past `hard` bytes of unsent replies, or past `soft` for
// longer than `soft_seconds`, is disconnected; 0 is no limit.
struct OutputLimit {
  uint64_t hard = 0;
  uint64_t soft = 0;
  int64_t soft_seconds = 0;
  bool operator==(const OutputLimit&) const = default;
};
enum class ClientClass : uint8_t { kNormal, kReplica, kPubSub, kMaster };  // no client is the last

// The server for which values are dumped.
enum class RdbFormat : uint8_t { kRedis70, kRedis88, kValkey9 };

enum class Demand : uint8_t { kNo, kOptional, kYes };

struct Config {
  // Network.
  int port = 6379;                                        // 0: no TCP
  std::vector<std::string> bind = {"127.0.0.1", "-::1"};  // "-": may be missing on this machine
  std::string unixsocket;
  int unixsocketperm = 0;  // octal; 0: as the umask says
  bool protected_mode = true;
  int tcp_backlog = 511;
  int64_t tcp_keepalive = 300;  // seconds; 0: off
  int64_t timeout = 0;          // seconds a client may idle; 0: for ever
  int maxclients = 10000;
  int io_threads = 0;  // with the main thread; 0: chosen at the start
  bool io_threads_always_active = false;
  std::string requirepass;
  std::string requirepass_file;
  std::string requirepass_also_file;
  std::string requirepass_also;  // good as well while the password changes; "": none
  uint64_t proto_max_bulk_len = 512UL << 20;
  uint64_t client_query_buffer_limit = 1UL << 30;
  uint64_t maxmemory_clients = 0;
  bool is_maxmemory_clients_percent = false;  // of maxmemory
  int min_replicas_to_write = 0;
  std::array<OutputLimit, 3> client_output_buffer_limit = {OutputLimit{},
                                                           OutputLimit{256UL << 20, 64UL << 20, 60},
                                                           OutputLimit{32UL << 20, 8UL << 20, 60}};

  // Users and TLS (docs/security.md).
  struct UserLine {
    std::string place;               // for errors: "file:line: "
    std::vector<std::string> words;  // the name, then the rules
  };
  std::vector<UserLine> users;
  RenamedCommands renamed_commands;
  std::string aclfile;
  bool acl_all_channels = false;  // acl-pubsub-default
  uint64_t acllog_max_len = 128;
  int64_t auth_timeout = 60;  // seconds; 0: for ever
  int max_unauthenticated_clients = 1000;
  int tls_port = 0;
  std::string tls_cert_file;
  std::string tls_key_file;
  std::string tls_key_file_pass;
  std::string tls_key_file_pass_file;
  std::string tls_client_cert_file;
  std::string tls_client_key_file;
  std::string tls_client_key_file_pass;
  std::string tls_ca_cert_file;
  std::string tls_ca_cert_dir;
  std::string tls_protocols;
  std::string tls_ciphers;
  std::string tls_ciphersuites;
  Demand tls_auth_clients = Demand::kYes;
  bool tls_prefer_server_ciphers = false;
  bool tls_session_caching = true;
  int tls_session_cache_size = 20480;
  int tls_session_cache_timeout = 300;  // seconds
  Demand tls_cluster = Demand::kNo;
  bool tls_cluster_verify_name = true;
  int cluster_announce_tls_port = 0;  // 0: tls_port

  // Storage.
  std::string dir = "./data";
  RdbFormat rdb_format = RdbFormat::kRedis70;
  std::string rdb_file;           // "": SAVE and BGSAVE flush
  std::string backup;             // as in backup_location.h; "" for no backups
  int64_t backup_keep = 604'800;  // seconds, as is the next
  int64_t backup_full_interval = 21'600;
  int databases = 16;
  bool appendonly = true;  // false only together with save ""
  bool appendonly_given = false;
  std::string save =
      "3600 1 300 100 60 10000";  // "" without `appendonly yes`: nothing is kept on disk
  storage::Durability appendfsync = storage::Durability::kEverySecond;
  // What CONFIG SET has given to options of Redis that mean nothing here, by name in lower case.
  std::map<std::string, std::string> ignored_values;
  std::optional<uint64_t> maxmemory;  // as given; what counts is max_memory()
  // At the maxmemory of data in memory only, and at maxstorage.
  EvictionPolicy eviction_policy = EvictionPolicy::kNoEviction;
  int maxmemory_samples = 5;
  int64_t lfu_log_factor = 10;
  int64_t lfu_decay_time = 1;  // minutes; 0: never
  uint64_t checkpoint_log_size = 256UL << 20;
  int64_t checkpoint_interval = 900;  // seconds; 0: never
  uint64_t maxstorage = 0;            // 0: no limit

  // The cluster (cluster_config.h).
  std::vector<std::string> cluster_nodes;  // ID=HOST:PORT each; none: a node alone
  int64_t cluster_self = 0;                // an id of those; 0: not given
  bool cluster_enabled = false;            // members come and go
  std::vector<std::string> cluster_join;   // HOST:PORT each: whom to ask for a cluster
  int cluster_port = 0;                    // 0: `port` and 10000
  int cluster_local_nodes = 1;
  int local_node = 0;  // is no option: which of those this is, from 0 (local_nodes.h)
  std::string cluster_zone;
  std::string cluster_region{cluster::kDefaultRegion};
  int cluster_weight = 100;
  cluster::AutoCommit cluster_auto_commit = cluster::AutoCommit::kWhenEmpty;
  int64_t cluster_repair_interval = 3600;          // seconds; 0: only when asked to
  int64_t cluster_scrub_interval = 604'800;        // seconds, a week; 0: never
  uint64_t cluster_repair_bandwidth = 10UL << 20;  // bytes a second; 0: any
  uint64_t cluster_move_bandwidth = 64UL << 20;    // bytes a second that come to a node; 0: any
  std::string cluster_name = "cartwheel";
  std::string cluster_bind;             // "": the host of the own entry
  std::string cluster_announce_ip;      // "": the host of the own entry
  int cluster_announce_port = 0;        // 0: `port`
  std::string cluster_announce_bus_ip;  // "": found out
  int cluster_announce_bus_port = 0;    // 0: cluster_port
  int cluster_client_port = 0;          // 0: none
  int cluster_outside_port = 0;         // 0: none
  std::string cluster_outside_ip;       // told to who comes in there
  bool cluster_as_standalone = false;
  bool cluster_redirect = false;  // keys of other nodes are answered with MOVED
  uint64_t cluster_link_sendbuf_limit = 256UL << 20;
  // A key whose owners are all lost reads as missing.
  bool cluster_allow_reads_when_down = false;
  cluster::RingHash ring_hash = cluster::RingHash::kCrc16;
  int dyn_n = 3;
  int dyn_r = 2;
  int dyn_w = 2;
  bool dyn_lone_reads = true;
  bool dyn_one_coordinator = true;
  bool dyn_undecided = false;
  bool dyn_decide_locally = false;
  bool dyn_write_in_home = false;
  bool dyn_read_only = false;
  uint64_t cluster_absence_budget = 0;  // 0: it follows from the limits
  int sentinel_port = 0;                // 0: none
  std::string sentinel_master_names = "mymaster";
  int64_t dyn_rpc_timeout = 250;  // milliseconds
  int64_t dyn_deadline = 1000;    // milliseconds
  std::string cluster_secret_file;
  std::string cluster_secret_also_file;
  std::string cluster_secret_also;  // good as well while members change theirs; "": none
  std::string cluster_secret;       // "": a secret of this node's own, kept with its data
  uint64_t dyn_conflicts_max_len = 128;

  // Collections: hashes, sets, sorted sets and lists. What Redis calls their encodings decides here
  // what OBJECT ENCODING says and DUMP writes.
  uint64_t collection_page_bytes = 1024;
  uint64_t hash_max_listpack_entries = 512;
  uint64_t hash_max_listpack_value = 64;
  uint64_t set_max_intset_entries = 512;
  uint64_t hll_sparse_max_bytes = 3000;
  uint64_t json_max_document_size = 64UL << 20;
  int json_max_path_limit = 128;
  bool json_dialect_is_valkey = false;
  uint64_t search_max_memory = 0;  // 0: half of max_memory()
  int64_t search_timeout = 5000;   // milliseconds; 0: no limit
  int search_default_dialect = 1;
  double bf_error_rate = 0.01;
  uint64_t bf_initial_size = 100;
  uint64_t bf_expansion_factor = 2;
  uint64_t stream_node_max_entries = 100;
  uint64_t stream_node_max_bytes = 4096;
  uint64_t zset_max_listpack_entries = 128;
  uint64_t zset_max_listpack_value = 64;
  int64_t list_max_listpack_size = -2;
  int list_compress_depth = 0;  // kept for programs that set it

  int64_t lua_time_limit = 5000;  // milliseconds; 0: none

  // Logging and observation.
  std::string logfile;  // "": standard output
  LogLevel loglevel = LogLevel::kNotice;
  int64_t slowlog_log_slower_than = 10000;  // microseconds; 0: everything, < 0: nothing
  uint64_t slowlog_max_len = 128;
  int64_t latency_monitor_threshold = 0;  // milliseconds; 0: off
  uint32_t notify_keyspace_events = 0;    // EventClass
  uint64_t tracking_table_max_keys = 1'000'000;
  bool latency_tracking = true;
  std::vector<double> latency_tracking_info_percentiles = {50, 99, 99.9};
  int metrics_port = 0;  // 0: none
  std::string metrics_bind = "127.0.0.1";
  bool metrics_tls = false;
  std::string pidfile;
  bool daemonize = false;                   // serves as a process of its own, without the terminal
  Supervised supervised = Supervised::kNo;  // whether systemd is told that it is ready

  // The file it came from, absolute, for CONFIG REWRITE and INFO; "" without one.
  std::string config_file;

  // The ports for cluster-aware and outside clients speak TLS too, then.
  // The largest dyn-r and dyn-w. Their default of 2 goes with N=1 too, and counts as 1 there.
  int most_quorum() const { return std::max(dyn_n, 2); }
  bool has_only_tls() const { return port == 0 && tls_port != 0; }

  // Data live in memory only.
  bool memory_only() const { return save.empty() && !(appendonly_given && appendonly); }

  // Data in memory only: what they may take at most. Data on disk: what is kept of them in memory.
  // 0: no limit.
  uint64_t max_memory() const {
    constexpr uint64_t kLeastDefault = 1UL << 30;
    return maxmemory.value_or(memory_only() ? 0 : std::max(kLeastDefault, machine_memory / 4));
  }
  uint64_t machine_memory = 0;  // is no option
  // Returns the bytes that all clients together may take, or 0 for no limit.
  uint64_t max_memory_of_clients() const {
    return is_maxmemory_clients_percent ? maxmemory.value_or(0) / 100 * maxmemory_clients
                                        : maxmemory_clients;
  }

  // Of log and pages in use; 0: no limit. An operator who has keys deleted at maxmemory wants a
  // cache of that size, on disk as well.
  uint64_t max_storage() const;
  bool spares_large_store = false;  // not even then: SpareLargeStore
};

// Data that are larger than the bound that max_storage takes from maxmemory were no cache of
// that size: they stay, and the bound does not hold. Returns what to tell the operator, or nullopt
// if it holds or there is none.
std::optional<std::string> SpareLargeStore(Config& config, uint64_t bytes_in_use);

// What the storage engine is told of it.
storage::Settings StorageSettings(const Config& config);

// "noeviction", "volatile-ttl" ...
std::string_view NameOf(EvictionPolicy policy);

// What the command line asked for.
struct CommandLine {
  enum class Action : uint8_t {
    kServe,
    kHelp,
    kVersion,
    kCheckConfig,
    kCheckData,
    kCheckBackup,
    kExportBackup
  };
  Action action = Action::kServe;
  std::string data_to_check;              // of kCheckData
  std::string to_import;                  // --import
  std::vector<std::string> backup_words;  // behind --check-backup or --export-backup
  Config config;
  // Options of Redis that were accepted though they have no effect here, to be logged at start.
  std::vector<std::string> ignored;
};

// `cartwheel-server [FILE | -] [--option value ...] [--help | --version | --check-config]`: later
// words override earlier ones and the file. `--check-data [DIR]` means `dir` when no
// DIR follows. An error names file,
// line and option, or the word of the command line.
std::expected<CommandLine, std::string> ParseCommandLine(std::span<const std::string> args);

// Applies the text of a configuration file. `name` stands in errors: "<name>:<line>: <option>: what
// is wrong".
std::expected<void, std::string> ApplyConfigText(std::string_view text, std::string_view name,
                                                 Config& config, std::vector<std::string>& ignored);

// CONFIG GET: names and values in table order of every option that matches one of the glob
// patterns, no option twice. Passwords and secrets are left out, unless `with_secrets`.
std::vector<std::pair<std::string, std::string>> GetConfig(
    const Config& config, std::span<const std::string_view> patterns, bool with_secrets = false);

// CONFIG SET of name/value pairs: all or none. The error is the text of Redis's reply, for example
// "ERR CONFIG SET failed (possibly related to argument 'port') - can't set immutable config".
std::expected<void, std::string> SetConfig(Config& config,
                                           std::span<const std::string_view> names_and_values);
// Returns the error of a CONFIG SET that refuses the value of this option.
std::unexpected<std::string> SetFailed(std::string_view name, std::string_view reason);

// CONFIG REWRITE: the file's text with changed options replaced in place, comments and unknown
// lines kept, and options that differ from their default appended.
std::string RewriteConfigText(std::string_view old_text, const Config& config);

// The table as Markdown, for the README and docs.
std::string ConfigMarkdown();
std::string HelpText();

}  // namespace cartwheel::server
