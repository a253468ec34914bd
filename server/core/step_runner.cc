#include "server/core/step_runner.h"

#include <algorithm>
#include <utility>

#include "cluster/base/slot.h"
#include "cluster/record/container_digest.h"
#include "server/core/server.h"
#include "server/data/stored_items.h"
#include "server/peers/keyspace_request.h"
#include "server/table/handlers.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kMicrosPerMilli = 1000;
// Of a paused script, between two looks at everything else.
constexpr int64_t kSliceUs = 10'000;

constexpr std::string_view kTooLongInTransaction =
    "ERR the script ran for longer than lua-time-limit, which none may in a transaction";

void CallHandler(Server& server, Session& session, const Command& command, Args args, Now now) {
  CommandContext context{server, session, command, args, now, session.writer()};
  command.handler(context);
}

}  // namespace

StepRunner::StepRunner(Server& server)
    : server_(server),
      view_(server.store()),
      session_(0, Peer{.address = "lua", .local_address = {}}, Now{}) {}

StepRunner::~StepRunner() = default;

ScriptEngine& StepRunner::MakeEngine() {
  if (engine_ == nullptr) {
    engine_ = std::make_unique<ScriptEngine>(
        ScriptEngine::Options{.stopwatch_us = server_.options().stopwatch_us});
  }
  return *engine_;
}

StepRunner::State StepRunner::Run(const Command& command, Args args, const Terms& terms, Now now) {
  terms_ = terms;
  now_ = now;
  view_.Clear();
  missing_.clear();
  published_.clear();
  reply_.clear();
  read_only_ = allows_oom_ = has_written_through_ = error_counted_ = overdue_ = false;
  began_us_ = server_.stopwatch_read_us();
  session_.database = terms.database;
  session_.caller = terms.caller;
  FindUser();
  session_.protocol = terms.protocol;
  session_.view = &view_;
  return &command == &kTransactionStep ? RunTransaction(args) : RunScript(command, args);
}

std::string StepRunner::TakeReply() {
  return std::exchange(reply_, {});
}

// Of the last command, to the end of `reply`.
void StepRunner::TakeOutput(std::string& reply) {
  constexpr size_t kKeptBytes = 1 << 20;
  reply += session_.output;
  session_.output.clear();
  if (session_.output.capacity() > kKeptBytes) std::string().swap(session_.output);
}

// ---- scripts

StepRunner::State StepRunner::RunScript(const Command& command, Args args) {
  const int64_t limit_ms = server_.config().lua_time_limit;
  const int64_t slice_us = limit_ms == 0 ? INT64_MAX : limit_ms * kMicrosPerMilli;
  std::string error;
  auto state = ScriptEngine::State::kEnded;
  const auto parts = ParseStepArgs(command, args);
  if (parts) {
    state = BeginScript(command, args, *parts, slice_us, error);
  } else {
    error = parts.error();
  }
  if (!error.empty()) {
    resp::ReplyWriter(reply_, terms_.protocol).Error(error);
    return State::kEnded;
  }
  if (state == ScriptEngine::State::kPaused && terms_.pauses) {
    for (const std::string_view key : parts->keys) {
      view_.Keep({terms_.database, key}, now_.unix_ms());
    }
    what_ = {.name = std::string(args[1]),
             .command = {args.begin(), args.end()},
             .began_us = now_.monotonic_us,
             .is_function = command.program == Program::kFunction};
  }
  return End(state);
}

// Unless there is an error, the reply is the engine's.
ScriptEngine::State StepRunner::BeginScript(const Command& command, Args args,
                                            const StepArgs& parts, int64_t slice_us,
                                            std::string& error) {
  ScriptEngine& engine = MakeEngine();
  const bool read_only = (command.flags & kReadOnly) != 0;
  const ScriptEngine::Run run{.keys = parts.keys, .args = parts.rest, .protocol = terms_.protocol};
  const auto may_run = [&](const ScriptFlags& flags) {
    error = WhyNotRun(flags, read_only);
    read_only_ = read_only || flags.no_writes;
    allows_oom_ = flags.allow_oom;
    return error.empty();
  };
  if (command.program == Program::kFunction) {
    const ScriptFunction* const function = engine.functions().Find(args[1]);
    if (function == nullptr) {
      error = kNoSuchFunction;
    } else if (may_run(function->flags)) {
      return engine.Begin(*function, run, *this, slice_us);
    }
    return ScriptEngine::State::kEnded;
  }
  const Script* script = nullptr;
  if (command.program == Program::kSha) {
    script = engine.Find(args[1]);
    if (script == nullptr) error = kNoMatchingScript;
  } else if (const auto loaded = engine.Load(args[1]); loaded) {
    script = *loaded;
  } else {
    error = "ERR " + loaded.error();
  }
  if (script == nullptr) return ScriptEngine::State::kEnded;
  read_only_ = read_only;
  allows_oom_ = false;
  // Only a script whose first line says what it does is held to that.
  if (script->flags().declared && !may_run(script->flags())) return ScriptEngine::State::kEnded;
  return engine.Begin(*script, run, *this, slice_us);
}

