#include "server/features/transfer/export_cutover.h"

#include <algorithm>
#include <utility>

#include "server/peers/node_driver.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kExportCutoverUs = 30'000'000;  // before the fence, and once more behind it
constexpr int64_t kLeasesComeWithinUs = 300'000;  // if no write is missing
constexpr int64_t kComparesAgainUs = 2'000'000;   // other partitions may hold up the lease by then

size_t SilentMembers(const Member& member) {
  if (!member.has_peers()) return 0;
  cluster::Node& node = member.node();
  return node.ring().members().size() - 1 - node.peers().Healthy().size();
}

}  // namespace

ExportCutover::ExportCutover(const Config& config, const Member& member, Clients& clients,
                             RedisReplicas& replicas, RegionDrain& drain, Dialer& dialer,
                             Options options, Session& caller, Now now)
    : config_(config),
      member_(member),
      clients_(clients),
      replicas_(replicas),
      drain_(drain),
      client_(dialer, SourceAddress::Self("export")),
      replica_errors_(dialer),
      options_(std::move(options)),
      caller_(clients, caller),
      was_read_only_(config.dyn_read_only),
      until_us_(now.monotonic_us + kExportCutoverUs) {
  for (const RedisReplicas::Replica& replica : replicas.all()) awaited_[replica.id];
}

bool ExportCutover::Work(Now now) {
  if (const auto answers = client_.Take(now.monotonic_us); answers && !*answers && error_.empty())
    error_ = answers->error();
  if (client_.is_asking()) return false;
  if (error_.empty()) error_ = WhyGiveUp(now);
  if (error_.empty()) error_ = WhyNotSure();
  if (!error_.empty()) {
    if (is_urgent() && !was_read_only_ &&
        std::exchange(stage_, Stage::kUnfencing) != Stage::kUnfencing) {
      client_.Ask({"CONFIG", "SET", "dyn-read-only", "no"});
      return false;
    }
    LogWarning("the cutover to the Redis replicas has failed: " + error_);
    caller_.Answer(clients_, error_, now);
    return true;
  }
  if (stage_ != Stage::kAsking) {
    if (!IsDrained(now)) return false;
    stage_ = Stage::kAsking;
    until_us_ = now.monotonic_us + kExportCutoverUs;
    for (const RedisReplicas::Replica& replica : replicas_.all()) {
      if (awaited_.contains(replica.id))
        replica_errors_.Ask({replica.host, replica.port, replica.has_tls, options_.auth});
    }
  }
  if (!replica_errors_.Work(now.monotonic_us)) return false;
  error_ = replica_errors_.failed().empty() ? WhyNotSure() : replica_errors_.failed();
  if (!error_.empty()) return false;
  LogNotice("the Redis replicas have all writes");
  caller_.Answer(clients_, "", now, Doubt());
  return true;
}

