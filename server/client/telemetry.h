// What the server counts and remembers for INFO, SLOWLOG, LATENCY, DYN.HOTKEYS and DYN.CONFLICTS.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "server/client/session.h"
#include "server/config/config.h"
#include "server/stats/conflict_log.h"
#include "server/stats/hot_keys.h"
#include "server/stats/latency_monitor.h"
#include "server/stats/slow_log.h"
#include "server/stats/statistics.h"
#include "server/table/command.h"
#include "server/text/now.h"

namespace cartwheel::server {

// Returns the arguments with secrets, such as passwords, redacted for MONITOR and SLOWLOG.
std::vector<std::string_view> WithoutSecrets(const Command& command, Args args);
// Keeps the arguments of a command that waits for other nodes, if SLOWLOG may show them.
void KeepForSlowLog(const Command& command, Args args, PendingCall& call);

class Telemetry {
 public:
  // Returns a monotonic time in microseconds. Unlike `Now`, it advances during a turn.
  using Stopwatch = int64_t (*)();

  // `config` must outlive this object.
  Telemetry(const Config& config, Stopwatch stopwatch, Now now);

  Stopwatch stopwatch() const { return stopwatch_; }
  // Reads the stopwatch and remembers the time. The end of one command counts as the start of the
  // next, so timing a command costs only one reading.
  int64_t Lap() { return lap_us_ = stopwatch_(); }
  int64_t lap_us() const { return lap_us_; }

  void CountCall(const Command& command) {
    ++statistics_.total_commands_processed;
    ++statistics_.commands[IndexOf(command)].calls;
  }
  void CountKeys(const Session& session, const Command& command, Args args) {
    if (hot_keys_.IsSampled()) [[unlikely]]
      NoteKeys(session, command, args);
  }
  // Counts a request that was rejected before it ran. `command` is nullptr for an unknown command.
  void CountRefused(const Command* command, std::string_view error);
  // Records a finished command in the command statistics, SLOWLOG and LATENCY. If the reply is an
  // error, the caller counts its code with statistics().CountError.
  void NoteReply(const Session& session, const Command& command, Args args, Now now,
                 int64_t took_us, bool has_failed);
  // The same, for a command that has waited for other nodes. Call Lap first: the duration runs from
  // `call.began_us` to that reading.
  void NoteReply(const Session& session, const PendingCall& call, Now now, bool has_failed);
  // The two halves of NoteReply. A client that blocks is counted at once, and logged when served.
  void CountReply(const Command& command, Now now, int64_t took_us, bool has_failed);
  void LogIfSlow(const Session& session, const Command& command, Args args, Now now,
                 int64_t took_us);
  // Reports the duration of an event, such as a commit, to the LATENCY monitor.
  void NoteDuration(std::string_view event, int64_t took_us, Now now);

  // In a cluster, the calls of a script belong in the SLOWLOG of its client's node. Between these
  // two functions the calls that take `slow_us` or more are gathered, and not logged. TakeSlowCalls
  // returns the latest ones.
  struct ScriptCall {
    int64_t took_us = 0;
    SlowLog::ShownArgs args;
  };
  void GatherSlowCalls(int64_t slow_us) { script_slow_us_ = slow_us; }
  std::vector<ScriptCall> TakeSlowCalls();
  void LogSlowCall(ScriptCall call, Now now);

  // Samples the commands and bytes per second for INFO. Called ten times a second.
  void SampleRates(Now now);
  // Implements CONFIG RESETSTAT.
  void ResetStatistics();

  Statistics& statistics() { return statistics_; }
  SlowLog& slow_log() { return slow_log_; }
  LatencyMonitor& latency_monitor() { return latency_monitor_; }
  ConflictLog& conflicts() { return conflicts_; }
  HotKeys& hot_keys() { return hot_keys_; }
  Now started_at() const { return started_at_; }
  double ops_per_second() const { return ops_rate_.per_second(); }
  double input_bytes_per_second() const { return input_rate_.per_second(); }
  double output_bytes_per_second() const { return output_rate_.per_second(); }

 private:
  void NoteKeys(const Session& session, const Command& command, Args args);
  void LogSlow(const Session& session, SlowLog::ShownArgs args, int64_t took_us, Now now);

  const Config& config_;
  Stopwatch stopwatch_;
  int64_t lap_us_ = 0;
  Now started_at_;
  Statistics statistics_;
  SlowLog slow_log_;
  std::optional<int64_t> script_slow_us_;
  std::vector<ScriptCall> slow_calls_;
  LatencyMonitor latency_monitor_;
  ConflictLog conflicts_;
  HotKeys hot_keys_;
  std::vector<size_t> key_indexes_;  // scratch, reused
  Rate ops_rate_;
  Rate input_rate_;
  Rate output_rate_;
};

}  // namespace cartwheel::server
