#include "server/blocks/spanning/spanning_block.h"

#include <algorithm>
#include <forward_list>
#include <tuple>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/blocks/spanning/swap.h"
#include "server/invoke/client_words.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kAttemptAgainAfterUs = 10'000;
// A block that keeps losing its holds gives up after so many times `dyn-deadline`.
constexpr int64_t kDeadlinesForHolds = 30;
// A script lets the node run a turn after this time.
constexpr int64_t kSpanningSliceUs = 50'000;
constexpr int64_t kMostTimeLimits = 10;

constexpr std::string_view kSpansTooLong =
    "ERR the script has held keys of several nodes for ten times lua-time-limit; nothing was done";
constexpr std::string_view kSearchSpans =
    "ERR a script or transaction cannot search while it uses several teams or flushes; nothing was "
    "done. Send the search by itself";
constexpr std::string_view kFlushInUpgrade =
    "TRYAGAIN a transaction can flush a database when all members run release 0.5; nothing was "
    "done. Send the flush by itself";
constexpr std::string_view kCannotPause =
    "ERR a script on keys of several nodes cannot call commands from a callback of C code, such "
    "as the reader of load; nothing was done";

bool IsFlushByItself(const Command& command) {
  return command.HasTrait(kCarriesFlush) && !command.HasTrait(kCarriesTransaction);
}

}  // namespace

SpanningBlock::SpanningBlock(const Parts& parts, const DecisionAttempts::Decision& request,
                             uint64_t seed)
    : parts_(parts),
      request_(request),
      random_state_(seed),
      age_{parts.now.unix_us, seed},
      options_{.levels = request.options.levels,
               .session = request.options.session,
               .writes = &writes_,
               .no_touch = request.options.no_touch} {
  request_.args.List(args_);
  const Command& command = *request_.command;
  auto program = BlockProgram::Of(command, args_);
  storage::Check(program.has_value(), "this node has encoded the block, and checked its commands");
  program_.emplace(*std::move(program));
  const bool is_plain = command.parse != nullptr || command.HasTrait(kCarriesBatch);
  if (is_plain) ordering_ = OrderingOf(command, args_);
  if (options_.levels.writes_in_home || parts.member.node().ring().is_home()) return;
  // Reads and writes that merge stay in their client's region, and so does a flush by itself.
  options_.levels.decides_locally |= IsFlushByItself(command) || (ordering_ < Ordering::kInHome &&
                                                                  !command.HasTrait(kShowsEntries));
}

void SpanningBlock::Beat() {
  if (attempt_) attempt_->Beat();
}

void SpanningBlock::Forget(const cluster::SessionContext& session) {
  options_.Forget(session);
  request_.options.Forget(session);
}

// ---- attempts

Task<Reply> SpanningBlock::Run() {
  if (HasScript()) engine_ = co_await parts_.engines.Take();
  Reply reply = co_await MakeAttempts();
  if (engine_ != nullptr) parts_.engines.GiveBack(std::move(engine_));
  if (cluster::OwnWrites* const of_client = request_.options.writes) {
    for (const cluster::WriteRange& range : writes_.Ranges()) of_client->Note(range);
  }
  co_return reply;
}

bool SpanningBlock::HasScript() const {
  return std::ranges::any_of(program_->lines(), [](const BlockProgram::Line& line) {
    return line.command->program != Program::kNone;
  });
}

// Whether its gateway has another way for it while a team has no majority: by team, or singly.
bool SpanningBlock::MayRunOtherwise() const {
  return request_.command->HasTrait(kCarriesBatch) ||
         (request_.command->gather != Gather::kNever && ordering_ < Ordering::kInHome);
}

// Lost holds are a normal part of contention. Any other refusal shows a failure, after which the
// block has the usual deadline.
Task<Reply> SpanningBlock::MakeAttempts() {
  const int64_t deadline_us = parts_.calls.deadline_us();
  const int64_t began_us = parts_.now.monotonic_us;
  std::optional<int64_t> refused_at_us;
  for (int attempts = 1;; ++attempts) {
    Reply reply = co_await BeginAttempt();
    std::optional<Reply> failure = co_await attempt_->End();
    if (!failure && parts_.samples.WantsNext()) parts_.samples.Add({}, attempt_->keys());
    attempt_.reset();
    if (!failure) {
      parts_.executor.Announce(commands_->TakeNotices());
      block_.Publish(parts_.now);
      for (const auto& [kind, database] : flushes_)
        parts_.of_clients.NoteFlush(kind, database, parts_.now);
      co_return reply;
    }
    Status& status = failure->summary.status;
    if (status == Status::kUncertain) co_return *failure;
    const int64_t now_us = parts_.now.monotonic_us;
    const bool has_lost_holds = ErrorTextOf(failure->bytes) == kHoldsLost.text;
    const bool lacks_majority =
        status == Status::kRetry || ErrorTextOf(failure->bytes) == kNoMajority.text;
    if (!has_lost_holds && lacks_majority && MayRunOtherwise()) {
      status = Status::kRetry;
      co_return *failure;
    }
    if (!has_lost_holds && !refused_at_us) refused_at_us = now_us;
    const bool goes_on = has_lost_holds ? now_us < began_us + kDeadlinesForHolds * deadline_us
                                        : status == Status::kRetry &&
                                              now_us < std::max(*refused_at_us + deadline_us,
                                                                parts_.calls.patient_until_us());
    if (!goes_on) {
      status = Status::kError;
      co_return *failure;
    }
    if (!has_lost_holds || attempts % 8 == 0) co_await parts_.calls.Sleep(kAttemptAgainAfterUs);
  }
}

