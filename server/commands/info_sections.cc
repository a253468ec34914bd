#include "server/commands/info_sections.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <sys/utsname.h>

#include <fmt/format.h>

#include "cluster/base/node_name.h"
#include "cluster/replica/replica.h"
#include "server/blocks/block_runner.h"
#include "server/calls/cluster_calls.h"
#include "server/client/clients.h"
#include "server/client/telemetry.h"
#include "server/commands/info_keyspace.h"
#include "server/commands/info_persistence.h"
#include "server/commands/modules.h"
#include "server/config/config.h"
#include "server/core/server_options.h"
#include "server/core/upkeep.h"
#include "server/features/oversight/oversight.h"
#include "server/features/search/search.h"
#include "server/features/transfer/transfers.h"
#include "server/invoke/space_limits.h"
#include "server/peers/member.h"
#include "server/peers/node_driver.h"
#include "server/peers/region_facts.h"
#include "server/table/parts.h"
#include "server/text/info_text.h"
#include "server/text/process_usage.h"
#include "server/text/text.h"
#include "server/text/version.h"
#include "server/tls/tls_context.h"

namespace cartwheel::server {
namespace {

struct InfoContext {
  const Parts& parts;
  Now now;
  ProcessUsage process;
  InfoText text = {};
};

std::string OperatingSystem() {
  utsname name{};
  if (uname(&name) != 0) return "";
  return std::string(name.sysname) + ' ' + name.release + ' ' + name.machine;
}

void AddServer(InfoContext& info) {
  constexpr int kTicksPerSecond = 10;
  constexpr int64_t kLruClockMask = (1 << 24) - 1;
  InfoText& text = info.text;
  const ServerOptions& options = info.parts.options;
  const int64_t uptime_s =
      (info.now.monotonic_us - info.parts.telemetry.started_at().monotonic_us) / 1'000'000;
  text.Section("Server");
  text.Add("redis_version", kRedisVersion);
  text.Add("cartwheel_version", kVersion);
  text.Add("redis_mode", info.parts.member.shows_cluster() ? "cluster" : "standalone");
  text.Add("os", OperatingSystem());
  text.Add("arch_bits", 8 * sizeof(void*));
  text.Add("monotonic_clock", "POSIX clock_gettime");
  text.Add("multiplexing_api", "epoll");
  text.Add("gcc_version", std::to_string(__GNUC__) + '.' + std::to_string(__GNUC_MINOR__) + '.' +
                              std::to_string(__GNUC_PATCHLEVEL__));
  text.Add("process_id", options.pid);
  text.Add("process_supervised", options.has_manager ? "systemd" : "no");
  text.Add("run_id", options.run_id);
  text.Add("tcp_port", options.config.port);
  text.Add("server_time_usec", info.now.unix_us);
  text.Add("uptime_in_seconds", uptime_s);
  text.Add("uptime_in_days", uptime_s / 86400);
  text.Add("hz", kTicksPerSecond);
  text.Add("configured_hz", kTicksPerSecond);
  text.Add("lru_clock", info.now.unix_s() & kLruClockMask);
  text.Add("executable", options.executable);
  text.Add("config_file", options.config.config_file);
  const bool uses_io_threads =
      std::ranges::any_of(info.parts.clients.all(),
                          [](const auto& client) { return client.second->socket.is_on_io_thread; });
  text.Add("io_threads_active", uses_io_threads ? 1 : 0);
  if (const auto end = info.parts.tls.certificate_end()) text.Add("tls_certificate_end", *end);
}

void AddClients(InfoContext& info) {
  size_t largest_input = 0;
  size_t largest_output = 0;
  size_t blocked = 0;
  int with_timeout = 0;
  for (const auto& [id, session] : info.parts.clients.all()) {
    largest_input = std::max(largest_input, session->input.size());
    largest_output = std::max(largest_output, session->unsent_bytes());
    if (session->waiting()) ++blocked;
    const auto* const wait = std::get_if<Blocked>(&session->wait);
    if (wait != nullptr && wait->until_us != INT64_MAX) ++with_timeout;
  }
  const AwaitedKeys& awaited = info.parts.clients.awaited_keys();
  const BlockedClientTable::Counts waits =
      info.parts.cluster_calls != nullptr
          ? info.parts.cluster_calls->CountWaits()
          : BlockedClientTable::Counts{.keys = awaited.key_count(),
                                       .keys_of_group_readers = awaited.CountKeysOfGroupReaders()};
  InfoText& text = info.text;
  text.Section("Clients");
  text.Add("connected_clients", info.parts.clients.all().size());
  text.Add("cluster_connections", 0);
  text.Add("maxclients", info.parts.config.maxclients);
  text.Add("client_recent_max_input_buffer", largest_input);
  text.Add("client_recent_max_output_buffer", largest_output);
  text.Add("blocked_clients", blocked - std::min(blocked, waits.beginning));
  text.Add("tracking_clients", info.parts.clients.tracking().client_count());
  text.Add("clients_in_timeout_table", with_timeout);
  text.Add("total_blocking_keys", waits.keys);
  text.Add("total_blocking_keys_on_nokey", waits.keys_of_group_readers);
}

size_t ClientBytes(const Parts& parts) {
  size_t bytes = 0;
  for (const auto& [id, session] : parts.clients.all()) {
    bytes += sizeof(Session) + session->input.capacity() + session->replies.output().capacity();
  }
  return bytes;
}

// Memory in use is what the process holds without the pages of the store's files, whatever the
// engine: those are the kernel's to take back. A node that keeps to its maxmemory never shows more
// than that, as its share tells how full the node is: what it holds besides is in the resident
// size.
void AddMemory(InfoContext& info) {
  InfoText& text = info.text;
  const Config& config = info.parts.config;
  const ProcessUsage& process = info.process;
  const uint64_t dataset = info.parts.replica.memory_bytes() + info.parts.space.index_bytes();
  const uint64_t limit = config.max_memory();
  const uint64_t used = limit == 0 ? process.private_bytes
                                   : std::min(process.private_bytes, std::max(dataset, limit));
  text.Section("Memory");
  text.AddBytes("used_memory", used);
  text.AddBytes("used_memory_rss", process.resident_bytes);
  text.AddBytes("used_memory_peak", process.peak_private_bytes);
  text.Add("used_memory_peak_perc",
           FormatFixed(100 * Ratio(used, process.peak_private_bytes), 2) + '%');
  text.Add("used_memory_overhead", used - std::min(used, dataset));
  text.Add("used_memory_dataset", dataset);
  text.Add("used_memory_dataset_perc", FormatFixed(100 * Ratio(dataset, used), 2) + '%');
  text.AddBytes("total_system_memory", process.machine_bytes);
  ScriptEngine* const engine = info.parts.blocks.engine();
  const size_t of_scripts = engine == nullptr ? 0 : engine->MeasureScripts();
  const size_t of_functions = engine == nullptr ? 0 : engine->functions().memory_bytes();
  text.AddBytes("used_memory_lua", of_scripts);
  text.Add("used_memory_vm_eval", of_scripts);
  text.Add("used_memory_vm_functions", of_functions);
  text.AddBytes("used_memory_vm_total", of_scripts + of_functions);
  text.Add("number_of_cached_scripts", engine == nullptr ? 0 : engine->script_count());
  text.Add("number_of_functions", engine == nullptr ? 0 : engine->functions().function_count());
  text.Add("number_of_libraries", engine == nullptr ? 0 : engine->functions().all().size());
  text.AddBytes("used_memory_scripts", engine == nullptr ? 0 : engine->text_bytes());
  text.AddBytes("maxmemory", config.max_memory());
  text.Add("maxmemory_policy", NameOf(config.eviction_policy));
  text.Add("mem_fragmentation_ratio", Ratio(process.resident_bytes, used), 2);
  text.Add("mem_fragmentation_bytes", process.resident_bytes - used);
  text.AddZeros({"mem_not_counted_for_evict", "mem_replication_backlog",
                 "mem_total_replication_buffers", "mem_clients_slaves"});
  text.Add("mem_clients_normal", ClientBytes(info.parts));
  text.AddZeros({"mem_cluster_links", "mem_aof_buffer"});
  text.Add("mem_allocator", "mimalloc");
  text.AddZeros({"active_defrag_running", "lazyfree_pending_objects", "lazyfreed_objects"});
}

void AddPersistence(InfoContext& info) {
  AddPersistenceInfo(info.parts, info.now, info.text);
}

void AddTraffic(InfoContext& info) {
  constexpr double kBytesPerKilobyte = 1024;
  InfoText& text = info.text;
  const Parts& parts = info.parts;
  const Statistics& statistics = info.parts.telemetry.statistics();
  text.Add("total_connections_received", statistics.total_connections_received);
  text.Add("total_commands_processed", statistics.total_commands_processed);
  text.Add("instantaneous_ops_per_sec", static_cast<int64_t>(parts.telemetry.ops_per_second()));
  text.Add("total_net_input_bytes", statistics.total_net_input_bytes);
  text.Add("total_net_output_bytes", statistics.total_net_output_bytes);
  text.AddZeros({"total_net_repl_input_bytes", "total_net_repl_output_bytes"});
  text.Add("instantaneous_input_kbps", parts.telemetry.input_bytes_per_second() / kBytesPerKilobyte,
           2);
  text.Add("instantaneous_output_kbps",
           parts.telemetry.output_bytes_per_second() / kBytesPerKilobyte, 2);
  text.Add("instantaneous_input_repl_kbps", "0.00");
  text.Add("instantaneous_output_repl_kbps", "0.00");
  text.Add("rejected_connections", statistics.rejected_connections);
}

void AddStats(InfoContext& info) {
  InfoText& text = info.text;
  const Statistics& statistics = info.parts.telemetry.statistics();
  const PubSub& pub_sub = info.parts.clients.pub_sub();
  text.Section("Stats");
  AddTraffic(info);
  text.AddZeros({"sync_full", "sync_partial_ok", "sync_partial_err"});
  text.Add("expired_keys", statistics.expired_keys);
  text.Add("expired_stale_perc", "0.00");
  text.AddZeros({"expired_time_cap_reached_count", "expire_cycle_cpu_milliseconds"});
  text.Add("evicted_keys", statistics.evicted_keys);
  text.Add("evicted_clients", statistics.evicted_clients);
  text.AddZeros({"total_eviction_exceeded_time", "current_eviction_exceeded_time"});
  text.Add("keyspace_hits", statistics.keyspace_hits);
  text.Add("keyspace_misses", statistics.keyspace_misses);
  text.Add("pubsub_channels", pub_sub.channel_count());
  text.Add("pubsub_patterns", pub_sub.pattern_count());
  text.Add("pubsubshard_channels", pub_sub.shard_channel_count());
  text.AddZeros({"latest_fork_usec", "total_forks", "migrate_cached_sockets",
                 "slave_expires_tracked_keys", "active_defrag_hits", "active_defrag_misses",
                 "active_defrag_key_hits", "active_defrag_key_misses", "total_active_defrag_time",
                 "current_active_defrag_time"});
  const Tracking& tracking = info.parts.clients.tracking();
  text.Add("tracking_total_keys", tracking.key_count());
  text.Add("tracking_total_items", tracking.item_count());
  text.Add("tracking_total_prefixes", tracking.prefix_count());
  text.Add("unexpected_error_replies", 0);
  text.Add("total_error_replies", statistics.total_error_replies);
  text.Add("dump_payload_sanitizations", 0);
  text.Add("total_reads_processed", statistics.total_reads_processed);
  text.Add("total_writes_processed", statistics.total_writes_processed);
  text.Add("io_threaded_reads_processed", statistics.io_threaded_reads_processed);
  text.Add("io_threaded_writes_processed", statistics.io_threaded_writes_processed);
  text.Add("io_threaded_commands_processed", statistics.io_threaded_commands_processed);
  text.Add("client_query_buffer_limit_disconnections",
           statistics.client_query_buffer_limit_disconnections);
  text.Add("client_output_buffer_limit_disconnections",
           statistics.client_output_buffer_limit_disconnections);
}

void AddReplication(InfoContext& info) {
  InfoText& text = info.text;
  text.Section("Replication");
  text.Add("role", "master");
  const RedisReplicas& replicas = info.parts.transfers.replicas;
  text.Add("connected_slaves", replicas.all().size());
  size_t number = 0;
  for (const RedisReplicas::Replica& replica : replicas.all()) {
    text.Add(
        "slave" + std::to_string(number++),
        fmt::format("ip={},port={},state={},offset={},lag={},waiting_keys={}", replica.host,
                    replica.port, replica.is_online ? "online" : "send_bulk", replica.acknowledged,
                    (info.now.monotonic_us - replica.heard_us) / 1'000'000,
                    replica.stream.waiting_keys()));
  }
  text.Add("master_failover_state", "no-failover");
  text.Add("master_replid", info.parts.options.run_id);
  text.Add("master_replid2", std::string(40, '0'));
  text.Add("master_repl_offset", replicas.offset());
  text.Add("second_repl_offset", -1);
  text.AddZeros({"repl_backlog_active", "repl_backlog_size", "repl_backlog_first_byte_offset",
                 "repl_backlog_histlen"});
}

void AddCpu(InfoContext& info) {
  InfoText& text = info.text;
  const ProcessUsage& process = info.process;
  const auto add = [&](std::string_view name, int64_t microseconds) {
    text.Add(name, static_cast<double>(microseconds) / 1e6, 6);
  };
  text.Section("CPU");
  add("used_cpu_sys", process.system_cpu_us);
  add("used_cpu_user", process.user_cpu_us);
  add("used_cpu_sys_children", 0);
  add("used_cpu_user_children", 0);
  add("used_cpu_sys_main_thread", process.main_thread_system_cpu_us);
  add("used_cpu_user_main_thread", process.main_thread_user_cpu_us);
}

void AddModules(InfoContext& info) {
  info.text.Section("Modules");
  for (const BuiltInModule& each : kBuiltInModules)
    info.text.Add("module",
                  fmt::format("name={},ver={},api=1,filters=0,usedby=[],using=[],options=[]",
                              each.name, BuiltInModule::kVersion));
}

void AddCommandStats(InfoContext& info) {
  info.text.Section("Commandstats");
  for (const Command& command : CommandTable()) {
    const CommandStatistics& of = info.parts.telemetry.statistics().commands[IndexOf(command)];
    if (of.calls == 0 && of.rejected_calls == 0) continue;
    const auto calls = static_cast<double>(std::max<uint64_t>(of.calls, 1));
    info.text.Add(
        "cmdstat_" + std::string(command.name),
        "calls=" + std::to_string(of.calls) + ",usec=" + std::to_string(of.microseconds) +
            ",usec_per_call=" + FormatFixed(static_cast<double>(of.microseconds) / calls, 2) +
            ",rejected_calls=" + std::to_string(of.rejected_calls) +
            ",failed_calls=" + std::to_string(of.failed_calls));
  }
}

void AddErrorStats(InfoContext& info) {
  info.text.Section("Errorstats");
  for (const auto& [code, count] : info.parts.telemetry.statistics().errors) {
    info.text.Add("errorstat_" + code, "count=" + std::to_string(count));
  }
}

std::string Shortest(double value) {
  std::array<char, 32> text{};
  const auto [end, error] = std::to_chars(text.data(), text.data() + text.size(), value);
  return {text.data(), end};
}

void AddLatencyStats(InfoContext& info) {
  info.text.Section("Latencystats");
  for (const Command& command : CommandTable()) {
    const auto& latency = info.parts.telemetry.statistics().commands[IndexOf(command)].latency;
    if (latency == nullptr || latency->count() == 0) continue;
    std::string percentiles;
    for (double p : info.parts.config.latency_tracking_info_percentiles) {
      if (!percentiles.empty()) percentiles += ',';
      percentiles +=
          'p' + Shortest(p) + '=' + FormatFixed(static_cast<double>(latency->Percentile(p)), 3);
    }
    info.text.Add("latency_percentiles_usec_" + std::string(command.name), percentiles);
  }
}

void AddCluster(InfoContext& info) {
  info.text.Section("Cluster");
  info.text.Add("cluster_enabled", info.parts.member.shows_cluster() ? 1 : 0);
}

void AddKeyspace(InfoContext& info) {
  AddKeyspaceInfo(info.parts.replica, static_cast<size_t>(info.parts.config.databases), {},
                  info.text);
}

void AddStorage(InfoContext& info) {
  InfoText& text = info.text;
  const Statistics& statistics = info.parts.telemetry.statistics();
  const Config& config = info.parts.config;
  const storage::Engine& engine = info.parts.replica.engine();
  const uint64_t commits = std::max<uint64_t>(statistics.commits, 1);
  text.Section("Storage");
  text.Add("engine", engine.name());
  text.Add("bytes_on_disk", engine.usage().bytes_on_disk);
  text.Add("bytes_in_use", engine.usage().bytes_in_use);
  if (const auto seconds = info.parts.oversight.pulse.forecast().SecondsUntilFull())
    text.Add("storage_full_in_seconds", *seconds);
  text.AddBytes("maxstorage", config.max_storage());
  text.Add("maxstorage_policy", NameOf(config.eviction_policy));
  text.Add("storage_full", engine.IsFull() ? 1 : 0);
  text.Add("commits", statistics.commits);
  text.Add("commit_failures", statistics.commit_failures);
  text.Add("commit_usec_average", static_cast<uint64_t>(statistics.commit_microseconds) / commits);
  text.Add("last_commit_time", info.parts.upkeep.last_commit_at().unix_s());
  text.Add("last_commit_error", info.parts.upkeep.commit_error());
}

void AddMoves(InfoText& text, const cluster::Node& node) {
  size_t moving = 0;
  for (cluster::Partition i = 0; i < cluster::kPartitions; ++i) {
    moving += node.ring().IsMovingAnywhere(i) ? 1 : 0;
  }
  const cluster::PartitionFetcher::Progress progress = node.repair().fetcher().progress();
  text.Add("moving_partitions", moving);
  text.Add("partitions_coming", progress.partitions);
  text.Add("partitions_leaving", node.repair().cleanup().partitions_left());
  text.Add("moved_records", progress.records);
  text.Add("moved_bytes", progress.bytes);
  text.Add("requests_restarted", node.statistics().restarted);
  text.Add("stale_requests_refused", node.statistics().refused_stale);
}

void AddHealth(InfoText& text, const Member& member, Now now) {
  const cluster::ServiceHealth health = member.HealthAt(now);
  text.Add("cluster_state", health.can_serve() ? "ok" : "fail");
  text.Add("cluster_formed", member.is_formed() && !member.keeps_out() ? 1 : 0);
  text.Add("cluster_known_nodes", member.node().ring().members().size());
  text.Add("min_copies", health.least_copies);
  text.Add("partitions_without_owner", health.without_owner);
  text.Add("partitions_unreadable", health.unreadable);
  text.Add("partitions_unwritable", health.unwritable);
  text.Add("partitions_undecidable", health.undecidable);
  text.Add("partitions_without_spare", health.without_spare);
}

void AddNode(InfoText& text, const Member& self, ClusterCalls& calls) {
  cluster::Node& node = self.node();
  text.Add("common_protocol", node.peers().version().common());
  const cluster::NodeStatistics& of_node = node.statistics();
  text.Add("quorum_reads", of_node.reads);
  text.Add("quorum_writes", of_node.writes);
  text.Add("writes_beside_stream", of_node.writes_with_quorum);
  const CallCounts& counts = calls.coordinator().counts();
  text.Add("lone_reads", counts.lone_reads);
  text.Add("asked_reads", counts.asked_reads);
  text.Add("dirty_reads", calls.coordinator().dirty_reads().total() +
                              calls.coordinator().unreleased_reads().total());
  text.Add("updates_without_read", counts.updates_without_read);
  text.Add("passed_over", of_node.passed_over);
  text.Add("one_coordinator", node.routing().IsOneTeam() ? 1 : 0);
  text.Add("decisions", counts.decisions);
  text.Add("spanning_blocks", calls.hops().spanning);
  text.Add("pipeline_batches", calls.batches());
  text.Add("failed_validations", calls.failed_validations());
  text.Add("held_keys", calls.coordinator().holds().size());
  text.Add("block_records", calls.coordinator().holds().records());
  text.Add("relayed_commands", counts.relayed);
  text.Add("sloppy_without_majority", counts.sloppy_without_majority);
  text.Add("writes_without_majority", counts.writes_without_majority);
  text.Add("sloppy_by_wish", counts.sloppy_by_wish);
  text.Add("sloppy_in_upgrade", counts.sloppy_in_upgrade);
  text.Add("sloppy_behind_region", counts.sloppy_behind_region);
  text.Add("undecided_writes", counts.undecided_writes);
  text.Add("dropped_doubts", node.statistics().writes_taken_back);
  text.Add("take_overs", node.statistics().take_overs);
  text.Add("sloppy_writes", of_node.sloppy_writes);
  text.Add("refused_writes", of_node.refused_writes);
  text.Add("uncertain_writes", of_node.uncertain_writes);
  text.Add("failed_reads", of_node.failed_reads);
  text.Add("degraded_reads", of_node.degraded_reads);
  text.Add("reads_without_owner", of_node.reads_without_owner);
  text.Add("rebuilding_partitions", node.repair().RebuildingPartitions());
  text.Add("divergent_reads", of_node.divergent_reads);
  text.Add("read_repairs", of_node.repairs);
  text.Add("ryw_misses", of_node.ryw_misses);
  text.Add("copies_applied", of_node.copies_applied);
  text.Add("copies_refused", of_node.copies_refused);
  text.Add("deltas_refused", of_node.deltas_refused);
  text.Add("changes_in_place", of_node.changes_in_place);
  text.Add("hints_delivered", of_node.hints_delivered);
  const cluster::Absences& absences = node.repair().absences();
  text.Add("hints_dropped", absences.hints_dropped());
  text.Add("kept_for_absent_bytes", absences.kept_bytes());
  text.Add("absence_budget_bytes", absences.budget_bytes());
  text.Add("members_given_up", absences.members_given_up());
  text.Add("partitions_left_behind", of_node.partitions_left_behind);
  text.Add("deletions_forgotten", of_node.deletions_forgotten);
  text.Add("unknown_messages", of_node.unknown_messages);
  AddMoves(text, node);
  const cluster::Gossip::Statistics& gossip = node.gossip().statistics();
  text.Add("gossip_datagrams_sent", gossip.datagrams_sent);
  text.Add("gossip_bytes_sent", gossip.bytes_sent);
  text.Add("gossip_datagrams_received", gossip.datagrams_received);
  text.Add("gossip_bytes_received", gossip.bytes_received);
  text.Add("gossip_refused", gossip.refused);
  text.Add("gossip_awareness", node.gossip().swim().awareness());
  text.Add("coordinated_here", calls.hops().coordinated_here);
  text.Add("passed_on", calls.hops().passed_on);
  text.Add("requests_under_way", calls.under_way());
  text.Add("late_commands_refused", calls.coordinator().counts().late_commands);
  text.Add("clock_ahead_ms", self.node_driver().clock_watch().ahead_ms());
  for (const cluster::Member& member : node.ring().members()) {
    if (member.node == node.self()) continue;
    text.Add("peer_" + cluster::Text(member.node),
             node.peers().IsHealthy(member.node) ? "up" : "down");
  }
  for (const auto& [target, waiting] : node.hints().waiting()) {
    text.Add("hints_for_" + cluster::Text(target), waiting.hints);
  }
}

void AddRegions(InfoContext& info) {
  const Member& member = info.parts.member;
  if (!member.has_peers() || !member.node().ring().has_regions()) return;
  const cluster::Ring& ring = member.node().ring();
  InfoText& text = info.text;
  text.Section("Regions");
  text.Add("region", ring.own_region().name);
  text.Add("home_region", ring.home_region().name);
  text.Add("home_is_moving", ring.former_home() == nullptr ? 0 : 1);
  text.Add("bytes_to_regions", member.node().regions().stream().bytes_sent());
  size_t number = 0;
  for (const RegionFacts& region : FactsOfOtherRegions(member, info.now)) {
    text.Add(fmt::format("region{}", number++),
             fmt::format("name={},nodes={},up={},round_trip_ms={:.1f},lag_seconds={:.3f},"
                         "lag_bytes={},hints={}",
                         region.name, region.nodes, region.nodes_up, region.round_trip_s * 1000,
                         region.lag_s, region.lag_bytes, region.hints));
  }
}

void AddAntiEntropy(InfoContext& info) {
  if (!info.parts.member.has_peers()) return;
  InfoText& text = info.text;
  const cluster::Node& node = info.parts.member.node();
  const cluster::AntiEntropy& comparisons = node.repair().anti_entropy();
  const cluster::AntiEntropy::Totals& totals = comparisons.totals();
  constexpr int64_t kSecondUs = 1'000'000;
  const auto oldest_us = comparisons.schedule().OldestAgreement(info.now.monotonic_us);
  text.Section("Antientropy");
  text.Add("comparisons_under_way", comparisons.comparisons().size());
  text.Add("comparisons_asked_for", comparisons.schedule().asked_for());
  text.Add("partitions_compared", totals.compared);
  text.Add("partitions_differed", totals.differed);
  text.Add("comparisons_failed", totals.failed);
  text.Add("records_changed", totals.changed);
  text.Add("possible_silent_loss", totals.restored);
  text.Add("damaged_records_found", info.parts.replica.records().losses().count());
  text.Add("partitions_scrubbed", totals.scrubbed);
  text.Add("compared_bytes", totals.bytes);
  text.Add("former_actors_closed", node.repair().retirement().closed());
  text.Add("oldest_agreement_seconds", oldest_us ? *oldest_us / kSecondUs : -1);
}

// How owners make room together: nothing of a node alone, whose evicted_keys say it all.
void AddEviction(InfoContext& info) {
  if (!info.parts.member.has_peers()) return;
  const cluster::SharedEviction::Totals& totals =
      info.parts.member.node().repair().eviction().totals();
  InfoText& text = info.text;
  text.Section("Eviction");
  text.Add("eviction_bytes_needed", std::max<int64_t>(info.parts.space.needed(), 0));
  text.Add("eviction_requests_sent", totals.requests);
  text.Add("eviction_requests_unanswered", totals.unanswered);
  text.Add("eviction_requests_served", totals.served);
  text.Add("keys_chosen", totals.chosen);
  text.Add("evicted_by_own_choice", totals.by_self);
  text.Add("evicted_by_others_choice", totals.by_others);
  text.Add("evicted_alone", totals.alone);
  text.Add("evictions_passed_over", totals.passed_over);
  text.Add("uses_told", totals.uses_told);
  text.Add("uses_dropped", totals.uses_dropped);
}

void AddDynamo(InfoContext& info) {
  InfoText& text = info.text;
  const Statistics& statistics = info.parts.telemetry.statistics();
  text.Section("Dynamo");
  text.Add("siblings_shown_1", statistics.siblings_shown[0]);
  text.Add("siblings_shown_2", statistics.siblings_shown[1]);
  text.Add("siblings_shown_3_or_more", statistics.siblings_shown[2]);
  text.Add("conflicts_noted", statistics.conflicts_noted);
  text.Add("siblings_limit_refused", statistics.siblings_limit_refused);
  text.Add("dyn_contexts_refused", statistics.dyn_contexts_refused);
  if (!info.parts.member.has_peers()) return;
  text.Add("options_that_differ", info.parts.oversight.agreement.Differences().size());
  AddHealth(text, info.parts.member, info.now);
  AddNode(text, info.parts.member, *info.parts.cluster_calls);
}

struct Section {
  std::string_view name;
  void (*add)(InfoContext& info);
  bool by_default;
};

// Clients split a line of INFO at commas and equals signs, and a name may have any bytes.
std::string WordOfIndex(std::string_view name) {
  std::string word;
  for (const char c : name) {
    const bool is_plain = c > ' ' && c <= '~' && !std::string_view(",=%").contains(c);
    word += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<uint8_t>(c));
  }
  return word;
}

void AddSearch(InfoContext& info) {
  const std::vector<Search::Figures> indexes = info.parts.search.FiguresOfIndexes();
  info.text.Section("Search");
  info.text.Add("search_number_of_indexes", indexes.size());
  uint64_t bytes = 0;
  for (const Search::Figures& index : indexes) bytes += index.memory_bytes;
  info.text.Add("search_used_memory_indexes", bytes);
  info.text.Add("search_max_memory", info.parts.search.memory_limit());
  for (size_t i = 0; i < indexes.size(); ++i) {
    const auto& [name, documents, memory_bytes, share_built, stale, unlinked] = indexes[i];
    info.text.Add("index" + std::to_string(i),
                  fmt::format("documents={},bytes={},built={:.2f},stale={},unlinked={},name={}",
                              documents, memory_bytes, std::floor(100 * share_built) / 100, stale,
                              unlinked, WordOfIndex(name)));
  }
}

constexpr Section kSections[] = {
    {"server", AddServer, true},
    {"clients", AddClients, true},
    {"memory", AddMemory, true},
    {"persistence", AddPersistence, true},
    {"stats", AddStats, true},
    {"replication", AddReplication, true},
    {"cpu", AddCpu, true},
    {"modules", AddModules, true},
    {"commandstats", AddCommandStats, false},
    {"errorstats", AddErrorStats, true},
    {"latencystats", AddLatencyStats, false},
    {"cluster", AddCluster, true},
    {"keyspace", AddKeyspace, true},
    {"storage", AddStorage, true},
    {"dynamo", AddDynamo, true},
    {"regions", AddRegions, true},
    {"antientropy", AddAntiEntropy, true},
    {"eviction", AddEviction, true},
    {"search", AddSearch, true},
    {"import", [](InfoContext& info) { AddImportInfo(info.parts, info.text); }, true},
    {"backup", [](InfoContext& info) { AddBackupInfo(info.parts, info.now, info.text); }, true},
};

bool IsWanted(const Section& section, std::span<const std::string_view> wanted) {
  if (wanted.empty()) return section.by_default;
  return std::ranges::any_of(wanted, [&](std::string_view name) {
    return EqualsIgnoreCase(name, section.name) || EqualsIgnoreCase(name, "all") ||
           EqualsIgnoreCase(name, "everything") ||
           (EqualsIgnoreCase(name, "default") && section.by_default);
  });
}

}  // namespace

std::string BuildInfo(const Parts& parts, std::span<const std::string_view> sections, Now now) {
  InfoContext info{.parts = parts, .now = now, .process = ReadProcessUsage()};
  for (const Section& section : kSections) {
    if (IsWanted(section, sections)) section.add(info);
  }
  return info.text.Take();
}

}  // namespace cartwheel::server
