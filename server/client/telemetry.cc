#include "server/client/telemetry.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace cartwheel::server {
namespace {

// Of one run of a script. A slow log of the default length has no room for more.
constexpr size_t kMostSlowCalls = 128;

// A negative `slow_us` turns the slow log off.
bool IsSlow(int64_t took_us, int64_t slow_us) {
  return slow_us >= 0 && took_us >= slow_us;
}

}  // namespace

std::vector<std::string_view> WithoutSecrets(const Command& command, Args args) {
  std::vector<std::string_view> shown(args.begin(), args.end());
  for (size_t i = 0; i < shown.size(); ++i) {
    if (command.is_secret != nullptr && command.is_secret(args, i)) shown[i] = "(redacted)";
  }
  return shown;
}

void KeepForSlowLog(const Command& command, Args args, PendingCall& call) {
  if (command.HasFlag(kSkipSlowLog)) return;
  command.is_secret == nullptr ? call.args.Add(args) : call.args.Add(WithoutSecrets(command, args));
}

Telemetry::Telemetry(const Config& config, Stopwatch stopwatch, Now now)
    : config_(config), stopwatch_(stopwatch), started_at_(now) {
  ResetStatistics();
}

void Telemetry::ResetStatistics() {
  statistics_ = {};
  hot_keys_ = {};
  statistics_.commands.resize(CommandTable().size());
}

// A script's keys count with each of its calls. An import or export is no use of a key.
void Telemetry::NoteKeys(const Session& session, const Command& command, Args args) {
  if (session.is_own || command.program != Program::kNone) return;
  constexpr size_t kMostKeys = 32;
  KeyIndexesOf(command, args, key_indexes_);
  if (key_indexes_.size() > kMostKeys) {
    key_indexes_.resize(kMostKeys);
    key_indexes_.shrink_to_fit();
  }
  for (const size_t index : key_indexes_) hot_keys_.Note(session.database, args[index]);
}

void Telemetry::CountRefused(const Command* command, std::string_view error) {
  if (command != nullptr) ++statistics_.commands[IndexOf(*command)].rejected_calls;
  statistics_.CountError(error);
}

void Telemetry::NoteReply(const Session& session, const Command& command, Args args, Now now,
                          int64_t took_us, bool has_failed) {
  CountReply(command, now, took_us, has_failed);
  LogIfSlow(session, command, args, now, took_us);
}

void Telemetry::LogIfSlow(const Session& session, const Command& command, Args args, Now now,
                          int64_t took_us) {
  const std::optional<int64_t> gathers_us = session.is_script() ? script_slow_us_ : std::nullopt;
  if (!IsSlow(took_us, gathers_us.value_or(config_.slowlog_log_slower_than)) ||
      command.HasFlag(kSkipSlowLog))
    return;
  SlowLog::ShownArgs shown = SlowLog::Shorten(WithoutSecrets(command, args));
  if (!gathers_us) return LogSlow(session, std::move(shown), took_us, now);
  if (slow_calls_.size() == kMostSlowCalls) slow_calls_.erase(slow_calls_.begin());
  slow_calls_.push_back({took_us, std::move(shown)});
}

void Telemetry::NoteReply(const Session& session, const PendingCall& call, Now now,
                          bool has_failed) {
  if (call.command == nullptr) return;
  const int64_t took_us = lap_us_ - call.began_us;
  CountReply(*call.command, now, took_us, has_failed);
  if (!IsSlow(took_us, config_.slowlog_log_slower_than)) return;
  for (size_t at = 0; at < call.args.end();) {
    SlowLog::ShownArgs args = slow_log_.TakeSpareArgs();
    at = call.args.Show(at, args);
    LogSlow(session, std::move(args), took_us, now);
  }
}

void Telemetry::CountReply(const Command& command, Now now, int64_t took_us, bool has_failed) {
  CommandStatistics& counters = statistics_.commands[IndexOf(command)];
  counters.microseconds += took_us;
  if (has_failed) ++counters.failed_calls;
  if (config_.latency_tracking) counters.Latency().Record(took_us);
  if (config_.latency_monitor_threshold > 0)
    NoteDuration(command.HasFlag(kFast) ? "fast-command" : "command", took_us, now);
}

void Telemetry::LogSlow(const Session& session, SlowLog::ShownArgs args, int64_t took_us, Now now) {
  slow_log_.Add(now.unix_s(), took_us, std::move(args), session.endpoint.address,
                session.settings.name, config_.slowlog_max_len);
}

std::vector<Telemetry::ScriptCall> Telemetry::TakeSlowCalls() {
  script_slow_us_.reset();
  return std::exchange(slow_calls_, {});
}

void Telemetry::LogSlowCall(ScriptCall call, Now now) {
  slow_log_.Add(now.unix_s(), call.took_us, std::move(call.args), kScriptAddress, "",
                config_.slowlog_max_len);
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
  hot_keys_.Tick(ops_rate_.per_second(), now.monotonic_us);
}

}  // namespace cartwheel::server
