#include "server/config/config_table.h"

#include <algorithm>
#include <array>
#include <limits>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/ring/ring.h"
#include "server/config/eviction_policies.h"
#include "server/json/json_rules.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using enum ConfigSection;
using enum WhenSet;
using enum TextField::Rule;
using Int = NumberField<int>;
using Int64 = NumberField<int64_t>;
using UInt64 = NumberField<uint64_t>;

constexpr int64_t kMaxInt = std::numeric_limits<int>::max();
constexpr int64_t kMaxInt64 = std::numeric_limits<int64_t>::max();
constexpr uint64_t kMaxMemory = std::numeric_limits<uint64_t>::max();
constexpr uint64_t kMaxSize = std::numeric_limits<int64_t>::max();  // of a request, as Redis bounds
constexpr uint64_t kMiB = 1 << 20;
constexpr int64_t kMaxMs = 3'600'000;       // an hour: whoever waits longer has gone
constexpr uint64_t kMaxValue = 512 * kMiB;  // what the store takes (storage/engine.h)

constexpr std::array<std::pair<std::string_view, LogLevel>, 4> kLogLevels = {
    {{"debug", LogLevel::kDebug},
     {"verbose", LogLevel::kVerbose},
     {"notice", LogLevel::kNotice},
     {"warning", LogLevel::kWarning}}};

constexpr std::array<std::pair<std::string_view, storage::Durability>, 3> kAppendFsyncs = {
    {{"everysec", storage::Durability::kEverySecond},
     {"always", storage::Durability::kAlways},
     {"no", storage::Durability::kNo}}};

constexpr std::array<std::pair<std::string_view, cluster::RingHash>, 2> kRingHashes = {
    {{"crc16", cluster::RingHash::kCrc16}, {"md5", cluster::RingHash::kMd5}}};

constexpr std::array<std::pair<std::string_view, Supervised>, 4> kSupervised = {
    {{"no", Supervised::kNo},
     {"upstart", Supervised::kUpstart},
     {"systemd", Supervised::kSystemd},
     {"auto", Supervised::kAuto}}};

constexpr std::array<std::pair<std::string_view, cluster::AutoCommit>, 3> kAutoCommits = {
    {{"when-empty", cluster::AutoCommit::kWhenEmpty},
     {"yes", cluster::AutoCommit::kYes},
     {"no", cluster::AutoCommit::kNo}}};

constexpr std::array<std::pair<std::string_view, Demand>, 3> kDemands = {
    {{"no", Demand::kNo}, {"yes", Demand::kYes}, {"optional", Demand::kOptional}}};

constexpr std::array<std::pair<std::string_view, RdbFormat>, 3> kRdbFormats = {
    {{"redis-7.0", RdbFormat::kRedis70},
     {"redis-8.8", RdbFormat::kRedis88},
     {"valkey-9.1", RdbFormat::kValkey9}}};

constexpr std::array<std::pair<std::string_view, bool>, 2> kChannelDefaults = {
    {{"allchannels", true}, {"resetchannels", false}}};

constexpr std::array<std::pair<std::string_view, bool>, 2> kJsonDialects = {
    {{"redis", false}, {"valkey", true}}};

