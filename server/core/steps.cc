// Steps of clients: scripts, and the transactions of a cluster.
#include <algorithm>
#include <map>
#include <utility>

#include "cluster/base/slot.h"
#include "server/core/server.h"
#include "server/core/shared_functions.h"
#include "server/core/step_runner.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/gateway.h"
#include "server/table/handlers.h"
#include "server/text/text.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr size_t kShaDigits = 40;
// Of functions, where scripts have their SHA-1.
constexpr std::string_view kFunctionPrefix = "fcall:";

// What a transaction may hold, besides operations on keys, to run at the coordinator of its keys.
bool RunsAnywhere(const Command& command) {
  return command.parse != nullptr ? !command.HasTrait(kNeedsReplica)
                                  : command.HasTrait(kRunsOnAnyNode);
}

bool AreOfOneSlot(Args keys) {
  return std::ranges::all_of(
      keys, [&](std::string_view key) { return cluster::SlotOf(key) == cluster::SlotOf(keys[0]); });
}

}  // namespace

void Server::NoteChange() {
  executor_.NoteChange();
  if (gateway_ != nullptr) gateway_->node().Stage();
}

void Server::MakeChanges(const KeyView& view, Now now) {
  executor_.MakeAll(view, {.unix_ms = now.unix_ms(), .monotonic_us = now.monotonic_us});
}

void Server::CallInStep(Session& session, const Command& command, Args args, Now now) {
  resp::ReplyWriter reply = session.writer();
  const auto parsed = executor_.Parse(command, args, session.database, request_);
  if (!parsed) return reply.Error(parsed.error());
  executor_.DecideIn(*session.view, request_,
                     {.unix_ms = now.unix_ms(), .monotonic_us = now.monotonic_us}, reply);
}

// ---- a client's script

// Monitors see a script before the commands that it calls.
void Server::RunScript(CommandContext& context) {
  if (monitor_count_ > 0) {
    FeedMonitors(context.session, context.command, context.args, context.now);
  }
  if (context.command.program == Program::kSha && context.args[1].size() != kShaDigits) {
    return context.reply.Error(kNoMatchingScript);
  }
  if (context.command.program == Program::kFunction &&
      steps_->MakeEngine().functions().Find(context.args[1]) == nullptr) {
    return context.reply.Error(kNoSuchFunction);
  }
  if (gateway_ != nullptr) return PassScript(context);
  Session& session = context.session;
  const StepRunner::Terms terms{
      .database = session.database,
      .protocol = session.protocol,
      .keys = std::nullopt,
      .pauses = !session.in_exec,
      .user = session.user->MayDoAll() ? std::nullopt : std::optional(session.user->name()),
      .caller = session.id};
  if (steps_->Run(context.command, context.args, terms, context.now) ==
      StepRunner::State::kPaused) {
    paused_step_ = {.session = session.id,
                    .silent = session.silent(),
                    .durable = WantsDurable(session, context.command)};
    return ReplyLater(session, INT64_MAX, "");
  }
  MakeChanges(steps_->view(), context.now);
  steps_->ForgetView();
  error_counted_ = steps_->error_counted();
  context.reply.Raw(steps_->TakeReply());
}

// In a cluster it runs where its keys are. A script's text goes there with the command, so no node
// has to know it; functions are known to all nodes.
void Server::PassScript(CommandContext& context) {
  Session& session = context.session;
  const auto parts = ParseStepArgs(context.command, context.args);
  if (!parts) return context.reply.Error(parts.error());
  if (!AreOfOneSlot(parts->keys)) return context.reply.Error(kCrossSlot);
  std::vector<std::string_view> args(context.args.begin(), context.args.end());
  if (context.command.program == Program::kText) {
    const auto loaded = steps_->MakeEngine().Load(args[1]);
    if (!loaded) return context.reply.Error("ERR " + loaded.error());
  } else if (!NameAsText(context.command, args)) {
    return context.reply.Error(kNoMatchingScript);
  }
  CallInCluster(session, *FindCommand(args[0]), args, context.now);
  session.late.back().command = &context.command;
}