Task<Reply> SpanningBlock::BeginAttempt() {
  const cluster::Ring& ring = parts_.member.node().ring();
  const CallOptions& client = request_.options;
  const bool is_local =
      options_.levels.decides_locally && !options_.levels.writes_in_home && !ring.is_home();
  const bool may_tell = parts_.member.node().peers().version().AllSpeak(cluster::kExactProtocol);
  const StepHead head{
      .branch = {.block = cluster::NextRandom(random_state_)},
      .age = age_,
      .scope = is_local ? cluster::ScopeOfRegion(ring.own_region().name) : cluster::kHomeScope,
      .ordering = may_tell ? ordering_ : Ordering::kLinearizable,
      .is_batch = may_tell && request_.command->HasTrait(kCarriesBatch)};
  attempt_.emplace(parts_.calls, head, options_);
  flushes_.clear();
  commands_.emplace(*attempt_, parts_.replica, parts_.executor, parts_.calls.now());
  block_.Begin({client.database, client.protocol, client.user, 0, parts_.member.self()}, no_keys_,
               parts_.now);
  return RunProgram();
}

// ---- the program

Task<Reply> SpanningBlock::RunProgram() {
  storage::Check(attempt_.has_value() && commands_.has_value(), "an attempt has begun");
  const resp::Protocol protocol = request_.options.protocol;
  Reply all;
  bool is_unchanged = true;
  if (!program_->watched().empty()) is_unchanged = co_await AreUnchanged();
  program_->Begin(is_unchanged, protocol, all);
  for (auto lines = program_->Next(); !lines.empty() && !attempt_->has_failed();
       lines = program_->Next()) {
    if (lines[0].is_on_keys()) {
      std::vector<KeyCommand> on_keys;
      on_keys.reserve(lines.size());
      for (const BlockProgram::Line& line : lines)
        on_keys.push_back({line.command, line.args, block_.session().database, protocol});
      std::vector<Reply> replies = co_await commands_->Run(on_keys);
      for (Reply& reply : replies) program_->Add(std::move(reply), all);
    } else {
      Reply reply = co_await RunCommand(*lines[0].command, lines[0].args, protocol);
      program_->Add(std::move(reply), all);
    }
    if (const auto error = program_->WhyNotGoOn(all); !error.empty())
      attempt_->Fail(ErrorReply(error));
  }
  co_return all;
}

Task<bool> SpanningBlock::AreUnchanged() {
  std::vector<Action> actions;
  actions.reserve(program_->watched().size());
  std::forward_list<std::string> names;
  for (const ForwardedTransaction::Watched& watched : program_->watched()) {
    names.push_front(parts_.member.tagging().StoredNameOf(watched.ref));
    actions.push_back(Action::On({watched.ref.database, names.front()}, Action::Kind::kState));
  }
  const std::vector<Reply> states = co_await attempt_->Run(actions);
  co_return IsPlanted(Mutation::kIgnoresWatch) ||
      std::ranges::equal(states, program_->watched(), {}, &Reply::bytes,
                         &ForwardedTransaction::Watched::state);
}

Task<bool> SpanningBlock::Flush(WalkKind kind) {
  storage::Check(kind == WalkKind::kFlushAll || kind == WalkKind::kFlushDb, "it is a flush");
  if (!parts_.member.node().peers().version().AllSpeak(cluster::kExactProtocol))
    attempt_->Fail(ErrorReply(kFlushInUpgrade));
  flushes_.emplace_back(kind, block_.session().database);
  cluster::DatabaseSet databases;
  return attempt_->Flush(kind == WalkKind::kFlushAll ? databases.set()
                                                     : databases.set(block_.session().database));
}

// Runs any command of the block.
Task<Reply> SpanningBlock::RunCommand(const Command& command, Args args, resp::Protocol protocol) {
  block_.FindUser();
  Session& session = block_.session();
  if (command.HasTrait(kSearches)) {
    attempt_->Fail(ErrorReply(kSearchSpans));
    co_return Reply();
  }
  if (command.HasTrait(kCarriesSwap) ||
      (command.HasTrait(kListsKeys) && command.walk == WalkKind::kNone)) {
    const auto pair = ParseDatabasePair(args.last(2), parts_.config.databases);
    if (!pair) co_return ErrorReply(pair.error());
    co_return co_await SwapOverTeams(*pair, parts_.member.tagging(), *attempt_);
  }
  if (IsFlushByItself(command)) {
    co_await Flush(FindCommand(args[1])->walk);
    co_return OkReply();
  }
  if (IsBlock(command)) co_return co_await RunScript(command, args);
  if (command.parse != nullptr) {
    const KeyCommand on_keys{&command, args, session.database, protocol};
    co_return co_await commands_->Run(on_keys);
  }
  if (command.HasTrait(kListsKeys)) {
    const auto request = ParseKeyspaceRequest(command, args);
    if (!request) co_return ErrorReply(request.error());
    Task<Reply> walk = attempt_->Walk(*request, session.database, protocol);
    co_return co_await walk;
  }
  if (command.walk != WalkKind::kNone) {
    const auto request = ParseKeyspaceRequest(command, args);
    if (!request) co_return ErrorReply(request.error());
    co_await Flush(request->kind);
    if (attempt_->has_failed()) co_return Reply();
  }
  Reply reply;
  if (command.publishes()) {
    block_.Defer(args, protocol, reply.bytes);
  } else {
    session.protocol = protocol;
    parts_.invoker.CallUncounted(session, command, args, parts_.now);
    block_.TakeOutput(reply.bytes);
  }
  co_return reply;
}

