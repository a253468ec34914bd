#include "server/blocks/scripts.h"

#include <algorithm>
#include <utility>

#include "server/blocks/spanning/spanning_blocks.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/node_driver.h"
#include "server/text/text.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

constexpr size_t kShaDigits = 40;
// A node asks its peers for a function as "fcall:<name>", and for a script by its SHA-1.
constexpr std::string_view kFunctionPrefix = "fcall:";

}  // namespace

// ---- a client's script

void Scripts::Run(CommandContext& context) {
  const Program program = context.command.program;
  // Monitors see a script before the commands that it calls.
  clients_.monitors().Feed(context.session, context.command, context.args, context.now);
  if (program == Program::kSha && context.args[1].size() != kShaDigits)
    return context.reply.Error(kNoMatchingScript);
  if (program == Program::kFunction &&
      blocks_.MakeEngine().functions().Find(context.args[1]) == nullptr)
    return context.reply.Error(kNoSuchFunction);
  cluster_ == nullptr ? RunHere(context) : Forward(context);
}

void Scripts::RunHere(CommandContext& context) {
  storage::Check(cluster_ == nullptr, "in a cluster a script runs at its coordinator");
  Session& session = context.session;
  const int64_t began_us = telemetry_.lap_us();
  const BlockRunner::Options options{
      .database = session.database,
      .protocol = session.protocol,
      .keys = std::nullopt,
      .may_pause = !session.exec.is_running,
      .user = session.user->MayDoAll() ? std::nullopt : std::optional(session.user->name()),
      .caller = session.id,
      .no_touch = session.settings.no_touch};
  const auto ended = blocks_.Run(context.command, context.args, options, context.now);
  if (!ended) {
    paused_ = {.session = session.id,
               .began_us = began_us,
               .asks_for_disk = session.AsksForDisk(context.command)};
    context.is_paused = true;
    return clients_.Hold(session, AwaitsWork{session.ReserveReply().reply});
  }
  blocks_.WriteAlone(context.now);
  context.is_error_counted = ended->is_error_counted;
  context.reply.Raw(ended->reply.bytes);
}

// Sends the command to the coordinator of its keys. One that lacks a script asks for it. All nodes
// know the functions.
void Scripts::Forward(CommandContext& context) {
  Session& session = context.session;
  const auto parts = ParseBlockArgs(context.command, context.args);
  if (!parts) return context.reply.Error(parts.error());
  const Args args = context.args;
  if (context.command.program == Program::kText) {
    const auto loaded = blocks_.MakeEngine().Load(args[1]);
    if (!loaded) return context.reply.Error("ERR " + loaded.error());
  } else if (IsUnknown(context.command, args)) {
    return context.reply.Error(kNoMatchingScript);
  }
  cluster_->of_clients().Begin(session, context.command, args, &context.command, context.now);
  // What the script publishes to its own client comes behind its reply.
  if (session.subscribed() && session.replies.has_pending()) session.replies.MakeLastBarrier();
}

// ---- blocks whose keys this node coordinates

bool Scripts::RunCoordinated(Now now) {
  Coordinator& coordinator = cluster_->coordinator();
  const cluster::Time time = member_.node_driver().TimeOf(now);
  bool has_run = false;
  while (const auto block = coordinator.NextBlock(time)) {
    has_run = true;
    if (blocks_.paused()) {
      coordinator.AnswerBlock(block->id, ErrorReply(BusyError(blocks_.paused_block().is_function)));
      continue;
    }
    if (block->step != nullptr) {
      spanning_->branches().Run(*block, time);
      continue;
    }
    if (block->gateway != member_.node().self() && IsUnknown(*block->command, block->args)) {
      // The gateway tells the text, and tries again.
      member_.node().peers().SendAnyway(block->gateway, cluster::AskScript{block->args[1]});
      coordinator.AnswerBlock(block->id, ErrorReply(kNoMatchingScript, Status::kRetry));
      continue;
    }
    const BlockRunner::Options options{
        .database = block->database,
        .protocol = block->protocol,
        .keys = block->keys,
        .is_up_to_date =
            [&coordinator, id = block->id, time](const cluster::KeyRef& ref) {
              return coordinator.MayUse(id, ref, time);
            },

        .has_all_keys = [&coordinator, id = block->id] { return coordinator.MayUseAll(id); },
        .user = block->user,
        .gateway = block->gateway,
        .lane = block->lane,
        .concurrency = block->concurrency,
        .no_touch = block->no_touch,
        .tracks_reads = block->tracks_reads};
    traces_.BeginBlock(block->gateway);
    auto ended = blocks_.Run(*block->command, block->args, options, member_.ClusterTime(now));
    if (ended) {
      if (spanning_->samples().WantsNext())
        spanning_->samples().Add(block->keys, ended->undeclared);
      EndCoordinated(block->id, *std::move(ended), now);
    } else {
      paused_ = {.call = block->id};
    }
  }
  return has_run;
}

