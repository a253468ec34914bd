#include "server/watch/metrics.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "cluster/replica/replica.h"
#include "server/client/telemetry.h"
#include "server/commands/info_sections.h"
#include "server/config/config.h"
#include "server/features/search/search.h"
#include "server/features/transfer/importer.h"
#include "server/features/transfer/transfers.h"
#include "server/peers/member.h"
#include "server/peers/node_driver.h"
#include "server/peers/region_facts.h"
#include "server/table/parts.h"
#include "server/text/info_text.h"
#include "server/text/process_usage.h"
#include "server/text/version.h"
#include "server/watch/member_facts.h"

namespace cartwheel::server {
namespace {

struct MetricOfInfo {
  std::string_view name;
  std::string_view field;
  std::string_view help;
};

// A metric is left out where INFO lacks its field.
constexpr MetricOfInfo kMetricsOfInfo[] = {
    {"uptime_seconds", "uptime_in_seconds", "Time since the start."},
    {"certificate_end_timestamp_seconds", "tls_certificate_end",
     "When the first certificate of this node, or of its authority, ends."},
    {"options_that_differ", "options_that_differ",
     "Options that should agree among the nodes, and do not."},
    {"connected_clients", "connected_clients", "Connections of clients."},
    {"blocked_clients", "blocked_clients", "Clients that wait."},
    {"max_clients", "maxclients", "The limit of connections."},
    {"connections_total", "total_connections_received", "Connections that were accepted."},
    {"rejected_connections_total", "rejected_connections", "Connections that were refused."},
    {"received_bytes_total", "total_net_input_bytes", "Bytes from clients."},
    {"sent_bytes_total", "total_net_output_bytes", "Bytes to clients."},
    {"memory_used_bytes", "used_memory", "Memory without the pages of files."},
    {"memory_max_bytes", "maxmemory", "The limit of memory; 0 is none."},
    {"search_max_bytes", "search_max_memory", "The limit of the indexes' memory; 0 is none."},
    {"storage_used_bytes", "bytes_in_use", "The log and the pages in use."},
    {"storage_max_bytes", "maxstorage", "The limit of storage; 0 is none."},
    {"storage_full_in_seconds", "storage_full_in_seconds",
     "When the disk or maxstorage is full, at the last hour's rate. Absent if the room does not "
     "shrink."},
    {"storage_file_bytes", "bytes_on_disk", "The size of the files."},
    {"log_bytes", "log_bytes", "What a start would replay."},
    {"log_damaged_bytes", "log_damaged_bytes", "Damage that the start found in the log."},
    {"writes_waiting", "writes_waiting", "1 while writers wait for the disk."},
    {"commit_failures_total", "commit_failures", "Commits that the disk refused."},
    {"failed_flushes", "aof_rewrites_consecutive_failures", "Flushes that failed in a row."},
    {"last_save_timestamp_seconds", "rdb_last_save_time", "LASTSAVE."},
    {"keyspace_hits_total", "keyspace_hits", "Reads that found their key."},
    {"keyspace_misses_total", "keyspace_misses", "Reads that found no key."},
    {"expired_keys_total", "expired_keys", "Keys that expired."},
    {"evicted_keys_total", "evicted_keys", "Keys that were deleted to make room."},
    {"conflicts_total", "conflicts_noted", "Siblings that plain commands hid or replaced."},
    {"min_copies", "min_copies", "Complete copies of the partition with the fewest."},
    {"partitions_without_owner", "partitions_without_owner",
     "Partitions of which no owner that answers has a complete copy."},
    {"partitions_unreadable", "partitions_unreadable", "Partitions that this node cannot read."},
    {"partitions_unwritable", "partitions_unwritable", "Partitions that this node cannot write."},
    {"partitions_undecidable", "partitions_undecidable",
     "Partitions whose locks, pops and scripts are refused at this node."},
    {"partitions_without_spare", "partitions_without_spare",
     "Partitions that have lost an owner, and become undecidable with the next."},
    {"moving_partitions", "moving_partitions", "Partitions on their way to other owners."},
    {"rebuilding_partitions", "rebuilding_partitions",
     "Partitions of this node that are being filled."},
    {"moved_bytes_total", "moved_bytes", "Bytes that came here with partitions."},
    {"lone_reads_total", "lone_reads", "Reads that this replica answered alone."},
    {"quorum_reads_total", "quorum_reads", "Reads that waited for a quorum."},
    {"quorum_writes_total", "quorum_writes", "Writes that this node coordinated."},
    {"decisions_total", "decisions", "Conditional writes, pops and scripts decided here."},
    {"sloppy_without_majority_total", "sloppy_without_majority",
     "Commands that went on without a majority."},
    {"writes_without_majority_total", "writes_without_majority",
     "Writes that went on without a majority."},
    {"sloppy_by_wish_total", "sloppy_by_wish", "Commands whose clients asked for no majority."},
    {"sloppy_in_upgrade_total", "sloppy_in_upgrade",
     "Commands that were not exact, as a member runs release 0.4."},
    {"sloppy_behind_region_total", "sloppy_behind_region",
     "Commands that went on without their connection's write from another region."},
    {"sloppy_writes_total", "sloppy_writes", "Writes that needed a node that stands in."},
    {"refused_writes_total", "refused_writes", "Writes that got NOREPLICAS."},
    {"uncertain_writes_total", "uncertain_writes", "Writes that got UNCERTAIN."},
    {"failed_reads_total", "failed_reads", "Reads with fewer than R answers."},
    {"read_repairs_total", "read_repairs", "Replicas that a read repaired."},
    {"hints_delivered_total", "hints_delivered",
     "Writes that were handed to a member that is back."},
    {"comparisons_under_way", "comparisons_under_way", "Partitions that owners compare now."},
    {"partitions_compared_total", "partitions_compared", "Comparisons that ended."},
    {"repaired_records_total", "records_changed", "Records that a comparison changed here."},
    {"damaged_records_found_total", "damaged_records_found",
     "Damaged records that began a rebuild."},
    {"silently_lost_records_total", "possible_silent_loss", "Records that this disk had lost."},
    {"backup_age_seconds", "backup_age_seconds", "Age of the newest time that can be restored."},
    {"backup_last_full_timestamp_seconds", "backup_last_full_time", "The newest full backup."},
    {"backup_waiting_bytes", "backup_waiting_bytes", "Files of backups that are not stored yet."},
    {"backup_failing", "backup_failing", "1 while INFO shows a backup_error."},
    {"import_keys_total", "import_keys", "Keys of the import's snapshot that were read."},
    {"import_lag_bytes", "import_lag_bytes", "The source's commands that are not done here yet."},
};

// One byte that is no UTF-8 would spoil the whole scrape, so only ASCII stands as it is.
std::string MetricLabel(std::string_view name, std::string_view value) {
  std::string label = std::string(name) + "=\"";
  for (const char c : value) {
    if (c < ' ' || c > '~' || c == '%') {
      label += fmt::format("%{:02X}", static_cast<uint8_t>(c));
      continue;
    }
    if (c == '"' || c == '\\') label += '\\';
    label += c;
  }
  return label + '"';
}

class MetricsWriter {
 public:
  MetricsWriter& Begin(std::string_view name, std::string_view help, std::string_view type = "") {
    name_ = std::string(name.starts_with("process_") ? "" : "cartwheel_").append(name);
    if (type.empty()) type = name.ends_with("_total") ? "counter" : "gauge";
    text_ += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name_, help, type);
    return *this;
  }
  void Add(const auto& value, const std::string& labels = "", std::string_view suffix = "") {
    text_ +=
        fmt::format("{}{}{} {}\n", name_, suffix, labels.empty() ? "" : '{' + labels + '}', value);
  }
  std::string Take() { return std::move(text_); }

