// From bytes to executed commands: the checks every request passes, in Redis's order, and the call
// itself.
#include <algorithm>
#include <string>
#include <utility>

#include "resp/lookahead.h"
#include "server/core/server.h"
#include "server/core/step_runner.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/membership_driver.h"
#include "server/table/handlers.h"
#include "server/table/quorum_request.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Redis shows at most this much of an unknown command's arguments.
constexpr size_t kShownArgumentBytes = 128;

// Input that has gathered behind a wait runs in slices of this size. Each slice is a turn and a
// commit of its own.
constexpr size_t kMostInputInATurn = 16UL << 20;

// A command's own name in errors and statistics: "get", "client|id".
std::string WrongArity(const Command& command) {
  return "ERR wrong number of arguments for '" + std::string(command.name) + "' command";
}

std::string UnknownCommand(Args args) {
  std::string shown;
  for (std::string_view arg : args.subspan(1)) {
    if (shown.size() >= kShownArgumentBytes) break;
    const size_t room = kShownArgumentBytes - shown.size();
    shown += '\'';
    shown += ShownInError(arg, room);
    shown += "' ";
  }
  return "ERR unknown command '" + std::string(ShownInError(args[0], kShownArgumentBytes)) +
         "', with args beginning with: " + shown;
}

std::string UnknownSubcommand(Args args) {
  std::string container(args[0]);
  for (char& c : container) c = static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return "ERR unknown subcommand '" + std::string(ShownInError(args[1], kShownArgumentBytes)) +
         "'. Try " + container + " HELP.";
}

bool RunsWhileBusy(const Command& command, Args args) {
  return command.HasFlag(kAllowBusy) &&
         (command.allows_busy == nullptr || command.allows_busy(args));
}

// A browser tricked into posting to this port would otherwise run the lines of its body.
bool IsHttp(std::string_view word) {
  return EqualsIgnoreCase(word, "post") || EqualsIgnoreCase(word, "host:");
}

// ASKING is about the command behind it; about a whole transaction if that is MULTI.
void EndAsking(Session& session) {
  const bool said_now =
      session.last_command != nullptr && session.last_command->HasTrait(kAboutNextCommand);
  if (!session.in_transaction && !said_now) session.asking = false;
}

}  // namespace

bool Server::DependsOnCommit(const Command& command) {
  return command.parse != nullptr || IsStep(command) ||
         (command.flags & (kWrite | kReadOnly)) != 0 || command.HasTrait(kAfterCommit);
}

size_t Server::RunRequests(Session& session, std::string_view input, Now now) {
  size_t used = 0;
  size_t prefetched_until = 0;
  stopwatch_read_us_ = options_.stopwatch_us();
  while (used < input.size() && !session.closing() && !session.waiting()) {
    // A client that does not read what it asked for is not served further until it does.
    if (OwesTooMuch(session)) {
      Hold(session);
      break;
    }
    if (used >= kMostInputInATurn) {
      session.postponed = true;
      Hold(session);
      next_wake_us_ = now.monotonic_us;
      break;
    }
    if (used != 0 && used >= prefetched_until) {
      prefetched_until = used + PrefetchKeys(session, input.substr(used));
    }
    // An import's payload is longer than the longest string in it.
    const resp::RequestLimits limits{
        .max_bulk_bytes = session.is_own ? SIZE_MAX : options_.config.proto_max_bulk_len,
        .authenticated = !MustAuthenticate(session)};
    auto status = session.parser.Parse(input.substr(used), limits);
    if (status == resp::RequestParser::Status::kIncomplete) break;
    if (status == resp::RequestParser::Status::kError) {
      Reject(session, nullptr, session.parser.error());
      Close(session, session.parser.error(), true);
      return input.size();
    }
    Args args = session.parser.args();
    if (!args.empty() && Dispatch(session, args, now) == Outcome::kPostponed) {
      session.postponed = true;
      Hold(session);
      break;
    }
    used += session.parser.consumed();
  }
  return used;
}

// Between two requests of a pipeline: lets the processor fetch what the next ones will look at, all
// at once, where each by itself would wait for it.
size_t Server::PrefetchKeys(const Session& session, std::string_view input) {
  constexpr size_t kRequestsAhead = 16;
  const size_t bytes = resp::LookAhead(input, kRequestsAhead, arguments_ahead_);
  keys_ahead_.clear();
  for (const std::string_view key : arguments_ahead_)
    keys_ahead_.push_back({session.database, key});
  store_.Prefetch(keys_ahead_);
  if (!store_.pages().has_any() || gateway_ != nullptr) return bytes;
  store_.PrefetchPages([&](size_t key, cluster::Type type) {
    const std::string_view first = resp::ArgumentBehind(input, arguments_ahead_[key]);
    const std::string_view second = resp::ArgumentBehind(input, first);
    return type == cluster::Type::kSortedSet && !second.empty() ? second : first;  // as of ZADD
  });
  return bytes;
}

