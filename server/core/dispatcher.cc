#include "server/core/dispatcher.h"

#include <algorithm>
#include <utility>

#include "resp/lookahead.h"
#include "server/blocks/block_runner.h"
#include "server/blocks/scripts.h"
#include "server/blocks/transactions.h"
#include "server/calls/calls.h"
#include "server/client/clients.h"
#include "server/core/redirect.h"
#include "server/execute/stored_args.h"
#include "server/invoke/access_control.h"
#include "server/invoke/client_words.h"
#include "server/invoke/lifecycle.h"
#include "server/invoke/pauses.h"
#include "server/invoke/select.h"
#include "server/invoke/space_limits.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/member.h"
#include "server/text/errors.h"
#include "server/text/log.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Redis shows at most this much of an unknown command's arguments.
constexpr size_t kShownArgumentBytes = 128;

// A client's buffered input runs in slices of at most this size, each in its own turn and commit.
constexpr size_t kMostInputInATurn = 16UL << 20;

// Returns Redis's arity error. It uses the name from the command table, such as "client|id".
std::string WrongArity(const Command& command) {
  return "ERR wrong number of arguments for '" + std::string(command.name) + "' command";
}

std::string UnknownCommand(Args args) {
  const std::string name(ShownInError(args[0], kShownArgumentBytes));
  if (const std::string_view missing = MissingModuleOf(ToLower(name)); !missing.empty())
    return "ERR unknown command '" + name + "', as Cartwheel has no " + std::string(missing);
  std::string shown;
  for (std::string_view arg : args.subspan(1)) {
    if (shown.size() >= kShownArgumentBytes) break;
    const size_t room = kShownArgumentBytes - shown.size();
    shown += '\'';
    shown += ShownInError(arg, room);
    shown += "' ";
  }
  return "ERR unknown command '" + name + "', with args beginning with: " + shown;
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

// Whether the word comes from an HTTP request. Such a connection is closed: a browser that was
// tricked into posting to this port would otherwise run the lines of its body as commands.
bool IsHttp(std::string_view word) {
  return EqualsIgnoreCase(word, "post") || EqualsIgnoreCase(word, "host:");
}

// Ends ASKING and CLIENT CACHING after the one command that they apply to. If that command is
// MULTI, they last for the whole transaction.
void EndNextCommand(Session& session) {
  const bool said_now =
      session.last_command != nullptr && session.last_command->HasTrait(kAboutNextCommand);
  if (!session.transaction.is_open && !said_now)
    session.settings.asking = session.tracking.is_next_special = false;
}

}  // namespace

// ---- input

void Dispatcher::Receive(Session& session, std::string_view bytes, Now now) {
  if (session.input.empty() && !session.held_back()) {
    session.input.Append(bytes.substr(RunRequests(session, bytes, now)));
    return;
  }
  session.input.Append(bytes);
  if (!session.held_back()) ResumeInput(session, now);
}

// Commands queued by MULTI count as input too, or a client could queue them without limit.
void Dispatcher::LimitInput(Session& session) {
  const size_t gathered = session.input.size() + session.transaction.queued_bytes;
  if (gathered <= parts_.config.client_query_buffer_limit || session.is_own) return;
  ++parts_.telemetry.statistics().client_query_buffer_limit_disconnections;
  const char* const why = session.Is<MustRead>() ? "it does not read its replies"
                          : session.held_back()  ? "it sends on behind a request that waits"
                                                 : "its request or transaction is too large";
  LogWarning("client " + session.endpoint.address + " closed: " + why + " (" +
             std::to_string(gathered) + " bytes wait, see client-query-buffer-limit)");
  parts_.clients.Close(session, "", false);
}

void Dispatcher::EndOfInput(Session& session, Now now) {
  session.input_ended = true;
  if (session.IsBlocked(/*is_paused=*/false, now)) parts_.calls.Unblock(session, "");
  session.held_back() ? EndIfBlocked(session, now) : ResumeInput(session, now);
}

// Sessions resume in the order in which they began to wait. One whose request still cannot run
// begins to wait again.
void Dispatcher::Wake(Now now) {
  Clients& clients = parts_.clients;
  if (parts_.pauses.is_stalled() || !clients.TakeWakeUp(now)) return;
  for (Session* const session : clients.Held()) {
    if (!clients.Wake(*session, now)) continue;
    if (session->exec.is_unfinished()) {
      clients.tracking().ReadFeed();  // the writes so far are not this client's
      parts_.transactions.Resume(*session, now);
      EndReply(*session);
    }
    clients.Send(*session);  // even without output: the event loop must resume reading
    if (!session->held_back()) ResumeInput(*session, now);
  }
}

