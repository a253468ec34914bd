#include "server/core/block_runner.h"

#include <algorithm>
#include <utility>

#include "cluster/base/slot.h"
#include "server/core/client_words.h"
#include "server/execute/stored_items.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kUsInMs = 1000;
// A paused script runs for so long in each turn.
constexpr int64_t kSliceUs = 10'000;

constexpr std::string_view kTooLongInTransaction =
    "ERR the script ran for longer than lua-time-limit, which none may in a transaction";
constexpr std::string_view kLacksKeys =
    "TRYAGAIN this request needs all keys, and its coordinator may still lack some; nothing was "
    "done";

bool Selects(const std::vector<std::string_view>& args) {
  const Command* const command = FindByArgs(args);
  return command != nullptr && command->HasTrait(kSelects);
}

bool NeedsAllKeys(const std::vector<std::string_view>& args) {
  const Command* const command = FindByArgs(args);
  return command != nullptr && ArityMatches(*command, args.size()) && FindsKeys(*command, args);
}

}  // namespace

std::string_view BusyError(bool is_function) {
  return is_function
             ? "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN "
               "NOSAVE."
             : "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN "
               "NOSAVE.";
}

std::optional<std::string> WhyNotKill(const cluster::LongScript& script, bool function) {
  if (!script.runs) return "NOTBUSY No scripts in execution right now.";
  if (function != script.is_function) return std::string(BusyError(script.is_function));
  if (script.is_killable) return std::nullopt;
  return "UNKILLABLE Sorry the script already executed write commands against the dataset. You "
         "can either wait the script termination or kill the server in a hard way using the "
         "SHUTDOWN NOSAVE command.";
}

BlockRunner::BlockRunner(const Config& config, cluster::Replica& replica, Executor& executor,
                         Invoker& invoker, Clients& clients, const Audience& audience,
                         Telemetry& telemetry, AccessControl& access, Room& room,
                         const Member& member)
    : config_(config),
      replica_(replica),
      executor_(executor),
      invoker_(invoker),
      clients_(clients),
      audience_(audience),
      telemetry_(telemetry),
      access_(access),
      room_(room),
      member_(member),
      session_(0, Endpoint{.address = std::string(kScriptAddress), .local_address = {}}, Now{}),
      view_(replica) {}

BlockRunner::~BlockRunner() = default;

ScriptEngine& BlockRunner::MakeEngine() {
  if (engine_ == nullptr) {
    engine_ = std::make_unique<ScriptEngine>(
        ScriptEngine::Options{.stopwatch_us = telemetry_.stopwatch()});
  }
  return *engine_;
}

std::optional<BlockRunner::Ended> BlockRunner::Run(const Command& command, Args args,
                                                   const Options& options, Now now) {
  options_ = options;
  now_ = now;
  view_.Clear();
  view_.SetLane(options.lane);
  published_.clear();
  constexpr size_t kKeptKeys = 256;  // a table is cleared in the time of its capacity
  known_keys_.size() > kKeptKeys ? void(known_keys_ = decltype(known_keys_)())
                                 : known_keys_.clear();
  undeclared_names_.clear();
  read_only_ = allows_oom_ = has_written_through_ = overdue_ = false;
  began_us_ = telemetry_.lap_us();
  session_.database = options.database;
  session_.caller = options.caller;
  FindUser();
  session_.protocol = options.protocol;
  session_.view = &view_;
  const bool is_script = command.program != Program::kNone;
  const State state = is_script                        ? RunScript(command, args)
                      : command.HasTrait(kCarriesSwap) ? RunSwap(args)
                                                       : RunTransaction(args);
  return TakeEnded(state);
}

std::optional<BlockRunner::Ended> BlockRunner::TakeEnded(State state) {
  if (state == State::kPaused) return std::nullopt;
  if (!view_.spoiled_by().empty()) Abandon(std::string(view_.spoiled_by()));
  // The Lua code makes a script's reply, so no error of it means more than Status::kError.
  if (!ErrorTextOf(ended_.reply.bytes).empty()) ended_.reply.summary.status = Status::kError;
  return std::exchange(ended_, {});
}

// In a transaction the error is one element of the reply.
void BlockRunner::Fail(std::string_view error) {
  resp::ReplyWriter(ended_.reply.bytes, options_.protocol).Error(error);
}

