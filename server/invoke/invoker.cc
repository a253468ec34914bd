#include "server/invoke/invoker.h"

#include <algorithm>
#include <string>

#include "server/calls/calls.h"
#include "server/client/clients.h"
#include "server/invoke/access_control.h"
#include "server/invoke/pauses.h"
#include "server/peers/member.h"

namespace cartwheel::server {

std::string WhyOptionIsDenied(const Session& session, const Command& command, Args args) {
  const std::string_view option =
      session.user == nullptr ? "" : session.user->DeniedOptionOf(command, args, session.database);
  if (option.empty()) return {};
  return "ERR " + std::string(option) +
         " option of SORT denied due to insufficient ACL permissions.";
}

Invoker::Invoker(const Parts& parts, Executor& executor) : parts_(parts), executor_(executor) {}

Invoker::~Invoker() = default;

void Invoker::Call(Session& session, const Command& command, Args args, Now now) {
  Telemetry& telemetry = parts_.telemetry;
  ReplyQueue& replies = session.replies;
  const size_t begin = replies.Begin();
  const ReplyId last_reply = replies.last_id();
  // A command is timed from the end of the previous one. In a script Lua has run in between, which
  // must not count for this command, so read the stopwatch afresh.
  const int64_t began_us = session.is_script() ? telemetry.stopwatch()() : telemetry.lap_us();
  // Without peers, DW means syncing this commit. In a cluster the write's quorum takes care of DW.
  if (session.AsksForDisk(command) && !parts_.member.has_peers()) parts_.replica.SyncNextCommit();
  if (MayBlock(command, args)) session.blocked_in.assign(args.begin(), args.end());
  CommandContext context{session, command, args, now, session.writer()};
  if (session.user == nullptr || session.user->MayDoAll() || !IsDenied(context)) Run(context);
  if (session.exec.is_running && !session.exec.reply_size.Admit(replies.Begin() - begin)) {
    replies.Drop(begin);
    parts_.clients.CloseForOutput(session, ExecReplySize::kWhyClosed);
  }
  int64_t took_us = telemetry.Lap() - began_us;
  telemetry.CountCall(command);
  telemetry.CountKeys(session, command, args);
  PendingCall* const pending =
      replies.last_id() == last_reply ? nullptr : replies.CallOf(replies.last_id());
  if (pending != nullptr && pending->command == &command) {
    KeepForSlowLog(command, args, *pending);
    pending->began_us = began_us;
  } else if (!context.is_paused) {
    if (command.HasTrait(kMaySleep))
      took_us += std::max<int64_t>(parts_.pauses.stalled_until_us() - now.monotonic_us, 0);
    const std::string_view error = ErrorTextOf(replies.WrittenSince(begin));
    if (session.Is<Blocked>() && MayBlock(command, args)) {
      telemetry.CountReply(command, now, took_us, false);  // it is logged when it is served
    } else {
      telemetry.NoteReply(session, command, args, now, took_us, !error.empty());
    }
    // In a cluster, do not count errors inside a script: its gateway counts the one that it
    // returns.
    if (!error.empty() && !context.is_error_counted &&
        !(session.is_script() && parts_.member.has_peers()))
      telemetry.statistics().CountError(error);
  }
  // Feed monitors last, so that a monitor sees its own commands after their replies, and never its
  // own RESET.
  if (!command.HasFlag(kSkipMonitor | kAdmin))
    parts_.clients.monitors().Feed(session, command, args, now);
}

void Invoker::CallUncounted(Session& session, const Command& command, Args args, Now now) {
  CommandContext context{session, command, args, now, session.writer()};
  Run(context);
}

// Makes the ACL checks that the Dispatcher could not: the user's rights at the time of EXEC, and
// the keys that a SORT pattern names. If the command is denied, writes the error and returns true.
bool Invoker::IsDenied(CommandContext& context) {
  const Session& session = context.session;
  std::string error;
  if (session.exec.is_running)
    error = parts_.access.WhyDenied(session, context.command, context.args,
                                    AccessControl::Place::kExec, context.now);
  if (error.empty()) error = WhyOptionIsDenied(session, context.command, context.args);
  if (!error.empty()) context.reply.Error(error);
  return !error.empty();
}

void Invoker::Run(CommandContext& context) {
  Session& session = context.session;
  const Command& command = context.command;
  if (parts_.clients.tracking().has_clients()) [[unlikely]]
    Track(context);
  if (session.exec.is_running && session.exec.reply_size.is_full() && command.HasFlag(kReadOnly)) {
    context.reply.Error(ExecReplySize::kNotRun);
  } else if (command.parse == nullptr) {
    context.now = parts_.member.ClusterTime(context.now);
    command.handler(context, parts_);
  } else if (session.view != nullptr) {
    RunInView(context);
  } else {
    parts_.calls.Run(session, command, context.args, context.now);
  }
}

// A script that runs at another node does not tell what it reads, so its declared keys are tracked.
// If it reads another key, it runs again at this node (Forward::tracks_reads).
void Invoker::Track(const CommandContext& context) {
  const Command& command = context.command;
  const bool reads =
      command.program != Program::kNone ? parts_.member.has_peers() : command.HasFlag(kReadOnly);
  Session* const reader =
      context.session.is_script() ? parts_.clients.Find(context.session.caller) : &context.session;
  if (reads && reader != nullptr)
    parts_.clients.tracking().NoteRead(*reader, command, context.args);
}

void Invoker::RunInView(CommandContext& context) {
  const auto args = stored_.Of(context.command, context.args, context.session.database);
  if (!args) return context.reply.Error(kKeysPaused.text);
  const auto parsed = executor_.Parse(context.command, *args, context.session.database, request_,
                                      context.session.settings.no_touch);
  if (!parsed) return context.reply.Error(parsed.error());
  const cluster::Time now{.unix_ms = context.now.unix_ms(),
                          .monotonic_us = context.now.monotonic_us};
  executor_.Run(request_, {.view = context.session.view}, {.now = now}, context.reply);
}

Position Invoker::PositionOf(const Command& command) const {
  using enum Position::RestsOn;
  const bool is_on_data = command.HasFlag(kWrite | kReadOnly) || command.parse != nullptr ||
                          command.program != Program::kNone || command.HasTrait(kAfterCommit);
  if (!is_on_data) return {};
  return parts_.clients.PositionOf(parts_.member.HasUncommitted() ? kChanges : kStoredData);
}

}  // namespace cartwheel::server