// Steps 1 to 4.
bool ExportCutover::IsDrained(Now now) {
  // The leases are wanted from the beginning, so that they do not prolong the pause.
  const bool has_leases = HasLeases(now);
  if (stage_ == Stage::kCatchingUp) {
    if (!AreAcknowledged(/*needs_all_keys=*/false)) return false;
    LogNotice("the cluster is told to refuse writes; CONFIG SET dyn-read-only no undoes that");
    client_.Ask({"CONFIG", "SET", "dyn-read-only", "yes"});
    stage_ = Stage::kFencing;
    until_us_ = now.monotonic_us + kExportCutoverUs;
    fenced_us_ = now.monotonic_us;
    compares_us_ = fenced_us_ + kLeasesComeWithinUs;
    return false;
  }
  if (stage_ == Stage::kFencing && member_.has_peers() && member_.node().ring().has_regions()) {
    stage_ = Stage::kAwaitingRegions;
    drain_.Begin();
  }
  if (stage_ == Stage::kAwaitingRegions) {
    const bool is_over = drain_.IsOver();
    if (!is_over && now.monotonic_us < fenced_us_ + kExportCutoverUs / 2) return false;
    lacks_regions_ = !is_over;
    stage_ = Stage::kAwaitingLeases;
    until_us_ = now.monotonic_us + kExportCutoverUs;
    fenced_us_ = now.monotonic_us;
    compares_us_ = fenced_us_ + kLeasesComeWithinUs;
    client_.Ask({"CONFIG", "SET", "dyn-read-only", "yes"});
    return false;
  }
  if (stage_ != Stage::kDraining) {
    stage_ = Stage::kAwaitingLeases;
    if (!has_leases && now.monotonic_us >= compares_us_) {
      compares_us_ = now.monotonic_us + kComparesAgainUs;
      cluster::Node& node = member_.node();
      for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
        if (node.ring().Owns(node.self(), partition) &&
            !node.leases().Allows(partition, member_.default_levels(), now.monotonic_us))
          node.repair().anti_entropy().schedule().CompareNow(partition, now.monotonic_us);
      }
    }
    // Silent owners neither compare nor give a lease.
    const int64_t patience_us = SilentMembers(member_) > 0 ? 2'000'000 : kExportCutoverUs / 2;
    if (!has_leases && now.monotonic_us < fenced_us_ + patience_us) return false;
    stage_ = Stage::kDraining;
    lacks_leases_ = !has_leases;
    for (RedisReplicas::Replica& replica : replicas_.all()) replica.stream.NoteFunctions();
    for (auto& [id, offset] : awaited_) offset.reset();
  }
  return AreAcknowledged(/*needs_all_keys=*/true);
}

std::string ExportCutover::WhyGiveUp(Now now) const {
  for (const auto& [id, offset] : awaited_) {
    if (std::ranges::count(replicas_.all(), id, &RedisReplicas::Replica::id) == 0)
      return "a replica was lost; this node's log says why";
  }
  if (is_urgent() && stage_ != Stage::kUnfencing && !config_.dyn_read_only)
    return "a client has set dyn-read-only to no";
  return now.monotonic_us > until_us_ ? "the replicas do not catch up" : "";
}

bool ExportCutover::HasLeases(Now now) const {
  if (!member_.has_peers() || !config_.dyn_lone_reads) return true;
  cluster::Node& node = member_.node();
  bool has_all = true;  // each one is asked for
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    if (node.ring().Owns(node.self(), partition))
      has_all &= node.leases().Allows(partition, member_.default_levels(), now.monotonic_us);
  }
  return has_all;
}

// Keys go on expiring behind the fence, which need not be waited for.
bool ExportCutover::AreAcknowledged(bool needs_all_keys) {
  bool are_all = true;
  for (RedisReplicas::Replica& replica : replicas_.all()) {
    const auto awaited = awaited_.find(replica.id);
    if (awaited == awaited_.end()) continue;
    std::optional<uint64_t>& offset = awaited->second;
    if (!offset && (needs_all_keys ? replica.stream.is_idle() : replica.stream.is_close()))
      offset = replicas_.AskForOffset(replica);
    are_all = are_all && offset && replica.acknowledged >= *offset;
  }
  return are_all;
}

// Returns why the replicas may lack a write, as far as that is known by now, or "".
std::string ExportCutover::Doubt() const {
  if (const size_t silent = SilentMembers(member_); silent > 0)
    return std::to_string(silent) +
           " of the members do not answer. If they run, they may still take writes";
  if (lacks_regions_) return "the writes of another region have not all arrived; see INFO regions";
  return lacks_leases_ ? "this node could not make sure that it has all earlier writes; run "
                         "DYN.IMPORT COMPARE"
                       : replica_errors_.unknown();
}

std::string ExportCutover::WhyNotSure() const {
  const std::string doubt = options_.accepts_doubts ? "" : Doubt();
  return doubt.empty() ? "" : doubt + ". Add ACCEPT to go on all the same";
}

}  // namespace cartwheel::server