// Of EVALSHA makes EVAL. Returns false if the script is not known.
bool Server::NameAsText(const Command& command, std::vector<std::string_view>& args) {
  if (command.program != Program::kSha) return true;
  const Script* const script = steps_->MakeEngine().Find(args[1]);
  if (script == nullptr) return false;
  args[0] = (command.flags & kReadOnly) != 0 ? "eval_ro" : "eval";
  args[1] = script->body();
  return true;
}

// Whether other nodes are still being asked for a script or function that the command needs.
bool Server::MustAwaitScript(const Command& command, Args args, Now now) {
  if (gateway_ == nullptr || (command.acl & kAclScripting) == 0) return false;
  std::vector<std::string> unknown;
  const ScriptEngine& engine = steps_->MakeEngine();
  if (command.program == Program::kFunction) {
    if (engine.functions().Find(args[1]) == nullptr) {
      unknown.push_back(std::string(kFunctionPrefix).append(args[1]));
    }
  } else if (command.program == Program::kSha || command.HasTrait(kAsksForScripts)) {
    const bool evaluates = command.program == Program::kSha;
    for (const std::string_view name : evaluates ? args.subspan(1, 1) : args.subspan(2)) {
      if (name.size() == kShaDigits && engine.Find(name) == nullptr) {
        unknown.push_back(ToLower(name));
      }
    }
  }
  bool awaits = false;
  for (const std::string& name : unknown) {
    const auto state = script_search_.Look(name, gateway_->node().peers(), now.monotonic_us);
    awaits = awaits || state == ScriptSearch::State::kAsked;
  }
  if (awaits)
    next_wake_us_ = std::min(next_wake_us_, script_search_.NextDeadline(now.monotonic_us));
  return awaits;
}

std::expected<std::string, std::string> Server::LoadScript(std::string_view body) {
  const auto script = steps_->MakeEngine().Load(body);
  if (!script) return std::unexpected(script.error());
  std::string sha((*script)->sha());
  if (gateway_ != nullptr) {
    gateway_->node().peers().SendToAll(
        cluster::TellScript{.name = sha, .is_known = true, .body = body});
  }
  return sha;
}

void Server::ForgetScripts(bool everywhere) {
  if (steps_->engine() != nullptr && !steps_->paused()) steps_->engine()->Flush();
  if (everywhere && gateway_ != nullptr) {
    gateway_->node().peers().SendToAll(cluster::ForgetScripts{});
  }
}

void Server::HearOfScripts(cluster::NodeId peer, const cluster::Message& message, Now now) {
  if (const auto* const asked = std::get_if<cluster::AskScript>(&message)) {
    TellScript(peer, asked->name);
  } else if (const auto* const told = std::get_if<cluster::TellScript>(&message)) {
    const bool is_script = !told->name.starts_with(kFunctionPrefix);
    if (told->is_known && is_script && !steps_->paused()) {
      std::ignore = steps_->MakeEngine().Load(told->body);
    }
    if (script_search_.On(peer, *told)) next_wake_us_ = now.monotonic_us;
  } else if (const auto* const library = std::get_if<cluster::TellLibrary>(&message)) {
    functions_->On(*library);
  } else if (std::holds_alternative<cluster::ForgetScripts>(message)) {
    ForgetScripts(false);
  }
}

void Server::TellScript(cluster::NodeId peer, std::string_view name) {
  cluster::TellScript answer{.name = name};
  if (name.starts_with(kFunctionPrefix)) {
    answer.is_known = functions_->TellOf(name.substr(kFunctionPrefix.size()), peer);
  } else if (const ScriptEngine* const engine = steps_->engine(); engine != nullptr) {
    const Script* const script = engine->Find(name);
    answer.is_known = script != nullptr;
    if (script != nullptr) answer.body = script->body();
  }
  gateway_->node().peers().SendAnyway(peer, answer);
}

