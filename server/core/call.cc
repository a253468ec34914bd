// The call of one command: its handler or operation, and what it leaves in statistics, SLOWLOG,
// LATENCY and MONITOR.
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "server/config/config_table.h"
#include "server/core/server.h"
#include "server/core/step_runner.h"
#include "server/peers/gateway.h"
#include "server/table/handlers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::vector<std::string_view> WithoutSecrets(const Command& command, Args args) {
  std::vector<std::string_view> shown(args.begin(), args.end());
  for (size_t i = 0; i < shown.size(); ++i) {
    if (command.is_secret != nullptr && command.is_secret(args, i)) shown[i] = "(redacted)";
  }
  return shown;
}

// Redis shows the path of a Unix socket without the port that CLIENT LIST gives it.
std::string MonitorAddress(const Peer& peer) {
  if (!peer.unix_socket) return peer.address;
  return "unix:" + peer.address.substr(0, peer.address.rfind(':'));
}

}  // namespace

void Server::Call(Session& session, const Command& command, Args args, Now now) {
  const size_t begin = session.output.size();
  // What a script did since its last command is the script's.
  const int64_t started_us = session.is_script() ? options_.stopwatch_us() : stopwatch_read_us_;
  const uint64_t slot = session.next_slot;
  if (WantsDurable(session, command)) store_.SyncNextCommit();
  if ((command.flags & kBlocking) != 0) session.blocked_in.assign(args.begin(), args.end());
  if (session.user != nullptr && !session.user->MayDoAll() &&
      DeniesCall(session, command, args, now)) {
    // That was its reply.
  } else if (session.in_exec && session.exec_reply.is_full() && (command.flags & kReadOnly) != 0) {
    session.writer().Error(TransactionReply::kNotRun);
  } else if (command.parse == nullptr) {
    const Now time = gateway_ == nullptr ? now : gateway_->ClusterTime(now);
    CommandContext context{*this, session, command, args, time, session.writer()};
    command.handler(context);
  } else if (session.view != nullptr) {
    CallInStep(session, command, args, now);
  } else if (gateway_ == nullptr) {
    CallHere(session, command, args, now);
  } else {
    CallInCluster(session, command, args, now);
  }
  if (session.in_exec) session.exec_reply.Add(session.output, begin);
  const bool is_late = session.next_slot != slot;
  if (!is_late && !session.late.empty()) {
    PlaceBehindLate(session, begin, DependsOnCommit(command));
  }
  stopwatch_read_us_ = options_.stopwatch_us();
  // DEBUG SLEEP sleeps behind its turn.
  const int64_t sleeps_us =
      command.HasTrait(kMaySleep) ? std::max(stalled_until_us_ - now.monotonic_us, int64_t{0}) : 0;
  CountCall(command);
  const bool is_paused = steps_->paused() && paused_step_.session == session.id;
  if (is_paused) paused_step_.began_us = started_us;
  if (is_late && !session.late.empty() && session.late.back().command == &command) {
    session.late.back().args.Keep(args);
    session.late.back().began_us = started_us;
  } else if (!is_paused) {
    Account(session, command, args, now, stopwatch_read_us_ - started_us + sleeps_us,
            session.output.size() > begin && session.output[begin] == '-'
                ? std::string_view(session.output).substr(begin + 1)
                : std::string_view());
  }
  // Last, so that a monitor sees its own commands after their replies, and RESET not at all.
  if (monitor_count_ > 0 && (command.flags & (kSkipMonitor | kAdmin)) == 0) {
    FeedMonitors(session, command, args, now);
  }
}

// What the check of a request cannot know: its rights at the time of EXEC, and patterns of SORT.
bool Server::DeniesCall(Session& session, const Command& command, Args args, Now now) {
  std::string error =
      session.in_exec ? access_.WhyDenied(session, command, args, AccessControl::Place::kExec, now)
                      : "";
  const std::string_view option = session.user->DeniedOptionOf(command, args);
  if (error.empty() && !option.empty())
    error = "ERR " + std::string(option) +
            " option of SORT denied due to insufficient ACL permissions.";
  if (!error.empty()) session.writer().Error(error);
  return !error.empty();
}