void BlockRunner::WriteAlone(Now now) {
  executor_.WriteAlone(view_, now.unix_ms());
  view_.Clear();
}

// Appends the reply of the last command.
void BlockRunner::TakeOutput(std::string& reply) {
  constexpr size_t kKeptBytes = 1 << 20;
  std::string& output = session_.replies.output();
  reply += output;
  output.clear();
  if (output.capacity() > kKeptBytes) std::string().swap(output);
}

// ---- scripts

BlockRunner::State BlockRunner::RunScript(const Command& command, Args args) {
  const int64_t limit_ms = config_.lua_time_limit;
  const int64_t slice_us = limit_ms == 0 ? INT64_MAX : limit_ms * kUsInMs;
  std::string error;
  auto state = ScriptEngine::State::kEnded;
  const auto parts = ParseBlockArgs(command, args);
  if (parts) {
    script_slot_.reset();
    for (const std::string_view key : parts->keys) NoteSlotOf(key);
    state = BeginScript(command, args, *parts, slice_us, error);
  } else {
    error = parts.error();
  }
  if (!error.empty()) {
    Fail(error);
    return State::kEnded;
  }
  if (state == ScriptEngine::State::kPaused && options_.may_pause) {
    for (const std::string_view key : parts->keys) {
      view_.Keep({options_.database, key}, now_.unix_ms());
    }
    for (const auto& [database, key] : ended_.undeclared)
      view_.Keep({database, key}, now_.unix_ms());
    what_ = {.name = std::string(args[1]),
             .command = {args.begin(), args.end()},
             .began_us = now_.monotonic_us,
             .is_function = command.program == Program::kFunction,
             .gateway = options_.gateway};
  }
  return End(state);
}