// ---- scripts

Task<Reply> SpanningBlock::RunScript(const Command& command, Args args) {
  const auto block_args = ParseBlockArgs(command, args);
  if (!block_args) co_return ErrorReply(block_args.error());
  ScriptEngine& known = parts_.blocks.MakeEngine();
  if (command.program == Program::kText) std::ignore = known.Load(args[1]);  // for a later EVALSHA
  const bool is_function = command.program == Program::kFunction;
  if (is_function) CopyFunction(args[1], known.functions(), engine_->functions(), *this);
  if (command.program == Program::kSha && engine_->Find(args[1]) == nullptr) {
    if (const Script* const script = known.Find(args[1]))
      std::ignore = engine_->Load(script->body());
  }
  const cluster::Database database = block_.session().database;
  script_ = Running{is_function, parts_.now.monotonic_us};
  const auto stopwatch_us = parts_.telemetry.stopwatch();
  int64_t slice_began_us = stopwatch_us();
  std::string error;
  auto state =
      block_.BeginScript(*engine_, command, args, *block_args, *this, kSpanningSliceUs, error);
  while (state == ScriptEngine::State::kPaused) {
    if (!script_->announced.empty()) script_->reply = co_await RunAnnounced();
    if (stopwatch_us() >= slice_began_us + kSpanningSliceUs) {
      co_await parts_.calls.Sleep(1);
      slice_began_us = stopwatch_us();
    }
    if (HasRunFor(kMostTimeLimits)) attempt_->Fail(ErrorReply(kSpansTooLong));
    if (attempt_->has_failed()) engine_->Kill();
    block_.FindUser();
    state = engine_->Resume(kSpanningSliceUs);
  }
  script_.reset();
  block_.session().database = database;
  if (!error.empty()) co_return ErrorReply(error);
  Reply reply{engine_->TakeReply()};
  if (!ErrorTextOf(reply.bytes).empty()) reply.summary.status = Status::kError;
  co_return reply;
}

bool SpanningBlock::HasRunFor(int64_t time_limits) const {
  const int64_t limit_ms = parts_.config.lua_time_limit;
  return limit_ms != 0 &&
         (parts_.now.monotonic_us - script_->began_us) / 1000 / time_limits >= limit_ms;
}

bool SpanningBlock::Kill(bool function) {
  if (!script_ || script_->is_function != function || !HasRunFor(1)) return false;
  attempt_->Fail(ErrorReply("ERR Script killed by user with SCRIPT KILL..."));
  return true;
}

void SpanningBlock::Announce(Args args, resp::Protocol protocol) {
  script_->announced.assign(args.begin(), args.end());
  script_->protocol = protocol;
}

Task<Reply> SpanningBlock::RunAnnounced() {
  const std::vector<std::string> kept = std::exchange(script_->announced, {});
  const std::vector<std::string_view> said(kept.begin(), kept.end());
  std::vector<std::string_view> words;
  const Args args = InWordsOfTable(parts_.config.renamed_commands, said, words);
  const Command* const command = args.empty() ? nullptr : FindByArgs(args);
  std::string error = block_.WhyNotCall(command, args, attempt_->has_changes());
  if (error.empty()) error = WhyOptionIsDenied(block_.session(), *command, args);
  if (!error.empty()) {
    parts_.telemetry.CountRefused(command, error);
    co_return ErrorReply(error);
  }
  parts_.telemetry.CountCall(*command);
  if (!command->HasFlag(kSkipMonitor | kAdmin))
    parts_.clients.monitors().Feed(block_.session(), *command, args, parts_.now);
  const auto* const client = std::get_if<ReplyPlace>(&request_.client);
  if (request_.options.tracks_reads && client != nullptr && command->HasFlag(kReadOnly))
    parts_.clients.tracking().NoteLaterRead(client->session, *command, args);
  co_return co_await RunCommand(*command, args, script_->protocol);
}

void SpanningBlock::Call(Args /*args*/, resp::Protocol /*protocol*/, std::string& reply) {
  if (!script_->reply) attempt_->Fail(script_->reply.emplace(ErrorReply(kCannotPause)));
  reply += std::exchange(script_->reply, std::nullopt)->bytes;
}

}  // namespace cartwheel::server