 private:
  std::string name_;
  std::string text_;
};

double InSeconds(int64_t microseconds) {
  return static_cast<double>(microseconds) / 1e6;
}

void AddCommandMetrics(const Statistics& statistics, MetricsWriter& out) {
  out.Begin("commands_total", "Commands that ran.");
  for (const Command& command : CommandTable()) {
    if (const uint64_t calls = statistics.commands[IndexOf(command)].calls; calls > 0)
      out.Add(calls, MetricLabel("command", command.name));
  }
  out.Begin("command_duration_seconds", "Time of a command, with its wait for other nodes.",
            "histogram");
  for (const Command& command : CommandTable()) {
    const CommandStatistics& of = statistics.commands[IndexOf(command)];
    if (of.latency == nullptr) continue;
    const std::string label = MetricLabel("command", command.name);
    // Durations are whole microseconds, rounded down, and a power of two begins a bucket.
    for (int64_t us = 4; us <= 1 << 22; us *= 4)
      out.Add(of.latency->CountAtMost(us - 1), fmt::format("{},le=\"{}\"", label, InSeconds(us)),
              "_bucket");
    out.Add(of.latency->count(), label + ",le=\"+Inf\"", "_bucket");
    out.Add(InSeconds(of.microseconds), label, "_sum");
    out.Add(of.latency->count(), label, "_count");
  }
  out.Begin("errors_total", "Error replies.");
  for (const auto& [code, count] : statistics.errors) out.Add(count, MetricLabel("code", code));
  // Prometheus sees no increase in a series that begins with its first error.
  for (const std::string_view code : Statistics::kAlarmingErrors) {
    if (!statistics.errors.contains(code)) out.Add(0, MetricLabel("code", code));
  }
  out.Begin("reads_by_siblings_total", "Reads, by the number of versions that their key had.");
  for (size_t i = 0; const char* const versions : {"1", "2", "3+"})
    out.Add(statistics.siblings_shown[i++], MetricLabel("siblings", versions));
}

void AddClusterMetrics(const Parts& parts, const InfoFields& fields, MetricsWriter& out) {
  out.Begin("cluster_ok", "1 if this node can read and write every key.")
      .Add(fields.at("cluster_state") == "ok" ? 1 : 0);
  out.Begin("wanted_copies", "Owners of a partition.").Add(parts.member.node().ring().copies());
  out.Begin("clock_ahead_seconds", "This clock, less the members' median.")
      .Add(InSeconds(parts.member.node_driver().clock_watch().ahead_ms() * 1000));
  const std::vector<MemberFacts> members = FactsOfMembers(parts);
  const auto add = [&](std::string_view name, std::string_view help, auto field) {
    out.Begin(name, help);
    for (const MemberFacts& member : members)
      out.Add(uint64_t{member.*field}, MetricLabel("member", member.id) + ',' +
                                           MetricLabel("address", member.address) + ',' +
                                           MetricLabel("zone", member.zone));
  };
  add("member_up", "1 if this node reaches the member.", &MemberFacts::is_up);
  add("member_partitions", "Partitions that the member owns.", &MemberFacts::partitions);
  add("member_hints", "Writes that this node keeps for the member.", &MemberFacts::hints);
}

void AddRegionMetrics(const Member& member, Now now, MetricsWriter& out) {
  const std::vector<RegionFacts> regions = FactsOfOtherRegions(member, now);
  if (regions.empty()) return;
  const cluster::Ring& ring = member.node().ring();
  out.Begin("region_info", "This node's region and the home, as labels.")
      .Add(1, MetricLabel("region", ring.own_region().name) + ',' +
                  MetricLabel("home", ring.home_region().name));
  const auto add = [&](std::string_view name, std::string_view help, auto field) {
    out.Begin(name, help);
    for (const RegionFacts& region : regions)
      out.Add(region.*field, MetricLabel("to", region.name));
  };
  add("region_nodes_up", "Nodes of the region that this node reaches.", &RegionFacts::nodes_up);
  add("region_round_trip_seconds", "The way to the region and back.", &RegionFacts::round_trip_s);
  add("region_lag_seconds", "Age of this node's oldest write that the region lacks.",
      &RegionFacts::lag_s);
  add("region_lag_bytes", "About how much of this node's writes the region lacks.",
      &RegionFacts::lag_bytes);
}

void AddIndexes(const std::vector<Search::Figures>& indexes, MetricsWriter& out) {
  if (indexes.empty()) return;
  const auto add = [&](std::string_view name, auto figure, std::string_view help) {
    out.Begin(name, help);
    for (const Search::Figures& index : indexes)
      out.Add(index.*figure, MetricLabel("index", index.name));
  };
  add("index_documents", &Search::Figures::documents, "Documents of the index on this node.");
  add("index_bytes", &Search::Figures::memory_bytes, "Memory of the index on this node.");
  add("index_built_ratio", &Search::Figures::share_built, "The share of its build that is done.");
  add("index_stale_keys", &Search::Figures::stale_keys, "Changed keys that it has yet to read.");
  add("index_unlinked_vectors", &Search::Figures::unlinked_vectors,
      "Vectors that are not in its graphs yet.");
}

}  // namespace

