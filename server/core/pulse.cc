#include "server/core/pulse.h"

#include <string>
#include <utility>

namespace cartwheel::server {

void Pulse::Inspect(Now now) {
  if (now.monotonic_us - sampled_us_ < kPeriodUs) return;
  const Sample sample = TakeSample(now);
  On(member_.self(), sample, now);
  const std::string talk = EncodeTalk(sample);
  for (const auto& [peer, since_ms] : member_.links()) member_.Tell(peer, talk);
  std::erase_if(history_, [now](const auto& node) {
    return node.second.back().unix_ms < now.unix_ms() - kKeptMs;
  });
}

void Pulse::On(cluster::NodeId node, const Sample& sample, Now now) {
  std::deque<Point>& points = history_[node];
  if (std::ssize(points) >= kKeptMs * 1000 / kPeriodUs) points.pop_front();
  points.push_back({now.unix_ms(), sample});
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