void Dispatcher::ResumeInput(Session& session, Now now) {
  if (session.closing()) return;
  parts_.clients.Touch(session);
  session.input.Consume(RunRequests(session, session.input.bytes(), now));
  session.input.Expect(session.parser.bytes_needed());
  if (!session.input_ended) return;
  if (session.held_back()) return EndIfBlocked(session, now);
  if (session.replies.awaited() == 0) parts_.clients.Close(session, "", true);
}

// Closes a blocked session whose input has ended, since the client may be gone. Redis likewise runs
// the requests up to the first one that blocks, and drops the rest. A request that this node only
// delays still runs. ClusterCalls::EndBlocking handles calls that block at other nodes.
void Dispatcher::EndIfBlocked(Session& session, Now now) {
  if (!session.Is<AwaitsCalls>() && session.IsBlocked(parts_.pauses.is_paused(), now))
    parts_.clients.Close(session, "disconnected while its request waited", true);
}

// Runs requests from `input` until the session must wait. Returns the number of bytes consumed.
size_t Dispatcher::RunRequests(Session& session, std::string_view input, Now now) {
  Clients& clients = parts_.clients;
  size_t used = 0;
  size_t prefetched_until = 0;
  parts_.telemetry.Lap();
  while (used < input.size() && !session.closing() && !session.held_back()) {
    if (clients.HasTooManyUnsent(session)) {
      clients.Hold(session, MustRead{});
      break;
    }
    if (used >= kMostInputInATurn) {
      clients.Hold(session, Postponed{});
      clients.WakeAt(now.monotonic_us);
      break;
    }
    // Calls that have to wait would not find their keys in the cache any more.
    if (used != 0 && used >= prefetched_until && !session.order.has_waiting)
      prefetched_until = used + PrefetchKeys(session, input.substr(used));
    // Internal clients have no size limit: an import's payload may exceed proto-max-bulk-len.
    const resp::RequestLimits limits{
        .max_bulk_bytes = session.is_own ? SIZE_MAX : parts_.config.proto_max_bulk_len,
        .authenticated = !session.must_authenticate() && !session.is_of_sentinel};
    const auto status = session.parser.Parse(input.substr(used), limits);
    if (status == resp::RequestParser::Status::kIncomplete) break;
    if (status == resp::RequestParser::Status::kError) {
      Reject(session, nullptr, session.parser.error());
      clients.Close(session, session.parser.error(), true);
      return input.size();
    }
    const Args args = session.parser.args();
    // As in Redis, an empty line counts as the request whose reply is skipped.
    if (args.empty() && session.reply_mode == ReplyMode::kSkipNext)
      session.reply_mode = ReplyMode::kOn;
    session.has_next_request = used + session.parser.consumed() < input.size();
    if (!args.empty() && Dispatch(session, args, now) == Fate::kStays) break;
    used += session.parser.consumed();
  }
  return used;
}

// Prefetches the keys of a pipeline's next requests into the CPU cache, so that their cache misses
// overlap. Returns how many bytes of `input` these requests take.
size_t Dispatcher::PrefetchKeys(const Session& session, std::string_view input) {
  constexpr size_t kRequestsAhead = 16;
  const size_t bytes = resp::LookAhead(input, kRequestsAhead, arguments_ahead_);
  keys_ahead_.clear();
  for (const std::string_view key : arguments_ahead_)
    keys_ahead_.push_back({session.database, key});
  parts_.replica.prefetcher().Prefetch(keys_ahead_);
  parts_.replica.prefetcher().PrefetchPagesOfCommands([&](size_t key) {
    const std::string_view first = resp::ArgumentBehind(input, arguments_ahead_[key]);
    return std::array{first, resp::ArgumentBehind(input, first)};
  });
  return bytes;
}

// ---- one request

// Routes one request, and applies CLIENT REPLY SKIP to it even if the request is rejected.
Dispatcher::Fate Dispatcher::Dispatch(Session& session, Args args, Now now) {
  if (session.reply_mode == ReplyMode::kSkipNext) session.reply_mode = ReplyMode::kSkip;
  const Fate fate = Route(session, args, now);
  if (session.reply_mode == ReplyMode::kSkip)
    session.reply_mode = fate == Fate::kStays ? ReplyMode::kSkipNext : ReplyMode::kOn;
  if (session.settings.is_replica) session.reply_mode = ReplyMode::kOff;
  if (fate == Fate::kConsumed && (session.settings.asking || session.tracking.is_next_special))
    EndNextCommand(session);
  return fate;
}