// ---- steps whose keys this node coordinates

// Returns false if there was none.
bool Server::RunSteps(Now now) {
  if (gateway_ == nullptr) return false;
  bool any = false;
  while (const auto step = gateway_->NextStep(now)) {
    any = true;
    if (steps_->paused()) {
      gateway_->FailStep(step->id, steps_->WhyBusy());
      continue;
    }
    const StepRunner::Terms terms{.database = step->database,
                                  .protocol = step->protocol,
                                  .keys = step->keys,
                                  .user = step->user};
    const auto state = steps_->Run(*step->command, step->args, terms, gateway_->ClusterTime(now));
    if (state == StepRunner::State::kPaused) {
      paused_step_ = {.call = step->id};
    } else {
      EndStep(step->id, now);
    }
  }
  return any;
}

void Server::EndStep(CallId call, Now now) {
  if (!steps_->missing().empty()) {
    steps_->ForgetView();  // it may hold keys
    return gateway_->AddKeys(call, steps_->missing(), now);
  }
  gateway_->EndStep(call, steps_->TakeReply(), steps_->view(), now);
  steps_->ForgetView();
  steps_->Publish(now);
}

// ---- one that takes long

void Server::ResumeStep(Now now) {
  if (steps_->Resume() == StepRunner::State::kPaused) return;
  functions_->OnStepEnded();
  const PausedStep ended = std::exchange(paused_step_, {});
  if (ended.call != 0) {
    EndStep(ended.call, now);
    return TakeLateReplies(now);
  }
  if (ended.durable) store_.SyncNextCommit();
  MakeChanges(steps_->view(), now);
  steps_->ForgetView();
  ServeWaiting(now);
  const auto found = sessions_.find(ended.session);
  if (found == sessions_.end()) return;
  Session& session = *found->second;
  Release(session);
  const size_t begin = session.output.size();
  const std::string reply = steps_->TakeReply();
  AccountPaused(session, ended, reply, now);
  if (!ended.silent) {
    session.output += reply;
    session.data_replies.push_back({begin, session.output.size(), true});
  }
  session.last_active_us = now.monotonic_us;
  Touch(session);
  ResumeInput(session, now);
}

void Server::AccountPaused(const Session& session, const PausedStep& step, std::string_view reply,
                           Now now) {
  const std::vector<std::string>& words = steps_->paused_step().command;
  const std::vector<std::string_view> args(words.begin(), words.end());
  error_counted_ = steps_->error_counted();
  stopwatch_read_us_ = options_.stopwatch_us();
  Account(session, *FindCommand(args[0]), args, now, stopwatch_read_us_ - step.began_us,
          reply.starts_with('-') ? reply.substr(1) : std::string_view());
}

// ---- transactions

// A transaction that watches keys is one step on several slots too, so that no command comes
// between the comparison and its writes. Only the first watched key's slot is decided by a majority
// then, and commands that need one for another slot have to go to their own deciders.
bool Server::MayRunOnSeveralSlots(const Transaction& transaction) {
  if (transaction.watched.empty() || IsPlanted(Mutation::kIgnoresWatch)) return false;
  const cluster::Slot decided = cluster::SlotOf(transaction.watched[0].ref.key);
  return std::ranges::none_of(transaction.commands, [&](const auto& args) {
    const Command& command = *FindByArgs(args);
    KeyIndexesOf(command, args, key_indexes_);
    return OrderingOf(command, args) == Ordering::kLinearizable &&
           (key_indexes_.empty() || cluster::SlotOf(args[key_indexes_[0]]) != decided);
  });
}