std::string StepRunner::WhyNotRun(const ScriptFlags& flags, bool read_only) {
  if (flags.no_cluster && terms_.keys) {
    return "ERR Can not run script on cluster, 'no-cluster' flag is set.";
  }
  if (read_only && !flags.no_writes) {
    return "ERR Can not execute a script with write flag using *_ro command.";
  }
  if (!flags.allow_oom && !flags.no_writes &&
      !server_.WhyNoRoom(session_, *FindCommand("set"), {}, now_).empty()) {
    return "OOM allow-oom flag is not set on the script, can not run it when used memory > "
           "'maxmemory'";
  }
  return {};
}

// The time of a script is that of its beginning.
StepRunner::State StepRunner::Resume() {
  FindUser();  // another node may have deleted it meanwhile
  return End(engine_->Resume(kSliceUs));
}

void StepRunner::FindUser() {
  session_.user = terms_.user ? &server_.access().UserNamed(*terms_.user) : nullptr;
}

StepRunner::State StepRunner::End(ScriptEngine::State state) {
  if (state == ScriptEngine::State::kPaused && !terms_.pauses) {
    engine_->Kill();
    while (engine_->Resume(kSliceUs) == ScriptEngine::State::kPaused) {
    }
    std::ignore = engine_->TakeReply();
    view_.Clear();
    overdue_ = true;
    resp::ReplyWriter(reply_, terms_.protocol).Error(kTooLongInTransaction);
    return State::kEnded;
  }
  paused_ = state == ScriptEngine::State::kPaused;
  if (paused_) return State::kPaused;
  error_counted_ = engine_->reply_counted();
  reply_ += engine_->TakeReply();
  return State::kEnded;
}

std::string_view StepRunner::WhyBusy() const {
  return what_.is_function
             ? "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN "
               "NOSAVE."
             : "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN "
               "NOSAVE.";
}

std::optional<std::string> StepRunner::Kill(bool function) {
  if (!paused_) return "NOTBUSY No scripts in execution right now.";
  if (function != what_.is_function) return std::string(WhyBusy());
  if (has_written_through_) {
    return "UNKILLABLE Sorry the script already executed write commands against the dataset. You "
           "can either wait the script termination or kill the server in a hard way using the "
           "SHUTDOWN NOSAVE command.";
  }
  engine_->Kill();
  view_.Clear();
  published_.clear();
  return std::nullopt;
}

// ---- what scripts call

void StepRunner::Call(Args args, resp::Protocol protocol, std::string& reply) {
  const Command* const command = FindByArgs(args);
  if (const std::string error = WhyNotCall(command, args); !error.empty()) {
    server_.CountRefused(command, error);
    return resp::ReplyWriter(reply, protocol).Error(error);
  }
  if (terms_.keys && command->publishes()) return Defer(args, protocol, reply);
  session_.protocol = protocol;
  const bool needs_store = command->HasTrait(kNeedsReplica);
  if (needs_store) {
    has_written_through_ =
        has_written_through_ || view_.has_changes() || (command->flags & kWrite) != 0;
    server_.MakeChanges(view_, now_);
    view_.Clear();
    session_.view = nullptr;
  }
  // Keys expire by the time at which the script began; TIME goes on.
  Now now = now_;
  if (command->HasTrait(kReadsClock)) now.unix_us += server_.options().stopwatch_us() - began_us_;
  server_.Call(session_, *command, args, now);
  session_.view = &view_;
  TakeOutput(reply);
}

std::optional<bool> StepRunner::MayCall(Args args) {
  const Command* const command = FindByArgs(args);
  if (command == nullptr) return std::nullopt;
  return session_.user == nullptr || !session_.user->Check(*command, args);
}

void StepRunner::Log(ScriptLogLevel level, std::string_view text) {
  switch (level) {
    case ScriptLogLevel::kDebug: return LogDebug(text);
    case ScriptLogLevel::kVerbose: return LogVerbose(text);
    case ScriptLogLevel::kNotice: return LogNotice(text);
    case ScriptLogLevel::kWarning: return LogWarning(text);
  }
}

bool ReadsByPattern(const Command& command, Args args) {
  const auto is_pattern = [](std::string_view arg) { return arg.contains('*'); };
  return command.keys.by_patterns && std::ranges::any_of(args.subspan(2), is_pattern);
}

