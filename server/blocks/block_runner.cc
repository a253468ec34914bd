#include "server/blocks/block_runner.h"

#include <algorithm>
#include <utility>

#include "cluster/base/slot.h"
#include "server/execute/stored_items.h"
#include "server/invoke/client_words.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"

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

bool Selects(const BlockProgram::Line& line) {
  return line.command->HasTrait(kSelects);
}

bool LoadsUnnamedKeys(const Command& command, Args args) {
  return command.parse != nullptr && UsesUnnamedKeys(command, args);
}

bool NeedsAllKeys(const BlockProgram::Line& line) {
  return FindsKeys(*line.command, line.args);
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

BlockRunner::BlockRunner(const BlockSession::Parts& parts, cluster::Replica& replica,
                         Executor& executor)
    : config_(parts.config),
      replica_(replica),
      executor_(executor),
      invoker_(parts.invoker),
      clients_(parts.clients),
      telemetry_(parts.telemetry),
      member_(parts.member),
      block_(parts),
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
  storage::Check(!paused_, "one block runs at a time");
  options_ = options;
  now_ = now;
  view_.Clear();
  view_.SetLane(options.lane);
  view_.SetConcurrency(options.concurrency);
  constexpr size_t kKeptKeys = 256;  // a table is cleared in the time of its capacity
  known_keys_.size() > kKeptKeys ? void(known_keys_ = decltype(known_keys_)())
                                 : known_keys_.clear();
  undeclared_names_.clear();
  refusal_.reset();
  has_written_through_ = overdue_ = false;
  began_us_ = telemetry_.lap_us();
  block_.Begin({options.database, options.protocol, options.user, options.caller, options.gateway,
                options.no_touch},
               view_, now);
  const bool is_script = command.program != Program::kNone;
  const State state = is_script                        ? RunScript(command, args)
                      : command.HasTrait(kCarriesSwap) ? RunSwap(args)
                                                       : RunTransaction(command, args);
  return TakeEnded(state);
}

