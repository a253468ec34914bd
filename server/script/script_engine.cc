#include "server/script/script_engine.h"

#include <tuple>
#include <utility>
#include <vector>

#include <lua.hpp>

#include "server/script/lua_to_reply.h"
#include "server/script/script_error.h"
#include "server/script/sha1.h"
#include "server/text/text.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kMostReplyUs = 1'000'000;  // to turn a script's result into a reply

}  // namespace

ScriptEngine::ScriptEngine(const Options& options)
    : options_(options),
      interpreter_(NewInterpreter()),
      functions_(options.max_memory_bytes, options.stopwatch_us) {}

ScriptEngine::~ScriptEngine() = default;

std::unique_ptr<Interpreter> ScriptEngine::NewInterpreter() const {
  return std::make_unique<Interpreter>(Interpreter::Purpose::kScripts, options_.max_memory_bytes,
                                       options_.stopwatch_us);
}

std::expected<const Script*, std::string> ScriptEngine::Load(std::string_view body,
                                                             Lifetime lifetime) {
  if (const auto known = by_body_.find(body); known != by_body_.end()) {
    known->second->is_kept_ |= lifetime == Lifetime::kKept;
    return known->second;
  }
  const size_t used = interpreter_->heap().used() + text_bytes_;
  if (used > options_.max_memory_bytes / 2 && running_ == nullptr) MakeRoom();
  return Add(body, lifetime);
}

std::expected<const Script*, std::string> ScriptEngine::Add(std::string_view body,
                                                            Lifetime lifetime) {
  auto header = ParseScriptHeader(body);
  if (!header) return std::unexpected(std::move(header).error());
  // The line end stays, so that the lines have their numbers.
  const auto function = interpreter_->Compile(body.substr(header->bytes), "@user_script");
  if (!function) {
    return std::unexpected("Error compiling script (new function): " + function.error());
  }
  std::unique_ptr<Script> script(new Script);
  script->sha_ = Sha1Hex(body);
  script->body_ = body;
  script->flags_ = header->flags;
  script->function_ = *function;
  script->is_kept_ = lifetime == Lifetime::kKept;
  Script* const loaded = script.get();
  text_bytes_ += loaded->body().size();
  by_body_.emplace(loaded->body(), loaded);
  by_sha_.emplace(loaded->sha(), std::move(script));
  return loaded;
}

// A new interpreter gives all memory back at once, and compiles the kept scripts again.
void ScriptEngine::MakeRoom() {
  constexpr size_t kBytesBesideText = 256;
  std::vector<std::string> kept;
  size_t bytes = 0;
  for (const auto& [sha, script] : by_sha_) {
    if (script->is_kept_) bytes += kept.emplace_back(script->body()).size() + kBytesBesideText;
  }
  Flush();
  if (bytes > options_.max_memory_bytes / 8) return;
  for (const std::string& body : kept) std::ignore = Add(body, Lifetime::kKept);
  // Code can be much larger than its text.
  if (interpreter_->heap().used() + text_bytes_ > options_.max_memory_bytes / 8 * 3) Flush();
}

const Script* ScriptEngine::Find(std::string_view sha) const {
  auto found = by_sha_.find(sha);
  if (found == by_sha_.end() && sha.size() == 40) found = by_sha_.find(ToLower(sha));
  return found == by_sha_.end() ? nullptr : found->second.get();
}

void ScriptEngine::Flush() {
  storage::Check(running_ == nullptr, "no script runs while all are forgotten");
  by_body_.clear();
  by_sha_.clear();
  text_bytes_ = 0;
  interpreter_ = NewInterpreter();
}

size_t ScriptEngine::MeasureScripts() {
  return running_ == nullptr ? interpreter_->Measure() : interpreter_->heap().used();
}

lua_State* ScriptEngine::Start(Interpreter& interpreter, Interpreter::Function function,
                               std::string_view name, const Run& run, ScriptHost& host) {
  storage::Check(running_ == nullptr, "one script runs at a time");
  running_ = &interpreter;
  if (options_.pauses_for_commands) interpreter.PauseForCommands();
  function_ = function;
  name_ = name;
  protocol_ = run.protocol;
  killed_ = false;
  lua_State* lua = interpreter.run().Prepare(host);
  lua_rawgeti(lua, LUA_REGISTRYINDEX, function);
  return lua;
}

ScriptEngine::State ScriptEngine::Begin(const Script& script, const Run& run, ScriptHost& host,
                                        int64_t slice_us) {
  Start(*interpreter_, script.function_, script.sha(), run, host);
  interpreter_->SetGlobals(run.keys, run.args);
  return Advance(slice_us);
}

ScriptEngine::State ScriptEngine::Begin(const ScriptFunction& function, const Run& run,
                                        ScriptHost& host, int64_t slice_us) {
  lua_State* lua = Start(functions_.interpreter(), function.function, function.name, run, host);
  PushStrings(lua, run.keys);
  PushStrings(lua, run.args);
  return Advance(slice_us);
}

ScriptEngine::State ScriptEngine::Resume(int64_t slice_us) {
  storage::Check(running_ != nullptr, "a script is paused");
  if (!killed_) return Advance(slice_us);
  // Nothing of the script runs any more, so that it cannot catch the error.
  WriteError("ERR Script killed by user with SCRIPT KILL...");
  return Finish(LuaRun::Step::kPaused);
}

ScriptEngine::State ScriptEngine::Advance(int64_t slice_us) {
  LuaRun& run = running_->run();
  const LuaRun::Step step = run.Continue(slice_us);
  if (step == LuaRun::Step::kPaused) return State::kPaused;
  reply_.clear();
  reply_counted_ = false;
  if (run.doomed()) {
    WriteError("ERR " + run.reason());
  } else if (step == LuaRun::Step::kReturned) {
    WriteResult(run.coroutine());
  } else {
    ScriptError error = ReadError(run.coroutine());
    WriteError(std::move(error.text));
    reply_counted_ = error.counted;
  }
  return Finish(step);
}

void ScriptEngine::WriteResult(lua_State* lua) {
  if (lua_istable(lua, 1)) reply_counted_ = ReadError(lua).counted;
  const LuaReplyOptions options{.client = protocol_,
                                .script = running_->run().protocol(),
                                .max_bytes = options_.max_reply_bytes,
                                .stopwatch_us = options_.stopwatch_us,
                                .most_us = kMostReplyUs};
  if (AppendReply(lua, options, reply_)) return;
  std::string().swap(reply_);
  resp::ReplyWriter(reply_, protocol_)
      .Error("ERR the reply of the script is too long: the limits are " +
             std::to_string(options_.max_reply_bytes) + " bytes and a second of work");
}

void ScriptEngine::WriteError(std::string text) {
  reply_.clear();
  reply_counted_ = false;
  std::string position = running_->run().position();
  if (position.empty()) position = running_->LastLineOf(function_);
  text += " script: " + name_ + ", on " + position + ".";
  resp::ReplyWriter(reply_, protocol_).Error(text);
}

ScriptEngine::State ScriptEngine::Finish(LuaRun::Step last) {
  running_->run().End(last);
  running_->Tidy();
  running_ = nullptr;
  return State::kEnded;
}

}  // namespace cartwheel::server