// The order of the checks and their texts are Redis's.
std::string StepRunner::WhyNotCall(const Command* command, Args args) {
  const bool runs =
      command != nullptr && (command->parse != nullptr || command->handler != nullptr);
  if (command == nullptr) return "ERR Unknown Redis command called from script";
  if (!runs || !ArityMatches(*command, args.size())) {
    return "ERR Wrong number of args calling Redis command from script";
  }
  if ((command->flags & kNoScript) != 0) {
    return "ERR This Redis command is not allowed from script";
  }
  if (session_.user != nullptr) {
    std::string error =
        server_.access().WhyDenied(session_, *command, args, AccessControl::Place::kScript, now_);
    if (!error.empty()) return error;
  }
  if (read_only_ && (command->flags & (kWrite | kMayReplicate)) != 0) {
    return "ERR Write commands are not allowed from read-only scripts.";
  }
  // A script that has written something is not stopped halfway.
  if ((command->flags & kDenyOom) != 0 && !allows_oom_ && !view_.has_changes() &&
      !has_written_through_) {
    if (std::string error = server_.WhyNoRoom(session_, *command, args, now_); !error.empty()) {
      return error;
    }
  }
  if (!terms_.keys) return {};
  const bool selects_other =
      command->HasTrait(kSelectsDatabase) && args[1] != std::to_string(terms_.database);
  if (command->HasTrait(kNeedsReplica) || selects_other) {
    return "ERR '" + std::string(command->name) + "' is not allowed from a script in a cluster";
  }
  if (ReadsByPattern(*command, args))
    return "ERR a pattern in BY or GET of SORT is not allowed from a script in a cluster";
  return WhyNotKeys(*command, args);
}

// Of a cluster's node. What it has not been told to bring up to date it notes, and the script runs
// again.
std::string StepRunner::WhyNotKeys(const Command& command, Args args) {
  KeyIndexesOf(command, args, key_indexes_);
  for (const size_t index : key_indexes_) {
    const std::string_view key = args[index];
    const auto& declared = *terms_.keys;
    if (std::ranges::find(declared, key, &cluster::KeyRef::key) != declared.end()) continue;
    if (std::ranges::find(missing_, key) != missing_.end()) continue;
    const std::string_view first = !declared.empty()  ? declared[0].key
                                   : missing_.empty() ? key
                                                      : std::string_view(missing_[0]);
    if (cluster::SlotOf(key) != cluster::SlotOf(first)) {
      return "ERR Script attempted to access keys that do not hash to the same slot: '" +
             std::string(key) + "'";
    }
    missing_.emplace_back(key);
  }
  return {};
}

// A script that may run again must not publish twice: what it says goes out at its end.
void StepRunner::Defer(Args args, resp::Protocol protocol, std::string& reply) {
  published_.emplace_back(args.begin(), args.end());
  const auto kind = FindCommand(args[0])->channels == Channels::kPublishesToShard
                        ? PubSub::Kind::kShard
                        : PubSub::Kind::kChannel;
  const size_t receivers = server_.pub_sub().ReceiverCount(kind, args[1]);
  resp::ReplyWriter(reply, protocol).Integer(static_cast<int64_t>(receivers));
}

void StepRunner::Publish(Now now) {
  for (const auto& command : std::exchange(published_, {})) {
    const std::vector<std::string_view> args(command.begin(), command.end());
    CallHandler(server_, session_, *FindCommand(args[0]), args, now);
    session_.output.clear();
  }
}

// ---- transactions

StepRunner::State StepRunner::RunTransaction(Args args) {
  terms_.pauses = false;
  const auto transaction = DecodeTransaction(args[1]);
  resp::ReplyWriter reply(reply_, terms_.protocol);
  if (!transaction) {
    reply.Error("ERR another node passed on a transaction that this one cannot read");
  } else if (!std::ranges::all_of(transaction->watched,
                                  [this](const auto& each) { return IsUnchanged(each); })) {
    reply.NullArray();
  } else {
    reply.Array(transaction->commands.size());
    for (const auto& command : transaction->commands) {
      CallQueued(command, reply_);
      if (overdue_) return Abandon(kTooLongInTransaction);
      if (reply_.size() > TransactionReply::kMostBytes) return Abandon(TransactionReply::kNotRun);
    }
  }
  return State::kEnded;
}

// Nothing of the transaction happens: what came before the error would be half of it.
StepRunner::State StepRunner::Abandon(std::string_view error) {
  view_.Clear();
  missing_.clear();
  published_.clear();
  reply_.clear();
  resp::ReplyWriter(reply_, terms_.protocol).Error(error);
  return State::kEnded;
}

bool StepRunner::IsUnchanged(const Transaction::Watched& watched) {
  return StateOfKey(server_.store(), watched.ref, now_.unix_ms()) == watched.state;
}

// One that its gateway has checked.
void StepRunner::CallQueued(Args args, std::string& reply) {
  const Command* const command = FindByArgs(args);
  session_.protocol = terms_.protocol;
  if (command == nullptr || !ArityMatches(*command, args.size())) {
    return resp::ReplyWriter(reply, terms_.protocol).Error("ERR this node has no such command");
  }
  if (command->publishes()) return Defer(args, terms_.protocol, reply);
  if (IsStep(*command)) {
    std::ignore = RunScript(*command, args);  // replies where the others do
    return;
  }
  if (command->parse != nullptr) {
    server_.CallInStep(session_, *command, args, now_);
  } else {
    CallHandler(server_, session_, *command, args, now_);
  }
  TakeOutput(reply);
}

}  // namespace cartwheel::server