// A node alone is all the replicas there are; DW still asks for its disk. (In a cluster each write
// asks for itself, wherever its copies are.)
bool Server::WantsDurable(const Session& session, const Command& command) const {
  const bool writes = (command.flags & kWrite) != 0 || IsStep(command);
  if (gateway_ != nullptr || !writes) return false;
  return session.command_levels.value_or(session.levels).dw > 0;
}

// This node is the whole quorum.
void Server::CallHere(Session& session, const Command& command, Args args, Now now) {
  resp::ReplyWriter reply = session.writer();
  const auto parsed = executor_.Parse(command, args, session.database, request_);
  if (!parsed) return reply.Error(parsed.error());
  const size_t reply_began = session.output.size();
  executor_.LetWait(!session.in_exec && !session.is_script());
  executor_.Run(request_, {.unix_ms = now.unix_ms(), .monotonic_us = now.monotonic_us}, reply);
  executor_.LetWait(false);
  if (executor_.waits()) WaitForKeys(session, command, args, now);
  if (auto copy = executor_.TakeSlicedCopy()) {
    BeginCopy(session, {std::move(copy), session.id, "", WantsDurable(session, command)},
              reply_began);
  }
}

void Server::CountCall(const Command& command) {
  ++statistics_.total_commands_processed;
  ++statistics_.commands[IndexOf(command)].calls;
}

// Its time is what the client waited for other nodes, too.
void Server::CountLateReply(const Session& session, const Session::LateReply& reply, bool failed,
                            Now now) {
  if (reply.command == nullptr) return;
  const int64_t took_us = stopwatch_read_us_ - reply.began_us;
  if (failed) ++statistics_.commands[IndexOf(*reply.command)].failed_calls;
  const int64_t slow_us = options_.config.slowlog_log_slower_than;
  std::vector<std::string> shown;
  if (slow_us >= 0 && took_us >= slow_us) shown = reply.args.Shown();
  const std::vector<std::string_view> args(shown.begin(), shown.end());
  Account(session, *reply.command, args, now, took_us, "");
}

void Server::Account(const Session& session, const Command& command, Args args, Now now,
                     int64_t took_us, std::string_view error) {
  const Config& config = options_.config;
  CommandStatistics& counters = statistics_.commands[IndexOf(command)];
  counters.microseconds += took_us;
  if (!error.empty()) {
    ++counters.failed_calls;
    // What a script passes on was counted when its command failed; in a cluster it is here.
    const bool was_counted = std::exchange(error_counted_, false);
    const bool is_counted_later = session.is_script() && gateway_ != nullptr;
    if (!was_counted && !is_counted_later) statistics_.CountError(error);
  }
  if (config.latency_tracking) {
    if (counters.latency == nullptr) counters.latency = std::make_unique<DurationHistogram>();
    counters.latency->Record(took_us);
  }
  if (config.slowlog_log_slower_than >= 0 && took_us >= config.slowlog_log_slower_than &&
      (command.flags & kSkipSlowLog) == 0) {
    slow_log_.Add(now.unix_s(), took_us, WithoutSecrets(command, args), session.peer.address,
                  session.name, config.slowlog_max_len);
  }
  if (config.latency_monitor_threshold > 0 && took_us >= config.latency_monitor_threshold * 1000) {
    latency_monitor_.Add((command.flags & kFast) != 0 ? "fast-command" : "command", now.unix_s(),
                         took_us / 1000);
  }
}

void Server::FeedMonitors(const Session& from, const Command& command, Args args, Now now) {
  std::string micros = std::to_string(now.unix_us % 1'000'000);
  std::string line = std::to_string(now.unix_s()) + '.' + std::string(6 - micros.size(), '0') +
                     micros + " [" + std::to_string(from.database) + ' ' +
                     MonitorAddress(from.peer) + ']';
  for (std::string_view arg : WithoutSecrets(command, args)) {
    line += ' ';
    line += Quoted(arg);
  }
  for (auto& [id, session] : sessions_) {
    if (!session->monitoring || session->silent()) continue;
    session->push_writer().SimpleString(line);
    Touch(*session);
  }
}

}  // namespace cartwheel::server