// One request, and which replies CLIENT REPLY SKIP swallows: those of the one behind it, whatever
// becomes of it.
Server::Outcome Server::Dispatch(Session& session, Args args, Now now) {
  using Mode = Session::ReplyMode;
  if (session.reply_mode == Mode::kSkipNext) session.reply_mode = Mode::kSkip;
  const Outcome outcome = Route(session, args, now);
  if (session.reply_mode == Mode::kSkip) {
    session.reply_mode = outcome == Outcome::kPostponed ? Mode::kSkipNext : Mode::kOn;
  }
  if (outcome == Outcome::kDone) EndAsking(session);
  return outcome;
}

Server::Outcome Server::Route(Session& session, Args args, Now now) {
  const Command* command = FindCommand(args[0]);
  if (command != nullptr && command->HasTrait(kWrapsCommand) && !session.command_levels &&
      !session.user->Check(*command, args)) {
    const auto request = ParseQuorumRequest(args, session.levels);
    // All else, and what is wrong with it, is the handler's to say.
    if (request && !request->command.empty()) return RouteWithLevels(session, *request, now);
  }
  const bool subcommand = command != nullptr && IsContainer(*command) && args.size() > 1;
  if (subcommand) command = FindSubcommand(*command, args[1]);
  session.last_command = command;
  if (command == nullptr) {
    if (IsHttp(args[0])) {
      Close(session, "possible cross protocol attack: an HTTP request", false);
    } else {
      Reject(session, nullptr, subcommand ? UnknownSubcommand(args) : UnknownCommand(args));
    }
    return Outcome::kDone;
  }
  session.survey = AfterAsking(session.survey, *command);
  if (const std::string error = WhyNot(session, *command, args, now); !error.empty()) {
    Reject(session, command, error);
    // Redis shows EXEC to monitors whatever becomes of it.
    if (command->HasTrait(kRunsQueue) && monitor_count_ > 0)
      FeedMonitors(session, *command, args, now);
    return Outcome::kDone;
  }
  // The item that such a command takes would be lost with a client that is gone.
  if (session.input_ended && (command->flags & kBlocking) != 0 && !session.in_transaction) {
    Close(session, "disconnected before its blocking request began", true);
    return Outcome::kDone;
  }
  if (MustPostpone(session, *command) || MustAwaitScript(*command, args, now)) {
    return Outcome::kPostponed;
  }
  if (session.in_transaction && !command->HasTrait(kNotQueued)) {
    Enqueue(session, *command, args);
  } else if (gateway_ == nullptr && store_.pages().has_any() &&
             MustAwaitPages(session, *command, args)) {
    return Outcome::kPostponed;
  } else if (MustFollowLate(session, *command, args)) {
    session.waits_for_late = true;
    ReplyLater(session, INT64_MAX, "");
    return Outcome::kPostponed;
  } else {
    RunCommand(session, *command, args, now);
  }
  return Outcome::kDone;
}

// The command behind DYN.QUORUM, in every respect as if it stood alone.
Server::Outcome Server::RouteWithLevels(Session& session, const QuorumRequest& request, Now now) {
  session.command_levels = request.levels;
  const Outcome outcome = Route(session, request.command, now);
  session.command_levels.reset();
  return outcome;
}