// Of a cluster: as one step, if its keys allow that and nothing in it needs this node.
bool Server::BeginTransaction(Session& session, std::span<const Session::QueuedCommand> queue,
                              std::span<const WatchedKey> watched, Now now) {
  Transaction transaction;
  std::vector<std::string_view> keys;
  size_t bytes = 0;
  for (const WatchedKey& key : watched) {
    transaction.watched.push_back({.ref = {key.database, key.key}, .state = key.state});
    if (key.database != session.database) return false;
    keys.push_back(key.key);
  }
  // So that transactions which watch the same keys meet at one node.
  std::ranges::sort(transaction.watched, {}, [](const auto& each) { return each.ref.key; });
  for (const Session::QueuedCommand& queued : queue) {
    if (!RunsAnywhere(*queued.command) || queued.levels) return false;
    auto& command = transaction.commands.emplace_back(queued.args.begin(), queued.args.end());
    // Command by command, each one that is denied gets its error.
    if (session.user->Check(*queued.command, command) ||
        !session.user->DeniedOptionOf(*queued.command, command).empty())
      return false;
    if (ReadsByPattern(*queued.command, command)) return false;
    if (!NameAsText(*queued.command, command)) return false;
    for (const std::string_view arg : command) bytes += arg.size();
    KeyIndexesOf(*queued.command, command, key_indexes_);
    for (const size_t index : key_indexes_) keys.push_back(command[index]);
  }
  if (keys.empty() || bytes > kMaxReplicatedBytes / 2) return false;
  if (!AreOfOneSlot(keys) && !MayRunOnSeveralSlots(transaction)) return false;
  std::ranges::sort(keys);
  const auto [end, last] = std::ranges::unique(keys);
  keys.erase(end, last);
  if (!watched.empty())
    std::iter_swap(keys.begin(), std::ranges::find(keys, transaction.watched[0].ref.key));
  const std::string program = EncodeTransaction(transaction);
  const std::string count = std::to_string(keys.size());
  std::vector<std::string_view> args = {kTransactionStep.name, program, count};
  args.insert(args.end(), keys.begin(), keys.end());
  for (size_t i = 0; i < queue.size(); ++i) {
    CountCall(*queue[i].command);
    if (monitor_count_ > 0) {
      FeedMonitors(session, *queue[i].command, transaction.commands[i], now);
    }
  }
  CallInCluster(session, kTransactionStep, args, now);
  session.late.back().command = FindCommand(kTransactionStep.name);
  return true;
}

void Server::RunExec(Session& session, std::vector<Session::QueuedCommand> queue,
                     std::span<const WatchedKey> watched, Now now) {
  const bool has_parts = queue.size() > 1 || !watched.empty();
  const uint64_t slot = session.next_slot;
  const bool is_one_step = has_parts && BeginTransaction(session, queue, watched, now);
  if (is_one_step && watched.empty()) return;
  session.exec_silent = session.silent();
  session.exec_levels = session.command_levels;
  if (watched.empty() || (!is_one_step && IsPlanted(Mutation::kIgnoresWatch)))
    return RunOneByOne(session, std::move(queue), now);
  using Stage = Session::WatchedExec::Stage;
  session.watched_exec = std::make_unique<Session::WatchedExec>(
      Session::WatchedExec{.stage = is_one_step ? Stage::kAsOneStep : Stage::kUnchecked,
                           .first_slot = slot,
                           .queue = std::move(queue),
                           .watched = {watched.begin(), watched.end()}});
  is_one_step ? WaitForLate(session) : GoOnWithWatchedExec(session, now);
}

