#include "server/features/oversight/pulse.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/base/node_name.h"
#include "server/calls/cluster_calls.h"
#include "server/peers/node_driver.h"
#include "server/peers/region_facts.h"

namespace cartwheel::server {

void Pulse::Inspect(Now now) {
  if (now.monotonic_us - sampled_us_ < kPeriodUs) return;
  const Sample sample = TakeSample(now);
  On(member_.self(), sample, now);
  TellAll(sample);
  if (Troubles troubles = TakeTroubles(now); troubles != Troubles()) {
    TellAll(troubles);
    On(member_.self(), std::move(troubles));
  }
  if (const Outlook outlook = TakeOutlook(now); outlook != Outlook()) {
    TellAll(outlook);
    On(member_.self(), outlook);
  }
  std::erase_if(history_, [now](const auto& node) {
    return node.second.back().unix_ms < now.unix_ms() - kKeptMs;
  });
}

void Pulse::TellAll(Talk talk) const {
  const std::string bytes = EncodeTalk(std::move(talk));
  for (const auto& [peer, since_ms] : member_.links()) member_.Tell(peer, bytes);
}

void Pulse::On(cluster::NodeId node, const Sample& sample, Now now) {
  outlooks_.erase(node);
  troubles_.erase(node);
  std::deque<Point>& points = history_[node];
  if (std::ssize(points) >= kKeptMs * 1000 / kPeriodUs) points.pop_front();
  points.push_back({now.unix_ms(), sample});
}

Troubles Pulse::TroublesOfAll(Now now) const {
  const auto add = [](std::vector<Report::Count>& sums, const std::vector<Report::Count>& more) {
    for (const Report::Count& count : more) {
      auto sum = std::ranges::find(sums, count.name, &Report::Count::name);
      if (sum == sums.end()) sum = sums.insert(sum, {count.name});
      sum->times += count.times;
      sum->microseconds = std::max(sum->microseconds, count.microseconds);
    }
  };
  Troubles all;
  for (const auto& [node, troubles] : troubles_) {
    if (!IsRecent(node, now)) continue;
    add(all.faults, troubles.faults);
    add(all.hints, troubles.hints);
    add(all.lags, troubles.lags);
  }
  return all;
}

std::vector<std::pair<cluster::NodeId, Outlook>> Pulse::OutlooksOfAll(Now now) const {
  std::vector<std::pair<cluster::NodeId, Outlook>> all(outlooks_.begin(), outlooks_.end());
  std::erase_if(all, [&](const auto& each) { return !IsRecent(each.first, now); });
  return all;
}

bool Pulse::IsRecent(cluster::NodeId node, Now now) const {
  const auto points = history_.find(node);
  return points != history_.end() &&
         points->second.back().unix_ms >= now.unix_ms() - 2 * kPeriodUs / 1000;
}

Outlook Pulse::TakeOutlook(Now now) {
  uint64_t room = replica_.engine().BytesLeftOnDisk();
  if (const uint64_t limit = config_.max_storage();
      limit > 0 && !config_.memory_only() && config_.eviction_policy == EvictionPolicy::kNoEviction)
    room = std::min(room, limit - std::min(limit, replica_.engine().usage().bytes_in_use));
  forecast_.Add(room, now.monotonic_us);
  const uint64_t writes =
      calls_ == nullptr ? 0 : calls_->coordinator().counts().writes_without_majority;
  return {.writes_without_majority =
              writes - std::min(writes, std::exchange(writes_without_majority_, writes)),
          .full_in_seconds = forecast_.SecondsUntilFull().value_or(0)};
}

Troubles Pulse::TakeTroubles(Now now) {
  Troubles troubles;
  const auto before = std::exchange(faults_, telemetry_.statistics().faults);
  for (const auto& [code, times] : faults_) {
    const uint64_t was = before.contains(code) ? before.at(code) : 0;
    if (times > was) troubles.faults.push_back({std::string(code), times - was});
  }
  if (!member_.has_peers()) return troubles;
  for (const auto& [target, waiting] : member_.node().hints().waiting())
    troubles.hints.push_back({cluster::Text(target), waiting.hints});
  for (const RegionFacts& region : FactsOfOtherRegions(member_, now)) {
    if (region.lag_bytes == 0) continue;
    troubles.lags.push_back(
        {region.name, region.lag_bytes, static_cast<uint64_t>(region.lag_s * 1e6)});
  }
  return troubles;
}

Sample Pulse::TakeSample(Now now) {
  const Statistics& statistics = telemetry_.statistics();
  DurationHistogram durations;
  for (const Command& command : CommandTable()) {
    const auto& latency = statistics.commands[IndexOf(command)].latency;
    if (latency != nullptr && !command.HasFlag(kBlocking)) durations.Add(*latency);
  }
  // CONFIG RESETSTAT makes a total smaller.
  const auto since = [](uint64_t& before, uint64_t total) {
    const uint64_t was = std::exchange(before, total);
    return total >= was ? total - was : total;
  };
  const int64_t span_us = now.monotonic_us - std::exchange(sampled_us_, now.monotonic_us);
  const int64_t p99_us = durations.Since(std::exchange(durations_, durations)).Percentile(99);
  const storage::Usage usage = replica_.engine().usage();
  return {.span_ms = static_cast<uint64_t>(span_us / 1000),
          .commands = since(totals_.commands, statistics.total_commands_processed),
          .errors = since(totals_.errors, statistics.total_error_replies),
          .hits = since(totals_.hits, statistics.keyspace_hits),
          .misses = since(totals_.misses, statistics.keyspace_misses),
          .evicted = since(totals_.evicted, statistics.evicted_keys),
          .p99_us = static_cast<uint64_t>(p99_us),
          .memory = config_.memory_only() ? usage.bytes_in_use : usage.bytes_in_memory,
          .max_memory = config_.max_memory()};
}

}  // namespace cartwheel::server