void Scripts::RunBeforeNextRequest(Session& session, Now now) {
  if (cluster_ == nullptr || !RunCoordinated(now)) return;
  telemetry_.Lap();  // the next request's time begins here
  // The client's next requests wait for a paused script, and do not get BUSY.
  if (blocks_.paused() && session.replies.awaited() > 0) cluster_->AwaitAll(session);
}

void Scripts::EndCoordinated(uint64_t call, BlockRunner::Ended ended, Now now) {
  Coordinator& coordinator = cluster_->coordinator();
  const cluster::Time time = member_.node_driver().TimeOf(now);
  const Status status = ended.reply.summary.status;
  const bool is_refused = status == Status::kSpans || status == Status::kRetry;
  traces_.EndBlock(ended.must_run_again || is_refused, now);
  if (is_refused) return coordinator.AnswerBlock(call, std::move(ended.reply));
  if (ended.must_run_again) {
    blocks_.ForgetView();  // releases any keys that the block holds
    return coordinator.AddKeys(call, ended.undeclared, time);
  }
  const KeyView& view = blocks_.view();
  const auto changes = view.has_changes() ? view.changes() : std::vector<KeyView::Changed>();
  coordinator.EndBlock(call, std::move(ended.reply), changes, view.notices(), ended.undeclared,
                       time);
  cluster_->TakeRuns();
  blocks_.ForgetView();
  blocks_.Publish(now);
}

// ---- a script that takes long

void Scripts::Resume(Now now) {
  storage::Check(blocks_.paused(), "only a paused script is resumed");
  auto ended = blocks_.Resume();
  if (!ended) return;
  functions_.OnBlockEnded();
  const Paused paused = std::exchange(paused_, {});
  paused.call != 0 ? EndCoordinated(paused.call, *std::move(ended), now)
                   : EndHere(paused, *std::move(ended), now);
  if (is_flush_due_) Forget();
}

std::optional<std::string> Scripts::Kill(bool function) {
  if (spanning_ != nullptr && spanning_->Kill(function)) return std::nullopt;
  return long_scripts_.Kill(function);
}

void Scripts::EndHere(const Paused& paused, BlockRunner::Ended ended, Now now) {
  if (paused.asks_for_disk) replica_.SyncNextCommit();
  blocks_.WriteAlone(now);
  Session* const session = clients_.Find(paused.session);
  if (session == nullptr) return;
  const std::vector<std::string>& words = blocks_.paused_block().command;
  const std::vector<std::string_view> args(words.begin(), words.end());
  const bool has_failed = ended.reply.summary.is_error();
  telemetry_.NoteReply(*session, *FindCommand(args[0]), args, now,
                       telemetry_.Lap() - paused.began_us, has_failed);
  if (has_failed && !ended.is_error_counted)
    telemetry_.statistics().CountError(ErrorTextOf(ended.reply.bytes));
  if (session->Is<AwaitsWork>())
    clients_.Answer(*session, std::move(ended.reply.bytes), Position::RestsOn::kChanges, now);
}

// ---- which scripts are known