// The commands cannot run as one step. So the watched keys of each slot are compared first, by a
// step without commands.
void Server::GoOnWithWatchedExec(Session& session, Now now) {
  using Stage = Session::WatchedExec::Stage;
  if (std::exchange(session.watched_exec->stage, Stage::kChecking) == Stage::kChecking) {
    const auto exec = std::move(session.watched_exec);
    session.replying = true;  // until the caller's EndReply
    if (exec->refusal.empty()) return RunOneByOne(session, std::move(exec->queue), now);
    if (!session.exec_silent) session.Append(exec->refusal);
    return Touch(session);
  }
  std::map<std::pair<cluster::Database, cluster::Slot>, std::vector<WatchedKey>> by_slot;
  for (const WatchedKey& key : session.watched_exec->watched)
    by_slot[{key.database, cluster::SlotOf(key.key)}].push_back(key);
  const cluster::Database database = session.database;
  const auto levels = std::exchange(session.command_levels, session.exec_levels);
  for (const auto& [place, keys] : by_slot) {
    session.database = place.first;
    BeginTransaction(session, {}, keys, now);
    session.late.back().silent = true;
    session.late.back().command = nullptr;
  }
  session.database = database;
  session.command_levels = levels;
  WaitForLate(session);
}

void Server::RunOneByOne(Session& session, std::vector<Session::QueuedCommand> queue, Now now) {
  session.exec_head = session.next_slot++;
  std::string head;
  resp::ReplyWriter(head, session.protocol).Array(queue.size());
  session.late.push_back({.slot = session.exec_head,
                          .known = queue.empty(),
                          .silent = session.exec_silent,
                          .on_data = false,
                          .missing = queue.size(),
                          .bytes = std::move(head)});
  session.exec_length = queue.size();
  session.exec_rest.assign(std::make_move_iterator(queue.begin()),
                           std::make_move_iterator(queue.end()));
  RunRestOfExec(session, now);
}

// Until one has to wait: then the rest follows with its reply.
void Server::RunRestOfExec(Session& session, Now now) {
  session.in_exec = true;
  std::vector<std::string_view> args;
  while (!session.exec_rest.empty() && !session.waits_for_late) {
    const Session::QueuedCommand& next = session.exec_rest.front();
    args.assign(next.args.begin(), next.args.end());
    if (MustFollowLate(session, *next.command, args)) {
      session.waits_for_late = true;
      break;
    }
    const Session::QueuedCommand queued = std::move(session.exec_rest.front());
    session.exec_rest.pop_front();
    session.command_levels = queued.levels ? queued.levels : session.exec_levels;
    args.assign(queued.args.begin(), queued.args.end());
    Call(session, *queued.command, args, now);
  }
  session.command_levels.reset();
  session.in_exec = false;
  if (session.waits_for_late) ReplyLater(session, INT64_MAX, "");
  MoveKnownReplies(session);
}

// What EXEC compares comes from the nodes that own the keys.
void Server::WatchInCluster(CommandContext& context) {
  Session& session = context.session;
  std::vector<std::string_view> args = {"dyn.version"};
  for (const std::string_view key : context.args.subspan(1)) {
    if (watches_.Watch(session, {session.database, key}, cluster::kNoExpiry)) args.push_back(key);
  }
  if (args.size() == 1) return context.reply.Ok();
  const Gateway::Place place = TakeLatePlace(session);
  const Coordination::Terms terms{.database = session.database,
                                  .levels = session.command_levels.value_or(session.levels)};
  session.late.back().command = &context.command;
  gateway_->BeginForEach(place, *FindCommand(args[0]), args, terms, context.now);
  WaitForLate(session);
}

// The reply of WATCH to its client: `versions` is one text for each key that it watches since.
std::string Server::TakeWatched(Session& session, std::string_view versions) {
  if (versions.starts_with('-')) {
    session.watched_key_changed = true;  // nobody knows: the client has been told
    return std::string(versions);
  }
  constexpr std::string_view kHead = "$32\r\n";
  constexpr size_t kDigits = 32;
  for (WatchedKey& key : session.watched) {
    if (!key.state.empty()) continue;
    const size_t at = versions.find(kHead);
    if (at == std::string_view::npos) break;
    key.state = versions.substr(at + kHead.size(), kDigits);
    versions.remove_prefix(at + kHead.size() + kDigits);
  }
  return "+OK\r\n";
}

}  // namespace cartwheel::server