constexpr Option kOptions[] = {
    {"port", kNetwork, kAtStart, Int{&Config::port, 0, 65535},
     "TCP port for clients; 0 listens on no TCP port."},
    {"bind", kNetwork, kAtStart, BindField{},
     "Addresses to listen on; a leading - lets the address be missing on this machine."},
    {"unixsocket", kNetwork, kAtStart, TextField{&Config::unixsocket, kPath},
     "Path of a Unix socket to listen on as well; empty for none."},
    {"unixsocketperm", kNetwork, kAtStart, PermissionField{&Config::unixsocketperm},
     "Permissions of the Unix socket; 0 leaves them to the umask."},
    {"protected-mode", kNetwork, kAnyTime, BoolField{&Config::protected_mode},
     "Serve only this machine while there is no password. A member of a cluster without "
     "`cluster-secret` does not start at an address that other machines reach."},
    {"tcp-backlog", kNetwork, kAtStart, Int{&Config::tcp_backlog, 0, kMaxInt},
     "Connections the kernel may hold before they are accepted."},
    {"io-threads", kNetwork, kAtStart, Int{&Config::io_threads, 0, 256},
     "Threads that serve clients' sockets, their TLS and their reads of strings under load, the "
     "main thread included. 0 chooses by the cores that the node may use: 1 with up to three, else "
     "one fewer than the cores, and at most 8."},
    {"io-threads-always-active", kNetwork, kAnyTime, BoolField{&Config::io_threads_always_active},
     "The I/O threads serve clients also without load. For tests and measurements."},
    {"tcp-keepalive", kNetwork, kAnyTime, Int64{&Config::tcp_keepalive, 0, kMaxInt},
     "Seconds between probes of a silent connection; 0 sends none."},
    {"timeout", kNetwork, kAnyTime, Int64{&Config::timeout, 0, kMaxInt},
     "Seconds a client may be idle before it is disconnected; 0 for ever."},
    {"maxclients", kNetwork, kAnyTime, Int{&Config::maxclients, 1, kMaxInt},
     "Clients connected at the same time; one more is refused."},
    {"requirepass", kNetwork, kAnyTime, TextField{&Config::requirepass, kAny},
     "The password of the user `default`; empty for none.", /*is_secret=*/true},
    {"requirepass-file", kNetwork, kAtStart, TextField{&Config::requirepass_file, kPath},
     "A file with the `requirepass` on its one line. It is read at each start and at SIGHUP, and "
     "CONFIG REWRITE does not write that password."},
    {"requirepass-also", kNetwork, kAnyTime, TextField{&Config::requirepass_also, kAny},
     "A second password that is good too, so that clients can change theirs one after the other; "
     "empty for none. It counts only while there is a `requirepass`.",
     /*is_secret=*/true},
    {"requirepass-also-file", kNetwork, kAtStart, TextField{&Config::requirepass_also_file, kPath},
     "A file with the `requirepass-also`, like `requirepass-file`. It may be empty or missing."},
    {"proto-max-bulk-len", kNetwork, kAnyTime,
     MemoryField{&Config::proto_max_bulk_len, kMiB, kMaxValue},
     "Largest single argument of a request, and the largest string."},
    {"client-query-buffer-limit", kNetwork, kAnyTime,
     MemoryField{&Config::client_query_buffer_limit, kMiB, kMaxSize},
     "Bytes of a client's requests that have not run yet, before the client is disconnected. They "
     "gather behind a blocking command, and while the client does not read its replies."},
    {"client-output-buffer-limit", kNetwork, kAnyTime, OutputLimitField{},
     "Unsent replies at which a client of that class is disconnected: at once past the hard size, "
     "after the seconds past the soft one; 0 for no limit. A replica gets keys only as fast as it "
     "reads them, so its limit has no effect."},

    {"maxmemory-clients", kNetwork, kAnyTime, ClientsMemoryField{},
     "What the buffers of all clients may take together, 128kb at least; 0 is no limit. Beyond it "
     "the largest clients are disconnected, but none with CLIENT NO-EVICT."},
    {"lua-time-limit", kNetwork, kAnyTime, Int64{&Config::lua_time_limit, 0, kMaxInt},
     "Milliseconds after which a script no longer holds up other clients, which get -BUSY until it "
     "ends or SCRIPT KILL ends it; 0 for never. Its other name is busy-reply-threshold."},

    {"aclfile", kSecurity, kAtStart, TextField{&Config::aclfile, kPath},
     "A file of `user NAME RULE ...` lines, for the start, ACL LOAD and ACL SAVE. Without it, such "
     "lines may stand in the configuration."},
    {"acl-pubsub-default", kSecurity, kAnyTime,
     ChoiceField<bool>{&Config::acl_all_channels, kChannelDefaults},
     "Whether new users may use all channels or none."},
    {"acllog-max-len", kSecurity, kAnyTime, UInt64{&Config::acllog_max_len, 0, kMaxInt64},
     "Entries that ACL LOG keeps."},
    {"auth-timeout", kSecurity, kAnyTime, Int64{&Config::auth_timeout, 0, kMaxInt},
     "Seconds that a new client has for the TLS handshake and its password; 0 for ever."},
    {"max-unauthenticated-clients", kSecurity, kAnyTime,
     Int{&Config::max_unauthenticated_clients, 1, kMaxInt},
     "Clients that may take longer than a second for that. Beyond it the oldest ones are closed."},
    {"tls-port", kSecurity, kAtStart, Int{&Config::tls_port, 0, 65535},
     "TCP port for clients with TLS; 0 for none."},
    {"tls-cert-file", kSecurity, kAnyTime, TextField{&Config::tls_cert_file, kPath},
     "This node's certificate and its chain, in PEM. SIGHUP and CONFIG SET of any `tls-` option "
     "read all files again."},
    {"tls-key-file", kSecurity, kAnyTime, TextField{&Config::tls_key_file, kPath},
     "The private key of that certificate, in PEM."},
    {"tls-key-file-pass", kSecurity, kAnyTime, TextField{&Config::tls_key_file_pass, kAny},
     "The passphrase of that key.", /*is_secret=*/true},
    {"tls-key-file-pass-file", kSecurity, kAtStart,
     TextField{&Config::tls_key_file_pass_file, kPath},
     "A file with the `tls-key-file-pass`, like `requirepass-file`."},
    {"tls-client-cert-file", kSecurity, kAnyTime, TextField{&Config::tls_client_cert_file, kPath},
     "Another certificate for dialling other nodes; empty for the same."},
    {"tls-client-key-file", kSecurity, kAnyTime, TextField{&Config::tls_client_key_file, kPath},
     "The private key of that certificate."},
    {"tls-client-key-file-pass", kSecurity, kAnyTime,
     TextField{&Config::tls_client_key_file_pass, kAny}, "The passphrase of that key.",
     /*is_secret=*/true},
    {"tls-ca-cert-file", kSecurity, kAnyTime, TextField{&Config::tls_ca_cert_file, kPath},
     "The authorities that sign the certificates of clients and nodes, in PEM."},
    {"tls-ca-cert-dir", kSecurity, kAnyTime, TextField{&Config::tls_ca_cert_dir, kPath},
     "A directory of such authorities, as `openssl rehash` makes it."},
    {"tls-protocols", kSecurity, kAnyTime, TextField{&Config::tls_protocols, kAny},
     "Some of TLSv1, TLSv1.1, TLSv1.2 and TLSv1.3, in one pair of quotes; empty for the last two."},
    {"tls-ciphers", kSecurity, kAnyTime, TextField{&Config::tls_ciphers, kAny},
     "OpenSSL's list of ciphers up to TLSv1.2; empty for its default."},
    {"tls-ciphersuites", kSecurity, kAnyTime, TextField{&Config::tls_ciphersuites, kAny},
     "The same for TLSv1.3."},
    {"tls-auth-clients", kSecurity, kAnyTime,
     ChoiceField<Demand>{&Config::tls_auth_clients, kDemands},
     "Whether clients need a certificate. With optional, one that is shown has to be valid."},
    {"tls-prefer-server-ciphers", kSecurity, kAnyTime,
     BoolField{&Config::tls_prefer_server_ciphers},
     "The server's order of ciphers counts, not the client's."},
    {"tls-session-caching", kSecurity, kAnyTime, BoolField{&Config::tls_session_caching},
     "Clients may resume an earlier session."},
    {"tls-session-cache-size", kSecurity, kAnyTime,
     Int{&Config::tls_session_cache_size, 0, kMaxInt},
     "Sessions that are kept for that; 0 for no limit."},
    {"tls-session-cache-timeout", kSecurity, kAnyTime,
     Int{&Config::tls_session_cache_timeout, 0, kMaxInt},
     "Seconds for which a session can be resumed."},
    {"tls-cluster", kSecurity, kAtStart, ChoiceField<Demand>{&Config::tls_cluster, kDemands},
     "With yes, all links between nodes use TLS, and both ends show a certificate. With optional "
     "this node dials with TLS, and with no without; it then accepts both."},
    {"tls-cluster-verify-name", kSecurity, kAnyTime, BoolField{&Config::tls_cluster_verify_name},
     "A node's certificate has to name the host or address at which it is dialled."},
    {"cluster-announce-tls-port", kSecurity, kAtStart,
     Int{&Config::cluster_announce_tls_port, 0, 65535},
     "The port that clients with TLS are told; 0 for `tls-port`."},

    {"dir", kStorage, kAtStart, TextField{&Config::dir, kRequiredPath},
     "Directory of the data; created if it is missing, used by one process at a time."},
    {"rdb-file", kStorage, kAtStart, TextField{&Config::rdb_file, kPath},
     "SAVE and BGSAVE write all keys, of the whole cluster, to this file in Redis's format. Empty: "
     "they flush the log."},
    {"rdb-format", kStorage, kAnyTime, ChoiceField<RdbFormat>{&Config::rdb_format, kRdbFormats},
     "The server for which exports and DUMP are made. It matters only for hashes whose fields "
     "expire, and for streams with consumers, idempotent producers or a text of 16,378 or "
     "2,097,146 bytes."},
    {"backup", kStorage, kAtStart, TextField{&Config::backup, kPath},
     "Where the cluster writes its backups: a directory that all nodes share, s3://BUCKET/PREFIX, "
     "or "
     "https://HOST/BUCKET/PREFIX. Empty: no backups."},
    {"backup-keep", kStorage, kAnyTime, NumberField<int64_t>{&Config::backup_keep, 1, INT32_MAX},
     "For how many seconds back any time can be restored. Older backups are deleted."},
    {"backup-full-interval", kStorage, kAnyTime,
     NumberField<int64_t>{&Config::backup_full_interval, 1, INT32_MAX},
     "Seconds between two full backups. The changes in between are written every few seconds."},
    {"databases", kStorage, kAtStart, Int{&Config::databases, 1, 16},
     "Databases that SELECT can choose from."},
    {"appendonly", kStorage, kAnyTime, AppendOnlyField{},
     "Data are kept on disk unless save is \"\" and this is not set to yes."},
    {"appendfsync", kStorage, kAnyTime,
     ChoiceField<storage::Durability>{&Config::appendfsync, kAppendFsyncs},
     "When the log is forced to the disk: before a write is acknowledged (always), every second "
     "(everysec), or when the system sees fit (no). A crash of the server loses nothing under any "
     "of them; a power loss takes what was not yet forced."},
    {"save", kStorage, kAnyTime, SaveField{},
     "At the start, \"\" without appendonly yes keeps data in memory only. Otherwise the value is "
     "kept for tools and changes nothing, since every write is logged."},
    {"checkpoint-log-size", kStorage, kAnyTime,
     MemoryField{&Config::checkpoint_log_size, kMiB, kMaxSize},
     "How far the log grows before its changes are flushed to the data file. More makes a flush "
     "cheaper for each key and a start after a crash longer. With the default and no maxstorage, "
     "that rises to half of the records in memory, at most 1gb."},
    {"checkpoint-interval", kStorage, kAnyTime, Int64{&Config::checkpoint_interval, 0, kMaxInt},
     "Seconds, or 10 quiet ones, after which changes in a small log are flushed too; 0 for never."},
    {"maxmemory", kStorage, kAnyTime, MaxMemoryField{},
     "Data on disk: the memory for records, those that wait for their flush and those cached; "
     "nothing is refused or lost for it, unless a maxmemory-policy makes them a cache (see "
     "maxstorage); less than 8mb counts as 8mb. The default is a quarter of the machine's or "
     "container's memory, if that is more than 1gb. Data in memory only: what they may take, then "
     "it goes by maxmemory-policy; the default is then 0. 0 is no limit."},
    {"maxmemory-policy", kStorage, kAnyTime,
     ChoiceField<EvictionPolicy>{&Config::eviction_policy, kEvictionPolicies},
     "What happens at the maxmemory of data in memory only, and at maxstorage: commands that need "
     "room are refused (noeviction), or keys are deleted for them: those not used for longest "
     "(lru), those used least often (lfu), any (random) or those that expire next (ttl); of all "
     "keys or of those that expire (volatile). How keys are used is kept in memory alone, 4 bytes "
     "for each 64 of the limit, and begins anew with a start. In a cluster the owners of a key "
     "delete the same, from nine tenths of the limit on, so all nodes need the same policy."},
    {"maxmemory-samples", kStorage, kAnyTime, Int{&Config::maxmemory_samples, 1, kMaxInt},
     "Keys that are looked at for each one that is deleted by use or time: more come nearer to the "
     "best choice and take longer. More than 64 count as 64."},
    {"lfu-log-factor", kStorage, kAnyTime, Int64{&Config::lfu_log_factor, 0, kMaxInt},
     "How slowly the counter of a key's uses grows: more tells keys apart that are used very "
     "often."},
    {"lfu-decay-time", kStorage, kAnyTime, Int64{&Config::lfu_decay_time, 0, kMaxInt},
     "Minutes after which the counter of a key's uses is one less; 0 for never."},
    {"maxstorage", kStorage, kAnyTime, MemoryField{&Config::maxstorage, 0, kMaxMemory},
     "What the log and the pages in use of the data file may take; 0 for no limit. But if "
     "maxmemory "
     "is given and its policy deletes keys, 0 is as much as that: a cache of that size. (Data that "
     "are larger when that begins are kept, and the log says so.) The file itself may be up to "
     "twice as large, since a flush writes pages anew before it frees the old ones."},
    {"maxstorage-policy", kStorage, kAnyTime,
     ChoiceField<EvictionPolicy>{&Config::eviction_policy, kEvictionPolicies},
     "Another name of maxmemory-policy; the last one given counts."},
    {"collection-page-bytes", kStorage, kAnyTime,
     MemoryField{&Config::collection_page_bytes, 8, 2048},
     "Bytes of items in one page of a large hash, set, sorted set or list. Smaller pages take more "
     "memory, and a change copies less. Pages that exist keep their size until they change."},
    {"hash-max-listpack-entries", kStorage, kAnyTime,
     UInt64{&Config::hash_max_listpack_entries, 0, kMaxInt64},
     "Fields up to which OBJECT ENCODING and DUMP show a hash as a listpack."},
    {"hash-max-listpack-value", kStorage, kAnyTime,
     MemoryField{&Config::hash_max_listpack_value, 0, kMaxSize},
     "The same for the bytes of its longest field or value."},
    {"set-max-intset-entries", kStorage, kAnyTime,
     UInt64{&Config::set_max_intset_entries, 0, kMaxInt64},
     "Members up to which OBJECT ENCODING and DUMP show a set of integers as an intset."},
    {"hll-sparse-max-bytes", kStorage, kAnyTime,
     MemoryField{&Config::hll_sparse_max_bytes, 0, kMaxSize},
     "A HyperLogLog that outgrows this becomes dense, which takes 12 KB and is faster to change."},
    {"json.dialect", kStorage, kAnyTime,
     ChoiceField<bool>{&Config::json_dialect_is_valkey, kJsonDialects},
     "Whose replies the JSON commands give where those of Redis and Valkey differ."},
    {"json.max-document-size", kStorage, kAnyTime,
     MemoryField{&Config::json_max_document_size, 0, JsonRules().most_bytes},
     "No JSON command lets a document grow beyond this, as it is stored; 0 for the most."},
    {"json.max-path-limit", kStorage, kAnyTime,
     NumberField<int>{&Config::json_max_path_limit, 0, JsonRules::kDeepest},
     "No JSON command gives a document more levels."},
    {"search-max-memory", kStorage, kAnyTime,
     MemoryField{&Config::search_max_memory, 0, kMaxMemory},
     "What the indexes of search may take on this node; 0 for half of maxmemory. Beyond it, "
     "maxmemory-policy evicts documents, or writes to documents get OOM."},
    {"search-timeout", kStorage, kAnyTime, Int64{&Config::search_timeout, 0, kMaxInt},
     "Milliseconds after which a search without TIMEOUT ends with an error; 0 for never."},
    {"search-default-dialect", kStorage, kAnyTime,
     NumberField<int>{&Config::search_default_dialect, 1, 4},
     "The grammar of a query without DIALECT."},
    {"bf-error-rate", kStorage, kAnyTime, FractionField{&Config::bf_error_rate},
     "The error rate of a Bloom filter that BF.ADD creates."},
    {"bf-initial-size", kStorage, kAnyTime, UInt64{&Config::bf_initial_size, 1, 1 << 30},
     "The capacity of a Bloom filter that BF.ADD creates."},
    {"bf-expansion-factor", kStorage, kAnyTime, UInt64{&Config::bf_expansion_factor, 0, 32768},
     "Each layer of a new Bloom filter holds so many times the items of the one before; 0 for one "
     "layer."},
    {"stream-node-max-entries", kStorage, kAnyTime,
     UInt64{&Config::stream_node_max_entries, 0, kMaxInt64},
     "XADD and XTRIM with ~ remove so many entries at a time; 0 for no limit."},
    {"stream-node-max-bytes", kStorage, kAnyTime,
     MemoryField{&Config::stream_node_max_bytes, 0, kMaxSize},
     "They remove fewer at a time if those would take more bytes than this; 0 for no limit."},
    {"zset-max-listpack-entries", kStorage, kAnyTime,
     UInt64{&Config::zset_max_listpack_entries, 0, kMaxInt64},
     "Members up to which OBJECT ENCODING and DUMP show a sorted set as a listpack."},
    {"zset-max-listpack-value", kStorage, kAnyTime,
     MemoryField{&Config::zset_max_listpack_value, 0, kMaxSize},
     "The same for the bytes of its longest member."},
    {"list-max-listpack-size", kStorage, kAnyTime,
     Int64{&Config::list_max_listpack_size, -kMaxInt - 1, kMaxInt},
     "Items in each part of a list that DUMP writes; -1 to -5 for 4, 8, 16, 32 or 64 KiB."},

    {"cluster-enabled", kCluster, kAtStart, BoolField{&Config::cluster_enabled},
     "This node is in a cluster whose members come and go: the one that its data name, else the "
     "one that cluster-join or CLUSTER MEET lead to, else one of its own."},
    {"cluster-join", kCluster, kAtStart, AddressesField{},
     "Where to ask for a cluster: host and port of the cluster-port of some members, or of all, "
     "the same list on each node. Names are looked up for as long as it takes. If nobody there is "
     "in a cluster, the first node makes one, and the others join; while no other answers it waits "
     "for a minute, or for CLUSTER COMMIT. Implies cluster-enabled yes."},
    {"cluster-port", kCluster, kAtStart, Int{&Config::cluster_port, 0, 65535},
     "The port, TCP and UDP, on which this node listens for the others, with cluster-enabled; 0: "
     "10000 more than `port`. Who reaches it can read and write everything: keep it in a private "
     "network."},
    {"cluster-local-nodes", kCluster, kAtStart, Int{&Config::cluster_local_nodes, 1, 64},
     "How many nodes to run on this machine, to use its cores; needs cluster-join. Each further "
     "node takes the next ports, and a directory in `dir`. Limits such as maxmemory count for each "
     "node."},
    {"cluster-zone", kCluster, kAtStart, TextField{&Config::cluster_zone, kAddress},
     "What this node fails together with, as a rack or a building: the copies of a key are put "
     "into different zones as far as there are enough. Counts when the node joins."},
    {"cluster-region", kCluster, kAtStart, TextField{&Config::cluster_region, kAddress},
     "The nodes that are near this one. Each region keeps dyn-n copies of every key, and its "
     "clients wait for no other region. Counts when the node joins."},
    {"cluster-weight", kCluster, kAtStart, Int{&Config::cluster_weight, 1, cluster::kMaxWeight},
     "How much this node is to hold, in proportion to the others. Counts when the node joins."},
    {"cluster-auto-commit", kCluster, kAtStart,
     ChoiceField<cluster::AutoCommit>{&Config::cluster_auto_commit, kAutoCommits},
     "A node that joins gets its share unasked while the cluster holds no keys, also when keys "
     "have "
     "to be moved to it (yes), or never (no); but always while there are fewer copies than dyn-n. "
     "Otherwise CLUSTER PLAN shows its share, and CLUSTER COMMIT gives it that. Say the same on "
     "each node."},
    {"cluster-move-bandwidth", kCluster, kAnyTime,
     MemoryField{&Config::cluster_move_bandwidth, 0, kMaxSize},
     "Bytes a second, about, of the keys and values that come to this node while partitions move "
     "to it or it rebuilds what it has lost, a small record as two kilobytes; 0: as fast as it "
     "goes."},
    {"cluster-repair-interval", kCluster, kAnyTime,
     Int64{&Config::cluster_repair_interval, 0, int64_t{365} * 24 * 3600},
     "Seconds from one comparison of a partition with each of its other owners to the next, which "
     "makes them equal; 0: only when CLUSTER REPAIR asks. What is gone at one of them without a "
     "trace was lost, and is restored; but what maxmemory-policy may have let go there goes "
     "everywhere."},
    {"cluster-scrub-interval", kCluster, kAnyTime,
     Int64{&Config::cluster_scrub_interval, 0, int64_t{365} * 24 * 3600},
     "Seconds in which this node reads all its records, a partition now and then, so that the next "
     "comparison finds what its disk has lost or damaged meanwhile; 0: at a start alone."},
    {"cluster-repair-bandwidth", kCluster, kAnyTime,
     MemoryField{&Config::cluster_repair_bandwidth, 0, kMaxSize},
     "Bytes a second, about, that this node sends and receives for such comparisons; 0: as fast as "
     "it goes."},
    {"cluster-absence-budget", kCluster, kAnyTime,
     MemoryField{&Config::cluster_absence_budget, 0, kMaxSize},
     "Bytes, about, of hints, tombstones and expired keys that this node keeps for members that do "
     "not answer. Past it the node goes on without them, and they rebuild when they are back; 0: a "
     "sixteenth of what the data may take, and at most 1gb."},
    {"cluster-nodes", kCluster, kAtStart, MembersField{},
     "For a cluster whose members never change, instead of cluster-enabled: every member of the "
     "cluster, this node among them: its id, and the host and port on which it listens for the "
     "others. A name may be unknown yet and is looked up at each attempt to connect. Empty: a node "
     "alone. Who reaches these ports can read and write everything: keep them in a private "
     "network."},
    {"cluster-self", kCluster, kAtStart, Int64{&Config::cluster_self, 0, kMaxInt64},
     "The id of this node among cluster-nodes; 0 without them."},
    {"cluster-name", kCluster, kAtStart, TextField{&Config::cluster_name, kAny},
     "Nodes whose names differ never talk to each other."},
    {"cluster-bind", kCluster, kAtStart, TextField{&Config::cluster_bind, kAddress},
     "Address to listen on for the other members, * for all; empty: the host of this node in "
     "cluster-nodes, and otherwise the first of `bind`. If that is a loopback "
     "address, one that cluster-join names or that leads to other machines comes before it."},
    {"cluster-announce-ip", kCluster, kAtStart, TextField{&Config::cluster_announce_ip, kAddress},
     "The host at which clients reach this node, a name or an address: what CLUSTER SLOTS and its "
     "like say on every node. Empty: the host at which the other members reach it."},
    {"cluster-announce-port", kCluster, kAtStart, Int{&Config::cluster_announce_port, 0, 65535},
     "The port at which clients reach this node, where that is another than `port`, as behind a "
     "published port of a container; 0: cluster-client-port, or `port` without one."},
    {"cluster-announce-bus-ip", kCluster, kAtStart,
     TextField{&Config::cluster_announce_bus_ip, kAddress},
     "The host at which the other members reach this node, or it is not let in. Empty: its own in "
     "cluster-join, where it finds itself there, else that of cluster-bind, else where others see "
     "it."},
    {"cluster-announce-bus-port", kCluster, kAtStart,
     Int{&Config::cluster_announce_bus_port, 0, 65535},
     "The port at which the other members reach this node, where that is another than "
     "cluster-port, TCP and UDP; 0: cluster-port."},
    {"cluster-client-port", kCluster, kAtStart, Int{&Config::cluster_client_port, 0, 65535},
     "A second port for clients, that of cluster-aware ones which ask every node for DBSIZE, KEYS "
     "or "
     "SCAN and add up: there each node answers for its own slots, and CLUSTER SLOTS and its like "
     "name this port. At `port` any node answers for the whole cluster. 0: none."},
    {"cluster-outside-port", kCluster, kAtStart, Int{&Config::cluster_outside_port, 0, 65535},
     "A second port for clients, that of those for whom the nodes have another host than for each "
     "other, as clients outside of a network of containers. It says cluster-outside-ip in place of "
     "every node's host, with the port at which clients reach that node: publish it under this "
     "one. 0: none."},
    {"cluster-outside-ip", kCluster, kAtStart, TextField{&Config::cluster_outside_ip, kAddress},
     "The host, a name or an address, at which clients of cluster-outside-port reach all nodes. "
     "Say the same on each node."},
    {"min-replicas-to-write", kCluster, kAnyTime, Int{&Config::min_replicas_to_write, 0, kMaxInt},
     "This node refuses writes with NOREPLICAS while fewer other members answer it. A node without "
     "peers refuses all writes unless it is 0."},
    {"cluster-as-standalone", kCluster, kAnyTime, BoolField{&Config::cluster_as_standalone},
     "Tell clients that this is one Redis: INFO and HELLO say `standalone`, and CLUSTER INFO, "
     "NODES, SLOTS and the other subcommands that show a Redis Cluster are refused. For clients "
     "that detect a Redis Cluster, and then refuse keys of "
     "several slots and other databases."},
    {"cluster-redirect", kCluster, kAnyTime, BoolField{&Config::cluster_redirect},
     "Answer a command on keys that this node does not hold with MOVED and where CLUSTER SLOTS has "
     "them, and one on keys of several slots with CROSSSLOT, as a Redis Cluster does, rather than "
     "ask the nodes that hold them. It teaches cluster-aware clients a better route, also those "
     "that never look at CLUSTER SLOTS again by themselves, and spares the nodes the second hop; "
     "plain clients need no. A key whose owners are all lost is served in any case. So is who asks "
     "the same for the third time in a row, as a client does that cannot reach the node it is sent "
     "to. A node alone ignores it."},
    {"cluster-allow-reads-when-down", kCluster, kAnyTime,
     BoolField{&Config::cluster_allow_reads_when_down},
     "A key whose owners are all lost reads as missing; no: CLUSTERDOWN."},
    {"cluster-link-sendbuf-limit", kCluster, kAtStart,
     MemoryField{&Config::cluster_link_sendbuf_limit, 64UL << 20, kMaxSize},
     "Bytes that wait to be sent to one member. Over it they are dropped with the connection, "
     "which is then made anew. Up to 2 GiB in messages of 4 MiB or more do not count."},
    {"ring-hash", kCluster, kAtStart,
     ChoiceField<cluster::RingHash>{&Config::ring_hash, kRingHashes},
     "What places a key on the ring: Redis's slot, or MD5 as in the Dynamo paper. It is the same "
     "on all nodes, and cannot be changed later."},
    {"dyn-n", kCluster, kAtStart, Int{&Config::dyn_n, 1, cluster::kMaxCopies},
     "N: nodes that hold each key, or all members if they are fewer. It counts when a "
     "cluster is created; CLUSTER COPIES changes it."},
    {"dyn-r", kCluster, kAnyTime, Int{&Config::dyn_r, 1, cluster::kMaxCopies},
     "R: of those N, how many answer a read before the client gets its reply. CONFIG SET sets it "
     "at all nodes."},
    {"dyn-w", kCluster, kAnyTime, Int{&Config::dyn_w, 1, cluster::kMaxCopies},
     "W: of those N, how many have stored a write before it is acknowledged. CONFIG SET sets it "
     "at all nodes."},
    {"dyn-lone-reads", kCluster, kAnyTime, BoolField{&Config::dyn_lone_reads},
     "Local reads: an owner answers reads from its own copy while it has a lease from the other "
     "owners. With no, every read goes to the key's coordinator, and no write waits for a lease."},
    {"dyn-one-coordinator", kCluster, kAnyTime, BoolField{&Config::dyn_one_coordinator},
     "Scripts and transactions on keys with the same owners run at one node. With no, those on "
     "several slots "
     "run as spanning blocks, as most of them would in a larger cluster."},
    {"dyn-undecided", kCluster, kAnyTime, BoolField{&Config::dyn_undecided},
     "All commands go on without a majority of the key's owners, and at once. Two clients can then "
     "get the same lock or item. With no, those that do not merge get NOREPLICAS."},
    {"dyn-decide-locally", kCluster, kAnyTime, BoolField{&Config::dyn_decide_locally},
     "SET NX, pops, transactions and scripts are decided in the client's region, not in the home "
     "region. Clients in two regions can then get the same lock or item. In a cluster, CONFIG SET "
     "sets it on all members."},
    {"dyn-write-in-home", kCluster, kAnyTime, BoolField{&Config::dyn_write_in_home},
     "All writes run in the home region, so that they have one order, as on one Redis. Other "
     "regions then wait a round trip for each, and take none during a cut. In a cluster, CONFIG "
     "SET sets it on all members."},
    {"dyn-read-only", kCluster, kAnyTime, BoolField{&Config::dyn_read_only},
     "Refuse all writes with READONLY, as after DYN.EXPORT CUTOVER. All members of a cluster take "
     "the value that was set last."},
    {"sentinel-port", kCluster, kAtStart, Int{&Config::sentinel_port, 0, 65535},
     "A port that is a Redis Sentinel and nothing else, usually 26379; 0 for none. It tells the "
     "nodes' addresses without a password, and reaches no key."},
    {"sentinel-master-names", kCluster, kAnyTime,
     TextField{&Config::sentinel_master_names, TextField::Rule::kAny},
     "The names that SENTINEL MASTERS lists, with spaces between them. The other commands of "
     "SENTINEL take any name."},
    {"dyn-rpc-timeout", kCluster, kAtStart, Int64{&Config::dyn_rpc_timeout, 1, kMaxMs},
     "Milliseconds that one member is waited for before another one stands in."},
    {"dyn-deadline", kCluster, kAtStart, Int64{&Config::dyn_deadline, 1, kMaxMs},
     "Milliseconds after which a request is answered, be it with an error. The time in which a "
     "node is at long work does not count."},
    {"cluster-secret", kCluster, kAnyTime, TextField{&Config::cluster_secret, kAny},
     "Text that all members of a cluster share, long and random: nodes that do not know it are "
     "neither let in nor linked with, and the context tokens of each member are honoured by the "
     "others. It proves which node is at the other end when a link begins; what is said on it is "
     "neither "
     "encrypted nor signed. Empty: any node can be a member, which `protected-mode` allows only on "
     "loopback. A node without a cluster draws a "
     "secret of its own at its first start and keeps it with its data.",
     /*is_secret=*/true},
    {"cluster-secret-file", kCluster, kAtStart, TextField{&Config::cluster_secret_file, kPath},
     "A file with the `cluster-secret`, like `requirepass-file`."},
    {"cluster-secret-also", kCluster, kAnyTime, TextField{&Config::cluster_secret_also, kAny},
     "A second secret that is good when another member uses it, so that members can change theirs "
     "one after the other; empty for none.",
     /*is_secret=*/true},
    {"cluster-secret-also-file", kCluster, kAtStart,
     TextField{&Config::cluster_secret_also_file, kPath},
     "A file with the `cluster-secret-also`, like `requirepass-also-file`."},
    {"dyn-conflicts-max-len", kCluster, kAnyTime,
     UInt64{&Config::dyn_conflicts_max_len, 0, kMaxInt64}, "Entries that DYN.CONFLICTS keeps."},

    {"logfile", kLogging, kAtStart, TextField{&Config::logfile, kPath},
     "File to append the log to; empty for standard output."},
    {"loglevel", kLogging, kAnyTime, ChoiceField<LogLevel>{&Config::loglevel, kLogLevels},
     "Least important messages that are logged."},
    {"slowlog-log-slower-than", kLogging, kAnyTime,
     Int64{&Config::slowlog_log_slower_than, -1, kMaxInt64},
     "Microseconds a command takes to enter the slow log; 0 logs all, -1 none."},
    {"slowlog-max-len", kLogging, kAnyTime, UInt64{&Config::slowlog_max_len, 0, kMaxInt64},
     "Entries the slow log keeps."},
    {"latency-monitor-threshold", kLogging, kAnyTime,
     Int64{&Config::latency_monitor_threshold, 0, kMaxInt64},
     "Milliseconds an event takes to enter the latency monitor; 0 turns it off."},
    {"latency-tracking", kLogging, kAnyTime, BoolField{&Config::latency_tracking},
     "Keep a histogram of the time each command takes."},
    {"latency-tracking-info-percentiles", kLogging, kAnyTime, PercentilesField{},
     "Percentiles of those histograms that INFO shows."},
    {"notify-keyspace-events", kLogging, kAnyTime, EventsField{},
     "Which changes of keys are published, in Redis's letters; empty for none. All members of a "
     "cluster take the value that was set last."},
    {"tracking-table-max-keys", kLogging, kAnyTime,
     UInt64{&Config::tracking_table_max_keys, 0, kMaxInt64},
     "Keys that CLIENT TRACKING remembers; for each further one, clients drop another from their "
     "caches. 0 for no limit."},
    {"metrics-port", kLogging, kAtStart, Int{&Config::metrics_port, 0, 65535},
     "HTTP port of the console and of /metrics, for users that may run INFO, and of /livez and "
     "/readyz; 0 for none."},
    {"metrics-bind", kLogging, kAtStart, TextField{&Config::metrics_bind, kAddress},
     "Address to listen on at metrics-port; * for all."},
    {"metrics-tls", kLogging, kAtStart, BoolField{&Config::metrics_tls},
     "metrics-port speaks HTTPS, with the certificate and the options of tls-port."},
    {"pidfile", kLogging, kAtStart, TextField{&Config::pidfile, kPath},
     "File that holds the process id while the server runs; empty for none."},
    {"daemonize", kLogging, kAtStart, BoolField{&Config::daemonize},
     "Serve in the background, as a process of its own: the one that was started ends once it is "
     "ready. Without a logfile its log is gone. A service manager wants no."},
    {"supervised", kLogging, kAtStart, ChoiceField<Supervised>{&Config::supervised, kSupervised},
     "systemd or auto: tell systemd when clients are served, as a service of Type=notify must, and "
     "ignore daemonize. Where no systemd waits for that, all values are the same as no."},

    {"list-compress-depth", kCompatibility, kAnyTime, Int{&Config::list_compress_depth, 0, kMaxInt},
     "No effect: lists are not compressed."},
    {"replica-read-only", kCompatibility, kAnyTime, FixedField{"yes", ""},
     "For clients that ask; other values are accepted without effect."},
};