bool Scripts::IsUnknown(const Command& command, Args args) {
  return command.program == Program::kSha && blocks_.MakeEngine().Find(args[1]) == nullptr;
}

void Scripts::NameAsText(const Command& command, std::vector<std::string_view>& args) {
  if (const Script* const script = blocks_.MakeEngine().Find(args[1]))
    SetText(command, script->body(), args);
}

void Scripts::SetText(const Command& command, std::string_view text,
                      std::vector<std::string_view>& args) {
  storage::Check(command.program == Program::kSha, "the command names its script by a hash");
  args[0] = command.HasFlag(kReadOnly) ? "eval_ro" : "eval";
  args[1] = text;
}

bool Scripts::OnlyReads(const Session& session, const Command& command, Args args) {
  if (command.HasTrait(kRunsQueue)) {
    return std::ranges::all_of(session.transaction.queue, [&](const QueuedCommand& queued) {
      return OnlyReads(session, *queued.command, queued.views());
    });
  }
  if (!command.HasFlag(kWrite | kMayReplicate)) return true;
  if (command.program == Program::kNone) return false;
  if (command.program == Program::kText) {
    const auto header = ParseScriptHeader(args[1]);
    return header && header->flags.no_writes;
  }
  const ScriptEngine& engine = blocks_.MakeEngine();
  if (command.program == Program::kSha) {
    const Script* const script = engine.Find(args[1]);
    return script != nullptr && script->flags().no_writes;
  }
  const ScriptFunction* const function = engine.functions().Find(args[1]);
  return function != nullptr && function->flags.no_writes;
}

bool Scripts::MustAwait(const Command& command, Args args, Now now) {
  if (!member_.has_peers()) return false;
  std::vector<std::string> unknown;
  const ScriptEngine& engine = blocks_.MakeEngine();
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
    const auto state = search_.Look(name, member_.node().peers(), now.monotonic_us);
    awaits = awaits || state == ScriptSearch::State::kAsked;
  }
  if (awaits) clients_.WakeAt(search_.NextDeadline(now.monotonic_us));
  return awaits;
}

std::expected<std::string, std::string> Scripts::Load(std::string_view body) {
  const auto script = blocks_.MakeEngine().Load(body, ScriptEngine::Lifetime::kKept);
  if (!script) return std::unexpected(script.error());
  std::string sha((*script)->sha());
  if (member_.has_peers()) {
    member_.node().peers().outbox().SendToAll(
        cluster::TellScript{.name = sha, .is_known = true, .body = body});
  }
  return sha;
}

void Scripts::Forget() {
  is_flush_due_ = blocks_.paused();
  if (blocks_.engine() != nullptr && !is_flush_due_) blocks_.engine()->Flush();
}

void Scripts::ForgetEverywhere() {
  Forget();
  if (member_.has_peers()) {
    member_.node().peers().outbox().SendToAll(cluster::ForgetScripts{});
  }
}

void Scripts::On(cluster::NodeId from, const cluster::TellScript& told, Now now) {
  const bool is_script = !told.name.starts_with(kFunctionPrefix);
  if (told.is_known && is_script && !blocks_.paused())
    std::ignore = blocks_.MakeEngine().Load(told.body, ScriptEngine::Lifetime::kKept);
  if (search_.On(from, told)) clients_.WakeAt(now.monotonic_us);
}

void Scripts::Tell(cluster::NodeId peer, std::string_view name) {
  cluster::TellScript answer{.name = name};
  if (name.starts_with(kFunctionPrefix)) {
    answer.is_known = functions_.TellOf(name.substr(kFunctionPrefix.size()), peer);
  } else if (const ScriptEngine* const engine = blocks_.engine(); engine != nullptr) {
    const Script* const script = is_flush_due_ ? nullptr : engine->Find(name);
    answer.is_known = script != nullptr;
    if (script != nullptr) answer.body = script->body();
  }
  member_.node().peers().SendAnyway(peer, answer);
}

}  // namespace cartwheel::server