// Unless there is an error, the reply is the engine's.
ScriptEngine::State BlockRunner::BeginScript(const Command& command, Args args,
                                             const BlockArgs& parts, int64_t slice_us,
                                             std::string& error) {
  ScriptEngine& engine = MakeEngine();
  const bool read_only = (command.flags & kReadOnly) != 0;
  const ScriptEngine::Run run{
      .keys = parts.keys, .args = parts.rest, .protocol = options_.protocol};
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

std::string BlockRunner::WhyNotRun(const ScriptFlags& flags, bool read_only) {
  if (flags.no_cluster && options_.keys) {
    return "ERR Can not run script on cluster, 'no-cluster' flag is set.";
  }
  if (read_only && !flags.no_writes) {
    return "ERR Can not execute a script with write flag using *_ro command.";
  }
  if (!flags.no_writes && !member_.WhyNoWrites().empty()) return std::string(member_.WhyNoWrites());
  if (!flags.allow_oom && !flags.no_writes && !WhyNoRoom(*FindCommand("set"), {}).empty()) {
    return "OOM allow-oom flag is not set on the script, can not run it when used memory > "
           "'maxmemory'";
  }
  return {};
}

// A script does not get around the limit of the node that it was sent to.
std::string_view BlockRunner::WhyNoRoom(const Command& command, Args args) {
  return audience_.IsFull(options_.gateway) ? kOutOfMemory
                                            : room_.WhyNone(session_, command, args, now_);
}

// The time of a script is that of its beginning.
std::optional<BlockRunner::Ended> BlockRunner::Resume() {
  FindUser();  // another node may have deleted it meanwhile
  return TakeEnded(End(engine_->Resume(kSliceUs)));
}

void BlockRunner::FindUser() {
  session_.user = options_.user ? &access_.UserNamed(*options_.user) : nullptr;
}

BlockRunner::State BlockRunner::End(ScriptEngine::State state) {
  if (state == ScriptEngine::State::kPaused && !options_.may_pause) {
    engine_->Kill();
    while (engine_->Resume(kSliceUs) == ScriptEngine::State::kPaused) {
    }
    std::ignore = engine_->TakeReply();
    view_.Clear();
    overdue_ = true;
    Fail(kTooLongInTransaction);
    return State::kEnded;
  }
  const bool was_paused = std::exchange(paused_, state == ScriptEngine::State::kPaused);
  // Also after the last slice: a string that the script sees may have expired by now, so a splice
  // of it would find no bytes.
  if (was_paused || paused_) view_.Pause(now_.unix_ms());
  if (paused_) return State::kPaused;
  ended_.is_error_counted = engine_->reply_counted();
  ended_.reply.bytes += engine_->TakeReply();
  return State::kEnded;
}

cluster::LongScript BlockRunner::long_script() const {
  if (!paused_) return {};
  return {.runs = true, .is_function = what_.is_function, .is_killable = !has_written_through_};
}

std::optional<std::string> BlockRunner::Kill(bool function) {
  if (auto error = WhyNotKill(long_script(), function)) return error;
  engine_->Kill();
  view_.Clear();
  published_.clear();
  return std::nullopt;
}

// ---- what scripts call

void BlockRunner::Call(Args args, resp::Protocol protocol, std::string& reply) {
  std::vector<std::string_view> words;
  if (!config_.renamed_commands.empty())
    args = InWordsOfTable(config_.renamed_commands, args, words);
  const Command* const command = args.empty() ? nullptr : FindByArgs(args);
  if (const std::string error = WhyNotCall(command, args); !error.empty()) {
    telemetry_.CountRefused(command, error);
    return resp::ReplyWriter(reply, protocol).Error(error);
  }
  if (options_.keys && command->publishes()) {
    clients_.monitors().Feed(session_, *command, args, now_);
    return Defer(args, protocol, reply);
  }
  session_.protocol = protocol;
  const bool needs_store = command->HasTrait(kNeedsReplica);
  if (needs_store) {
    has_written_through_ =
        has_written_through_ || view_.has_changes() || (command->flags & kWrite) != 0;
    WriteAlone(now_);
    session_.view = nullptr;
  }
  // Keys expire by the time at which the script began; TIME goes on.
  Now now = now_;
  if (command->HasTrait(kReadsClock)) {
    const int64_t passed_us = telemetry_.stopwatch()() - began_us_;
    now.unix_us += passed_us;
    now.monotonic_us += passed_us;  // the cluster's time follows this clock
  }
  const bool finds_keys = options_.keys && ReadsByPattern(*command, args);
  if (finds_keys) view_.TellLoads([this](const cluster::KeyRef& ref) { TakeKey(ref); });
  invoker_.Call(session_, *command, args, now);
  if (finds_keys) view_.TellLoads(nullptr);
  session_.view = &view_;
  TakeOutput(reply);
}

std::optional<bool> BlockRunner::MayCall(Args args) {
  std::vector<std::string_view> words;
  args = InWordsOfTable(config_.renamed_commands, args, words);
  const Command* const command = args.empty() ? nullptr : FindByArgs(args);
  if (command == nullptr) return std::nullopt;
  return session_.user == nullptr || !session_.user->Check(*command, args);
}

void BlockRunner::Log(ScriptLogLevel level, std::string_view text) {
  switch (level) {
    case ScriptLogLevel::kDebug: return LogDebug(text);
    case ScriptLogLevel::kVerbose: return LogVerbose(text);
    case ScriptLogLevel::kNotice: return LogNotice(text);
    case ScriptLogLevel::kWarning: return LogWarning(text);
  }
}

// The order of the checks and their texts are Redis's.
std::string BlockRunner::WhyNotCall(const Command* command, Args args) {
  const bool runs =
      command != nullptr && (command->parse != nullptr || command->handler != nullptr);
  if (!view_.spoiled_by().empty()) return view_.spoiled_by();
  if (command == nullptr) return "ERR Unknown Redis command called from script";
  if (!runs || !ArityMatches(*command, args.size())) {
    return "ERR Wrong number of args calling Redis command from script";
  }
  if ((command->flags & kNoScript) != 0) {
    return "ERR This Redis command is not allowed from script";
  }
  if (session_.user != nullptr) {
    std::string error =
        access_.WhyDenied(session_, *command, args, AccessControl::Place::kScript, now_);
    if (!error.empty()) return error;
  }
  if (read_only_ && (command->flags & (kWrite | kMayReplicate)) != 0) {
    return "ERR Write commands are not allowed from read-only scripts.";
  }
  if (command->HasFlag(kWrite) && !member_.WhyNoWrites().empty())
    return std::string(member_.WhyNoWrites());
  // A script that has written something is not stopped halfway.
  if ((command->flags & kDenyOom) != 0 && !allows_oom_ && !view_.has_changes() &&
      !has_written_through_) {
    if (const std::string_view error = WhyNoRoom(*command, args); !error.empty()) {
      return std::string(error);
    }
  }
  if (!options_.keys) return {};
  const bool needs_all_keys = command->HasTrait(kListsKeys);
  const bool is_one_team = member_.node().routing().IsOneTeam();
  if (command->HasTrait(kNeedsReplica) || (needs_all_keys && !is_one_team)) {
    return "ERR '" + std::string(command->name) + "' is not allowed from a script in a cluster" +
           (needs_all_keys ? " unless one node has all keys" : "");
  }
  if (needs_all_keys && !TakeAllKeys()) return std::string(kLacksKeys);
  if (ReadsByPattern(*command, args) && !is_one_team) {
    return "ERR a pattern in BY or GET of SORT is not allowed from a script in a cluster unless "
           "one node has all keys";
  }
  return WhyNotKeys(*command, args);
}

// In a cluster: returns the error if the block may not use one of the command's keys, or "".
std::string BlockRunner::WhyNotKeys(const Command& command, Args args) {
  KeyIndexesOf(command, args, key_indexes_);
  for (const size_t index : key_indexes_) {
    if (!TakeKey({session_.database, args[index]})) {
      return "ERR Script attempted to access keys that do not hash to the same slot: '" +
             std::string(args[index]) + "'";
    }
  }
  return {};
}

// Notes the key if the block has not declared it. Returns false if the block may not use it.
bool BlockRunner::TakeKey(const cluster::KeyRef& ref) {
  const std::span<const cluster::KeyRef> declared = *options_.keys;
  NoteSlotOf(ref.key);
  if (!declared.empty() && ref == declared[0]) return true;
  if (known_keys_.empty()) known_keys_.insert(declared.begin(), declared.end());
  if (known_keys_.contains(ref)) return true;
  const std::string_view first = !declared.empty() ? declared[0].key
                                 : ended_.undeclared.empty()
                                     ? ref.key
                                     : std::string_view(ended_.undeclared[0].second);
  if (!member_.node().routing().AreOfOneTeam(first, ref.key)) return false;
  ended_.undeclared.emplace_back(ref.database, ref.key);
  known_keys_.insert({ref.database, undeclared_names_.emplace_front(ref.key)});
  ended_.must_run_again |= !options_.is_up_to_date(ref);
  return true;
}

// Returns false if the block may not list the keys of this replica. A block without a key has no
// term yet, so it runs again with one.
bool BlockRunner::TakeAllKeys() {
  if (!member_.node().routing().IsOneTeam()) return false;
  return options_.keys->empty() ? TakeKey({session_.database, ""}) : options_.has_all_keys();
}

void BlockRunner::NoteSlotOf(std::string_view key) {
  if (!options_.keys || ended_.spans_slots) return;
  const cluster::Slot slot = cluster::SlotOf(key);
  ended_.spans_slots = script_slot_.value_or(slot) != slot;
  script_slot_ = slot;
}

// A script that may run again must not publish twice: what it says goes out at its end.
void BlockRunner::Defer(Args args, resp::Protocol protocol, std::string& reply) {
  published_.emplace_back(args.begin(), args.end());
  const auto kind = FindCommand(args[0])->channels == Channels::kPublishesToShard
                        ? PubSub::Kind::kShard
                        : PubSub::Kind::kChannel;
  const size_t receivers =
      clients_.pub_sub().ReceiverCount(kind, args[1]) + audience_.ReceiversElsewhere(kind, args[1]);
  resp::ReplyWriter(reply, protocol).Integer(static_cast<int64_t>(receivers));
}

void BlockRunner::Publish(Now now) {
  for (const auto& command : std::exchange(published_, {})) {
    const std::vector<std::string_view> args(command.begin(), command.end());
    invoker_.CallUncounted(session_, *FindCommand(args[0]), args, now);
    session_.replies.Drop(0);
  }
}

// ---- SWAPDB

BlockRunner::State BlockRunner::RunSwap(Args args) {
  if (options_.keys && !TakeAllKeys()) return Abandon(kLacksKeys);
  const auto pair = ParseDatabasePair(args.last(2), config_.databases);
  if (!pair) return Abandon(pair.error());
  if (const auto swapped = Swap(*pair); !swapped) return Abandon(swapped.error());
  resp::ReplyWriter(ended_.reply.bytes, options_.protocol).Ok();
  return State::kEnded;
}

std::expected<void, std::string> BlockRunner::Swap(DatabasePair pair) {
  if (options_.keys) view_.TellLoads([this](const cluster::KeyRef& ref) { TakeKey(ref); });
  auto swapped = SwapDatabases(pair, replica_, executor_, view_,
                               {.unix_ms = now_.unix_ms(), .monotonic_us = now_.monotonic_us});
  view_.TellLoads(nullptr);
  return swapped;
}

// ---- transactions

BlockRunner::State BlockRunner::RunTransaction(Args args) {
  options_.may_pause = false;
  const auto transaction = DecodeTransaction(args[1]);
  resp::ReplyWriter reply(ended_.reply.bytes, options_.protocol);
  if (!transaction) {
    reply.Error("ERR another node passed on a transaction that this one cannot read");
  } else if (!TakeOtherKeys(*transaction)) {
    return Abandon(kLacksKeys);
  } else if (!std::ranges::all_of(transaction->watched,
                                  [this](const auto& each) { return IsUnchanged(each); })) {
    reply.NullArray();
    ended_.reply.summary.status = Status::kEmpty;
  } else {
    reply.Array(transaction->commands.size());
    cluster::Database database = options_.database;
    for (const auto& command : transaction->commands) {
      CallQueued(command, database, ended_.reply.bytes);
      if (overdue_) return Abandon(kTooLongInTransaction);
      if (!view_.spoiled_by().empty()) break;
      if (ended_.reply.bytes.size() > ExecReplySize::kMostBytes)
        return Abandon(ExecReplySize::kNotRun);
    }
  }
  return State::kEnded;
}

// Notes the watched keys of other databases. Returns false if the transaction needs keys that it
// has not declared, and this node may lack them.
bool BlockRunner::TakeOtherKeys(const ForwardedTransaction& transaction) {
  for (const ForwardedTransaction::Watched& watched : transaction.watched) {
    if (watched.ref.database != options_.database && !TakeKey(watched.ref)) return false;
  }
  const auto is_of_team = [this](const cluster::KeyRef& ref) {
    return member_.node().routing().AreOfOneTeam(options_.keys->front().key, ref.key);
  };
  if (std::ranges::any_of(transaction.commands, Selects) &&
      !std::ranges::all_of(*options_.keys, is_of_team))
    return false;
  return std::ranges::none_of(transaction.commands, NeedsAllKeys) || TakeAllKeys();
}

// Nothing of the transaction happens: what came before the error would be half of it.
BlockRunner::State BlockRunner::Abandon(std::string_view error) {
  view_.Clear();
  ended_.undeclared.clear();
  ended_.must_run_again = false;
  published_.clear();
  ended_.reply.bytes.clear();
  Fail(error);
  return State::kEnded;
}

bool BlockRunner::IsUnchanged(const ForwardedTransaction::Watched& watched) {
  return StateOfKey(replica_, watched.ref, now_.unix_ms()) == watched.state;
}

// The gateway of the transaction has checked and counted the command. SELECT changes `database`.
void BlockRunner::CallQueued(Args args, cluster::Database& database, std::string& reply) {
  const Command* const command = FindByArgs(args);
  session_.protocol = options_.protocol;
  session_.database = database;  // an earlier script may have selected another one
  const bool runs =
      command != nullptr && (command->parse != nullptr || command->handler != nullptr);
  if (!runs || !ArityMatches(*command, args.size())) {
    return resp::ReplyWriter(reply, options_.protocol).Error("ERR this node has no such command");
  }
  if (command->publishes()) return Defer(args, options_.protocol, reply);
  if (database != options_.database) {
    KeyIndexesOf(*command, args, key_indexes_);
    for (const size_t index : key_indexes_) TakeKey({database, args[index]});
  }
  if (IsBlock(*command)) {
    std::ignore = RunScript(*command, args);  // replies where the others do
    return;
  }
  const bool reads_by_pattern = ReadsByPattern(*command, args);
  if (reads_by_pattern) view_.TellLoads([this](const cluster::KeyRef& ref) { TakeKey(ref); });
  invoker_.CallUncounted(session_, *command, args, now_);
  if (reads_by_pattern) view_.TellLoads(nullptr);
  database = session_.database;
  TakeOutput(reply);
}

}  // namespace cartwheel::server