Dispatcher::Fate Dispatcher::Route(Session& session, Args args, Now now) {
  if (parts_.config.renamed_commands.empty() || session.is_own) [[likely]]
    return RouteNamed(session, args, now);
  std::vector<std::string_view> words;
  const Args named = InWordsOfTable(parts_.config.renamed_commands, args, words);
  if (!named.empty()) return RouteNamed(session, named, now);
  session.last_command = nullptr;
  Reject(session, nullptr, UnknownCommand(args));
  return Fate::kConsumed;
}

Dispatcher::Fate Dispatcher::RouteNamed(Session& session, Args args, Now now) {
  Clients& clients = parts_.clients;
  const auto at_its_port = [&session](const Command* found) {
    const bool is_hidden =
        session.is_of_sentinel && found != nullptr && !found->HasTrait(kAtSentinelPort);
    return is_hidden ? nullptr : found;
  };
  const Command* command = at_its_port(FindCommand(args[0]));
  if (command != nullptr && command->HasTrait(kWrapsCommand) && !session.command_levels &&
      !session.user->Check(*command, args, session.database)) {
    const auto request = ParseQuorumRequest(args, session.levels);
    // Run a command that DYN.QUORUM wraps. Other forms of DYN.QUORUM, and errors, go to its
    // handler.
    if (request && !request->command.empty()) return RouteWithLevels(session, *request, now);
  }
  const bool subcommand = command != nullptr && IsContainer(*command) && args.size() > 1;
  if (subcommand) command = at_its_port(FindSubcommand(*command, args[1]));
  session.last_command = command;
  if (command == nullptr) {
    if (IsHttp(args[0])) {
      clients.Close(session, "possible cross protocol attack: an HTTP request", false);
    } else {
      Reject(session, nullptr, subcommand ? UnknownSubcommand(args) : UnknownCommand(args));
    }
    return Fate::kConsumed;
  }
  if (session.survey != Survey::kIsNone) session.survey = AfterAsking(session.survey, *command);
  if (const std::string error = WhyNot(session, *command, args, now); !error.empty()) {
    Reject(session, command, error);
    // Redis shows even a rejected EXEC to monitors.
    if (command->HasTrait(kRunsQueue)) clients.monitors().Feed(session, *command, args, now);
    return Fate::kConsumed;
  }
  // Do not begin a blocking command if the client may be gone: the popped item would be lost.
  if (session.input_ended && MayBlock(*command, args) && !session.transaction.is_open) {
    clients.Close(session, "disconnected before its blocking request began", true);
    return Fate::kConsumed;
  }
  const bool only_reads =
      parts_.pauses.is_paused() && parts_.scripts.OnlyReads(session, *command, args);
  if (parts_.pauses.Postpones(session, *command, only_reads) ||
      ((command->acl & kAclScripting) != 0 && parts_.scripts.MustAwait(*command, args, now))) {
    clients.Hold(session, Postponed{});
    return Fate::kStays;
  }
  if (session.transaction.is_open && !command->HasTrait(kNotQueued)) {
    Enqueue(session, *command, args);
  } else if (parts_.calls.HoldIfNeeded(session, *command, args) ||
             turn_.HoldIfNeeded(session, *command, now)) {
    return Fate::kStays;
  } else {
    RunCommand(session, *command, args, now);
  }
  return Fate::kConsumed;
}

// Runs the command that DYN.QUORUM wraps like any other request, but with the given quorums.
Dispatcher::Fate Dispatcher::RouteWithLevels(Session& session, const QuorumRequest& request,
                                             Now now) {
  session.command_levels = request.levels;
  const Fate fate = Route(session, request.command, now);
  session.command_levels.reset();
  return fate;
}

