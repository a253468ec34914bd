#include "server/client/telemetry.h"

#include <memory>
#include <string>

namespace cartwheel::server {

std::vector<std::string_view> WithoutSecrets(const Command& command, Args args) {
  std::vector<std::string_view> shown(args.begin(), args.end());
  for (size_t i = 0; i < shown.size(); ++i) {
    if (command.is_secret != nullptr && command.is_secret(args, i)) shown[i] = "(redacted)";
  }
  return shown;
}

Telemetry::Telemetry(const Config& config, Stopwatch stopwatch, Now now)
    : config_(config), stopwatch_(stopwatch), started_at_(now) {
  ResetStatistics();
}

void Telemetry::ResetStatistics() {
  statistics_ = {};
  statistics_.commands.resize(CommandTable().size());
}

void Telemetry::CountRefused(const Command* command, std::string_view error) {
  if (command != nullptr) ++statistics_.commands[IndexOf(*command)].rejected_calls;
  statistics_.CountError(error);
}

void Telemetry::NoteReply(const Session& session, const Command& command, Args args, Now now,
                          int64_t took_us, bool has_failed) {
  CommandStatistics& counters = statistics_.commands[IndexOf(command)];
  counters.microseconds += took_us;
  if (has_failed) ++counters.failed_calls;
  if (config_.latency_tracking) {
    if (counters.latency == nullptr) counters.latency = std::make_unique<DurationHistogram>();
    counters.latency->Record(took_us);
  }
  if (IsSlow(took_us) && !command.HasFlag(kSkipSlowLog)) {
    slow_log_.Add(now.unix_s(), took_us, WithoutSecrets(command, args), session.endpoint.address,
                  session.settings.name, config_.slowlog_max_len);
  }
  if (config_.latency_monitor_threshold > 0)
    NoteDuration(command.HasFlag(kFast) ? "fast-command" : "command", took_us, now);
}

void Telemetry::NoteReply(const Session& session, const PendingCall& call, Now now,
                          bool has_failed) {
  if (call.command == nullptr) return;
  const int64_t took_us = lap_us_ - call.began_us;
  const std::vector<std::string> shown =
      IsSlow(took_us) ? call.args.Shown() : std::vector<std::string>();
  const std::vector<std::string_view> args(shown.begin(), shown.end());
  NoteReply(session, *call.command, args, now, took_us, has_failed);
}

void Telemetry::NoteDuration(std::string_view event, int64_t took_us, Now now) {
  const int64_t threshold_ms = config_.latency_monitor_threshold;
  if (threshold_ms > 0 && took_us / 1000 >= threshold_ms)
    latency_monitor_.Add(event, now.unix_s(), took_us / 1000);
}

void Telemetry::SampleRates(Now now) {
  ops_rate_.Sample(statistics_.total_commands_processed, now.monotonic_us);
  input_rate_.Sample(statistics_.total_net_input_bytes, now.monotonic_us);
  output_rate_.Sample(statistics_.total_net_output_bytes, now.monotonic_us);
}

}  // namespace cartwheel::server