std::optional<BlockRunner::Ended> BlockRunner::TakeEnded(State state) {
  if (state == State::kPaused) return std::nullopt;
  if (refusal_ || !view_.spoiled_by().empty())
    Abandon(refusal_ ? std::string(refusal_->text) : view_.spoiled_by());
  // The Lua code makes a script's reply, so no error of it means more than Status::kError.
  if (!ErrorTextOf(ended_.reply.bytes).empty()) ended_.reply.summary.status = Status::kError;
  if (refusal_) ended_.reply.summary.status = refusal_->status;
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

// ---- scripts

BlockRunner::State BlockRunner::RunScript(const Command& command, Args args) {
  const int64_t limit_ms = config_.lua_time_limit;
  const int64_t slice_us = limit_ms == 0 ? INT64_MAX : limit_ms * kUsInMs;
  std::string error;
  auto state = ScriptEngine::State::kEnded;
  const auto parts = ParseBlockArgs(command, args);
  if (parts) {
    if (options_.tracks_reads) {
      tracked_.clear();
      for (const std::string_view key : parts->keys) tracked_.emplace(cluster::ClientNameOf(key));
    }
    state = block_.BeginScript(MakeEngine(), command, args, *parts, *this, slice_us, error);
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

// The time of a script is that of its beginning.
std::optional<BlockRunner::Ended> BlockRunner::Resume() {
  block_.FindUser();
  return TakeEnded(End(engine_->Resume(kSliceUs)));
}

BlockRunner::State BlockRunner::End(ScriptEngine::State state) {
  if (state == ScriptEngine::State::kPaused && (!options_.may_pause || refusal_)) {
    paused_ = false;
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
  block_.DropDeferred();
  return std::nullopt;
}

// ---- what scripts call

void BlockRunner::Call(Args args, resp::Protocol protocol, std::string& reply) {
  std::vector<std::string_view> words;
  if (!config_.renamed_commands.empty())
    args = InWordsOfTable(config_.renamed_commands, args, words);
  const Command* const command = args.empty() ? nullptr : FindByArgs(args);
  if (const std::string error = WhyNotCall(command, args); !error.empty()) {
    if (!refusal_) telemetry_.CountRefused(command, error);
    return resp::ReplyWriter(reply, protocol).Error(error);
  }
  if (options_.keys && command->publishes()) {
    clients_.monitors().Feed(session_, *command, args, now_);
    return block_.Defer(args, protocol, reply);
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
  const bool finds_keys = options_.keys && LoadsUnnamedKeys(*command, args);
  if (finds_keys) view_.TellLoads([this](const cluster::KeyRef& ref) { TakeKey(ref); });
  invoker_.Call(session_, *command, args, now);
  if (finds_keys) view_.TellLoads(nullptr);
  session_.view = &view_;
  block_.TakeOutput(reply);
}

std::string BlockRunner::WhyNotCall(const Command* command, Args args) {
  if (!view_.spoiled_by().empty()) return view_.spoiled_by();
  std::string error = block_.WhyNotCall(command, args, view_.has_changes() || has_written_through_);
  if (!error.empty() || !options_.keys) return error;
  if ((FindsKeys(*command, args) && !member_.node().routing().IsOneTeam()) ||
      ReadsUntrackedKey(*command, args)) {
    Span();
    return view_.spoiled_by();
  }
  if (command->HasTrait(kListsKeys) && !TakeAllKeys()) return std::string(kLacksKeys);
  return WhyNotKeys(*command, args);
}

bool BlockRunner::ReadsUntrackedKey(const Command& command, Args args) {
  if (!options_.tracks_reads || !command.HasFlag(kReadOnly)) return false;
  KeyIndexesOf(command, args, key_indexes_);
  return !std::ranges::all_of(key_indexes_,
                              [&](size_t index) { return tracked_.contains(args[index]); });
}

// In a cluster: returns the error if the block may not use one of the command's keys, or "".
std::string BlockRunner::WhyNotKeys(const Command& command, Args args) {
  const std::optional<Args> stored = stored_.Of(command, args, session_.database);
  if (!stored) {
    Refuse(kKeysPaused);
    return std::string(kKeysPaused.text);
  }
  KeyIndexesOf(command, args, key_indexes_);
  for (const size_t index : key_indexes_) {
    if (!TakeKey({session_.database, (*stored)[index]})) return view_.spoiled_by();
  }
  return {};
}

// Notes the key if the block has not declared it. Returns false if the block may not use it.
bool BlockRunner::TakeKey(const cluster::KeyRef& ref) {
  const std::span<const cluster::KeyRef> declared = *options_.keys;
  if (!declared.empty() && ref == declared[0]) return true;
  if (known_keys_.empty()) known_keys_.insert(declared.begin(), declared.end());
  if (known_keys_.contains(ref)) return true;
  const cluster::Routing& routing = member_.node().routing();
  // Among several teams, a block without a declared key runs at any node.
  if (declared.empty() ? !routing.IsOneTeam() : !routing.AreOfOneTeam(declared[0].key, ref.key)) {
    Span();
    return false;
  }
  ended_.undeclared.emplace_back(ref.database, ref.key);
  known_keys_.insert({ref.database, undeclared_names_.emplace_front(ref.key)});
  ended_.must_run_again |= !options_.is_up_to_date(ref);
  return true;
}

// Returns false if the block may not list the keys of this replica. A block without a key has no
// term yet, so it runs again with one. Only a spanning block can wait for the end of a flush.
bool BlockRunner::TakeAllKeys() {
  if (!member_.node().routing().IsOneTeam()) return false;
  if (options_.keys->empty()) return TakeKey({session_.database, ""});
  if (!options_.has_all_keys()) return false;
  if (replica_.block_records().flushing().any()) Span();
  return !refusal_;
}

// Ends the block without changes, so that its gateway runs it as a spanning block.
void BlockRunner::Span() {
  Refuse({kCrossSlot, Status::kSpans});
}

void BlockRunner::Refuse(const Failure& refusal) {
  if (!refusal_) refusal_ = refusal;
  view_.Spoil(std::string(refusal.text));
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

BlockRunner::State BlockRunner::RunTransaction(const Command& command, Args args) {
  options_.may_pause = false;
  auto program = BlockProgram::Of(command, args);
  if (!program)
    return Abandon("ERR another node passed on a transaction that this one cannot read");
  if (!TakeOtherKeys(*program)) {
    if (!member_.node().routing().IsOneTeam()) Span();
    return Abandon(kLacksKeys);
  }
  const auto is_unchanged = [this](const auto& watched) { return IsUnchanged(watched); };
  program->Begin(std::ranges::all_of(program->watched(), is_unchanged), options_.protocol,
                 ended_.reply);
  cluster::Database database = options_.database;
  for (auto lines = program->Next(); !lines.empty(); lines = program->Next()) {
    for (const BlockProgram::Line& line : lines) {
      CallQueued(line, database, ended_.reply.bytes);
      if (overdue_) return Abandon(kTooLongInTransaction);
      if (!view_.spoiled_by().empty()) return State::kEnded;
      if (const auto error = program->WhyNotGoOn(ended_.reply); !error.empty())
        return Abandon(error);
    }
  }
  return State::kEnded;
}

// Notes the watched keys of other databases. Returns false if the transaction needs keys that it
// has not declared, and this node may lack them.
bool BlockRunner::TakeOtherKeys(const BlockProgram& program) {
  for (const ForwardedTransaction::Watched& watched : program.watched()) {
    const cluster::Database database = watched.ref.database;
    if (executor_.tagging().IsPaused(watched.ref)) Refuse(kKeysPaused);
    if (database != options_.database &&
        !TakeKey({database, executor_.tagging().StoredNameOf(watched.ref)}))
      return false;
  }
  const auto is_of_team = [this](const cluster::KeyRef& ref) {
    return member_.node().routing().AreOfOneTeam(options_.keys->front().key, ref.key);
  };
  if (std::ranges::any_of(program.lines(), Selects) &&
      !std::ranges::all_of(*options_.keys, is_of_team))
    return false;
  return std::ranges::none_of(program.lines(), NeedsAllKeys) || TakeAllKeys();
}

// Nothing of the transaction happens: what came before the error would be half of it.
BlockRunner::State BlockRunner::Abandon(std::string_view error) {
  view_.Clear();
  ended_.undeclared.clear();
  ended_.must_run_again = false;
  block_.DropDeferred();
  ended_.reply.bytes.clear();
  Fail(error);
  return State::kEnded;
}

bool BlockRunner::IsUnchanged(const ForwardedTransaction::Watched& watched) {
  const std::string name = executor_.tagging().StoredNameOf(watched.ref);
  return StateOfKey(replica_, {watched.ref.database, name}, now_.unix_ms()) == watched.state;
}

// The gateway of the transaction has checked and counted the command. SELECT changes `database`.
void BlockRunner::CallQueued(const BlockProgram::Line& line, cluster::Database& database,
                             std::string& reply) {
  const auto& [command, args] = line;
  session_.protocol = options_.protocol;
  session_.database = database;  // an earlier script may have selected another one
  if (command->publishes()) return block_.Defer(args, options_.protocol, reply);
  if (database != options_.database || !executor_.tagging().empty()) WhyNotKeys(*command, args);
  if (refusal_) return;
  if (IsBlock(*command)) {
    std::ignore = RunScript(*command, args);  // replies where the others do
    return;
  }
  const bool finds_keys = LoadsUnnamedKeys(*command, args);
  if (finds_keys) view_.TellLoads([this](const cluster::KeyRef& ref) { TakeKey(ref); });
  invoker_.CallUncounted(session_, *command, args, now_);
  if (finds_keys) view_.TellLoads(nullptr);
  database = session_.database;
  block_.TakeOutput(reply);
}

}  // namespace cartwheel::server