// Returns the error that keeps the command from running, or "". The checks are in Redis's order.
std::string Dispatcher::WhyNot(Session& session, const Command& command, Args args, Now now) {
  const Member& member = parts_.member;
  const bool runs = command.parse != nullptr || command.handler != nullptr;
  const bool is_on_keys = command.HasFlag(kWrite | kReadOnly | kMayReplicate);
  if (!runs || !ArityMatches(command, args.size())) return WrongArity(command);
  if (session.must_authenticate() && !command.HasFlag(kNoAuthNeeded)) return std::string(kNoAuth);
  if (!parts_.access.knows_users()) [[unlikely]] {
    if (std::string error = parts_.access.WhyClosed(session, command); !error.empty()) return error;
  }
  if (!session.user->MayDoAll() && !session.is_of_sentinel) {
    std::string error =
        parts_.access.WhyDenied(session, command, args, AccessControl::Place::kRequest, now);
    if (!error.empty()) return error;
  }
  if (parts_.lifecycle.is_loading() && !command.HasFlag(kLoading) && !session.is_own)
    return "LOADING Redis is loading the dataset in memory";
  if (is_on_keys && member.has_peers()) {
    if (std::string error = member.WhyNotServing(); !error.empty()) return error;
  }
  if (HasReservedKey(command, args)) return std::string(kReservedKey);
  if (const auto* const script = parts_.scripts.long_scripts().busy_with();
      script != nullptr && !RunsWhileBusy(command, args))
    return std::string(BusyError(script->is_function));
  if (session.transaction.is_open && command.HasFlag(kNoMulti))
    return "ERR Command not allowed inside a transaction";
  if (parts_.config.cluster_redirect && member.has_peers() && !session.is_own) {
    std::string where = WhyElsewhere(member, session, command, args, parts_.clients.turn());
    if (!where.empty()) return where;
  }
  if (session.AsksForDisk(command) && parts_.config.memory_only() && !member.has_peers()) {
    return "NOREPLICAS DW was asked for, and this node keeps its data in memory only (save \"\"); "
           "nothing was done";
  }
  if ((parts_.config.min_replicas_to_write != 0 || parts_.config.dyn_read_only) &&
      session.HasFlagOf(command, kWrite) && !member.WhyNoWrites().empty())
    return std::string(member.WhyNoWrites());
  if (parts_.space.may_have_limit()) {
    const std::string_view error = parts_.space.WhyNone(session, command, args, now);
    if (!error.empty()) return std::string(error);
  }
  if (session.subscribed() && session.protocol == resp::Protocol::kResp2 &&
      !command.HasTrait(kWhileSubscribed)) {
    return "ERR Can't execute '" + std::string(command.name) +
           "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "
           "context";
  }
  // Redis treats a MONITOR client as a replica, hence the wording of this error.
  if (session.monitoring && is_on_keys &&
      (command.HasFlag(kReadOnly) || !parts_.scripts.OnlyReads(session, command, args))) {
    return "ERR Replica can't interact with the keyspace";
  }
  return {};
}

// ---- queueing, rejecting or running a request

void Dispatcher::Enqueue(Session& session, const Command& command, Args args) {
  Transaction& transaction = session.transaction;
  if (command.HasTrait(kSelects)) {
    if (const auto database = ParseSelect(args, parts_.config)) transaction.selects = *database;
  }
  // If EXEC is already certain to fail, do not store the command.
  if (!transaction.has_failed && !transaction.watched_key_changed) {
    for (const std::string_view arg : args) transaction.queued_bytes += arg.size();
    transaction.queue.push_back({&command, {args.begin(), args.end()}, session.command_levels});
  }
  if (!session.silent()) session.replies.Append("+QUEUED\r\n");
  parts_.clients.Touch(session);
}

// Replies with the error. A rejected EXEC discards its transaction, and any other rejection inside
// MULTI makes EXEC fail. `command` is nullptr for an unknown command.
void Dispatcher::Reject(Session& session, const Command* command, std::string_view error) {
  std::string text(error);
  if (command != nullptr && command->HasTrait(kRunsQueue)) {
    parts_.clients.ResetTransaction(session);
    if (!IsRedirection(text)) {
      if (text.starts_with("ERR ")) text.erase(0, 4);
      text.insert(0, "EXECABORT Transaction discarded because of: ");
    }
  } else if (session.transaction.is_open) {
    session.transaction.has_failed = true;
  }
  parts_.telemetry.CountRefused(command, text);
  if (!session.silent()) session.replies.Append(ErrorReply(text).bytes);
  parts_.clients.Touch(session);
}

void Dispatcher::RunCommand(Session& session, const Command& command, Args args, Now now) {
  Clients& clients = parts_.clients;
  ReplyQueue& replies = session.replies;
  const size_t begin = replies.Begin();
  const bool was_silent = session.silent();
  Tracking& tracking = clients.tracking();
  if (tracking.has_clients()) tracking.ReadFeed();
  replies.HoldPushes();
  invoker_.Call(session, command, args, now);
  // A CLIENT REPLY inside a transaction affects only the requests after EXEC, not EXEC's own reply.
  const bool is_silent = command.HasTrait(kRunsQueue) ? was_silent : session.silent();
  is_silent ? replies.Drop(begin) : replies.End(begin, invoker_.PositionOf(command));
  if (tracking.has_clients()) tracking.ReadFeed(session.id);
  EndReply(session);
  clients.Send(session);
  if (command.program != Program::kNone || command.HasTrait(kRunsQueue))
    parts_.scripts.RunBeforeNextRequest(session, now);
  if (!clients.watches().empty()) clients.watches().ReadFeed();
  if (clients.changed_keys().follows_any()) parts_.calls.ServeBlocked(now);
}

void Dispatcher::EndReply(Session& session) {
  if (!session.exec.has_rest()) session.replies.ReleasePushes();
}

}  // namespace cartwheel::server