// The least number of letters to insert, drop, replace or swap with their neighbour (the optimal
// string alignment distance), row by row over the prefixes of `a`.
size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<size_t> before(b.size() + 1);
  std::vector<size_t> above(b.size() + 1);
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 1; i <= a.size(); ++i) {
    before.swap(above);
    above.swap(row);
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t replaced = above[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      row[j] = std::min({replaced, above[j] + 1, row[j - 1] + 1});
      const bool swapped = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (swapped) row[j] = std::min(row[j], before[j - 2] + 1);
    }
  }
  return row.back();
}

}  // namespace

std::span<const Option> Options() {
  return kOptions;
}
const Option* FindOption(std::string_view name) {
  const std::string lower = ToLower(name);
  const auto found = std::ranges::find(kOptions, NameHere(lower), &Option::name);
  return found == std::end(kOptions) ? nullptr : &*found;
}

std::string_view NearestOption(std::string_view name) {
  // A word with a third of its letters wrong is another word; the bound also limits the work.
  constexpr size_t kLongestName = 40;
  if (name.size() > kLongestName) return {};
  const std::string lower = ToLower(name);
  size_t best_distance = std::min<size_t>(name.size() / 3, 3) + 1;
  std::string_view best;
  const auto consider = [&](std::string_view candidate) {
    const auto [shorter, longer] = std::minmax({lower.size(), candidate.size()});
    if (longer - shorter >= best_distance) return;
    const size_t distance = EditDistance(lower, candidate);
    if (distance >= best_distance) return;
    best_distance = distance;
    best = candidate;
  };
  for (const Option& option : kOptions) consider(option.name);
  for (const std::string_view ignored : IgnoredOptions()) consider(ignored);
  return best;
}

bool IsSecretOption(std::string_view name) {
  const Option* const option = FindOption(name);
  return option != nullptr ? option->is_secret : ToLower(name).ends_with("auth");
}

}  // namespace cartwheel::server