std::string MetricsText(const Parts& parts, const LongWork& work, Now now) {
  MetricsWriter out;
  out.Begin("build_info", "The version, as a label.").Add(1, MetricLabel("version", kVersion));
  const ProcessUsage process = ReadProcessUsage();
  out.Begin("process_cpu_seconds_total", "CPU time of all threads.")
      .Add(InSeconds(process.user_cpu_us + process.system_cpu_us));
  out.Begin("process_resident_memory_bytes", "Resident memory.").Add(process.resident_bytes);
  const std::string info = BuildInfo(parts, {}, now);
  const InfoFields fields = FieldsOfInfo(info);
  for (const auto& [name, field, help] : kMetricsOfInfo) {
    if (fields.contains(field)) out.Begin(name, help).Add(fields.at(field));
  }
  AddIndexes(parts.search.FiguresOfIndexes(), out);
  out.Begin("last_save_failed", "1 if the last flush or BGSAVE failed.")
      .Add(fields.at("rdb_last_bgsave_status") == "ok" ? 0 : 1);
  out.Begin("import_failed", "1 if the last import failed.")
      .Add(parts.transfers.importer.status().state == ImportStatus::State::kFailed ? 1 : 0);
  out.Begin("keys", "Keys of this node's replica.");
  for (int i = 0; i < parts.config.databases; ++i) {
    const uint64_t keys = parts.replica.counts(static_cast<cluster::Database>(i)).keys;
    if (keys > 0 || i == 0) out.Add(keys, MetricLabel("db", std::to_string(i)));
  }
  out.Begin("work_done_ratio", "How far long work is.");
  for (const Progress* const each : work.UnderWay())
    out.Add(each->share(), MetricLabel("work", each->what()));
  AddCommandMetrics(parts.telemetry.statistics(), out);
  if (parts.member.has_peers()) AddClusterMetrics(parts, fields, out);
  AddRegionMetrics(parts.member, now, out);
  return out.Take();
}

}  // namespace cartwheel::server