// The error that keeps the command from running, or empty. The order is Redis's.
std::string Server::WhyNot(Session& session, const Command& command, Args args, Now now) {
  const bool runs = command.parse != nullptr || command.handler != nullptr;
  if (!runs || !ArityMatches(command, args.size())) return WrongArity(command);
  if (MustAuthenticate(session) && (command.flags & kNoAuthNeeded) == 0) {
    return std::string(kNoAuth);
  }
  if (!session.user->MayDoAll()) {
    std::string error =
        access_.WhyDenied(session, command, args, AccessControl::Place::kRequest, now);
    if (!error.empty()) return error;
  }
  if (is_loading_ && (command.flags & kLoading) == 0 && !session.is_own) {
    return "LOADING Redis is loading the dataset in memory";
  }
  if (!is_formed() && (command.flags & (kWrite | kReadOnly | kMayReplicate)) != 0) {
    return members_->WhyUnformed();
  }
  if (keeps_out() && (command.flags & (kWrite | kReadOnly | kMayReplicate)) != 0) {
    return "CLUSTERDOWN nothing was done: " + DescribeTwin(twin_at_);
  }
  if (steps_->paused() && !RunsWhileBusy(command, args)) return std::string(steps_->WhyBusy());
  if (session.in_transaction && (command.flags & kNoMulti) != 0) {
    return "ERR Command not allowed inside a transaction";
  }
  if (options_.config.cluster_redirect && !session.is_own) {
    if (std::string where = WhyElsewhere(session, command, args); !where.empty()) return where;
  }
  if (options_.config.memory_only() && WantsDurable(session, command)) {
    return "NOREPLICAS DW was asked for, and this node keeps its data in memory only (save \"\"); "
           "nothing was done";
  }
  if (std::string error = WhyNoRoom(session, command, args, now); !error.empty()) return error;
  if (session.subscribed() && session.protocol == resp::Protocol::kResp2 &&
      !command.HasTrait(kWhileSubscribed)) {
    return "ERR Can't execute '" + std::string(command.name) +
           "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "
           "context";
  }
  // Redis's word for a monitor, which it serves like a replica.
  if (session.monitoring && (command.flags & (kWrite | kReadOnly | kMayReplicate)) != 0) {
    return "ERR Replica can't interact with the keyspace";
  }
  return {};
}

std::string Server::WhyNoRoom(const Session& session, const Command& command, Args args, Now now) {
  if (OutOfMemoryFor(session, command, now)) {
    return "OOM command not allowed when used memory > 'maxmemory'.";
  }
  if (OutOfStorageFor(session, command, args, now)) {
    return "OOM command not allowed when used storage > 'maxstorage'.";
  }
  return {};
}

void Server::CountRefused(const Command* command, std::string_view error) {
  if (command != nullptr) ++statistics_.commands[IndexOf(*command)].rejected_calls;
  statistics_.CountError(error);
}

void Server::Enqueue(Session& session, const Command& command, Args args) {
  // What is known to fail is not kept.
  if (!session.transaction_failed && !session.watched_key_changed) {
    for (std::string_view arg : args) session.queued_bytes += arg.size();
    session.queue.push_back(
        {&command, std::vector<std::string>(args.begin(), args.end()), session.command_levels});
  }
  const size_t begin = session.output.size();
  if (!session.silent()) session.output.append("+QUEUED\r\n");
  if (!session.late.empty()) PlaceBehindLate(session, begin, false);
  Touch(session);
}

// `command` is null for what is none. An EXEC that may not run ends its transaction.
void Server::Reject(Session& session, const Command* command, std::string_view error) {
  if (command != nullptr) ++statistics_.commands[IndexOf(*command)].rejected_calls;
  std::string text(error);
  if (command != nullptr && command->HasTrait(kRunsQueue)) {
    ResetTransaction(session);
    if (!IsRedirection(text)) {
      if (text.starts_with("ERR ")) text.erase(0, 4);
      text.insert(0, "EXECABORT Transaction discarded because of: ");
    }
  } else if (session.in_transaction) {
    session.transaction_failed = true;
  }
  statistics_.CountError(text);
  const size_t begin = session.output.size();
  if (!session.silent()) session.writer().Error(text);
  if (!session.late.empty()) PlaceBehindLate(session, begin, false);
  Touch(session);
}

// One command with everything around it that concerns the client: CLIENT REPLY, the turn's commit.
void Server::RunCommand(Session& session, const Command& command, Args args, Now now) {
  const size_t begin = session.output.size();
  const size_t noted = session.data_replies.size();
  const bool was_silent = session.silent();
  session.replying = true;
  Call(session, command, args, now);
  const bool silent = command.HasTrait(kRunsQueue) ? was_silent : session.silent();
  if (silent) {
    session.output.resize(begin);
    session.data_replies.resize(noted);
    session.waiting_reply.clear();  // the one that WAIT gives later
  } else if (DependsOnCommit(command) && session.output.size() > begin &&
             session.data_replies.size() == noted) {  // in a cluster EXEC's elements are noted each
    session.data_replies.push_back({begin, session.output.size(), HasUncommitted()});
  }
  EndReply(session);
  Touch(session);
  if (!changed_keys_.empty()) ServeWaiting(now);
}

// What the client was sent besides, while its reply was made, follows it.
void Server::EndReply(Session& session) {
  if (!session.exec_rest.empty()) return;
  session.replying = false;
  if (session.pushes.empty()) return;
  session.Append(std::exchange(session.pushes, {}));
  Touch(session);
}

}  // namespace cartwheel::server
