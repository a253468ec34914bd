// Runs scripts and functions in Lua 5.1, as Redis 7.0 does for EVAL and FCALL.
//
// Invariant: one run at a time. A run that is paused goes on with Resume, before anything else is
// loaded, dropped or begun.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>

#include "resp/reply_writer.h"
#include "server/script/function_libraries.h"
#include "server/script/interpreter.h"
#include "server/script/script_flags.h"
#include "server/script/script_host.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {

// A compiled script.
class Script {
 public:
  const std::string& sha() const { return sha_; }    // 40 hex digits, small letters
  const std::string& body() const { return body_; }  // whole, with its first line
  const ScriptFlags& flags() const { return flags_; }

 private:
  friend class ScriptEngine;
  Script() = default;

  std::string sha_;
  std::string body_;
  ScriptFlags flags_;
  Interpreter::Function function_ = 0;
  bool is_kept_ = false;
};

class ScriptEngine {
 public:
  struct Options {
    int64_t (*stopwatch_us)() = nullptr;  // monotonic
    // Of the Lua heap of scripts, and as much of that of functions. A script that needs more ends
    // with an error.
    size_t max_memory_bytes = 256 << 20;
    size_t max_reply_bytes = 512 << 20;
    bool pauses_for_commands = false;  // so that the host can wait for other nodes
  };

  explicit ScriptEngine(const Options& options);
  ~ScriptEngine();
  ScriptEngine(const ScriptEngine&) = delete;
  ScriptEngine& operator=(const ScriptEngine&) = delete;

  // Returns the script. A known body is not compiled again. The error is Redis's, without its code.
  //
  // Clients that make a new text for each call would fill the memory. So when the scripts have
  // taken half of it, a new one makes the others go. Those that are kept stay, unless their texts
  // take an eighth of the memory.
  enum class Lifetime : uint8_t { kWhileThereIsRoom, kKept };
  std::expected<const Script*, std::string> Load(std::string_view body,
                                                 Lifetime lifetime = Lifetime::kWhileThereIsRoom);
  const Script* Find(std::string_view sha) const;  // in any case; nullptr: not known
  void Flush();                                    // forgets all scripts; a new interpreter
  size_t script_count() const { return by_sha_.size(); }

  FunctionLibraries& functions() { return functions_; }
  const FunctionLibraries& functions() const { return functions_; }

  // Of the interpreter for EVAL.
  size_t MeasureScripts();
  size_t text_bytes() const { return text_bytes_; }

  enum class State : uint8_t { kEnded, kPaused };
  struct Run {
    std::span<const std::string_view> keys;
    std::span<const std::string_view> args;
    resp::Protocol protocol = resp::Protocol::kResp2;  // the client's
  };

  // Runs the script until it ends, or until it has run for `slice_us`: then it is paused, and
  // Resume goes on. `host`, the script and the function outlive the run; keys and arguments need
  // not outlive the call.
  State Begin(const Script& script, const Run& run, ScriptHost& host, int64_t slice_us);
  State Begin(const ScriptFunction& function, const Run& run, ScriptHost& host, int64_t slice_us);
  State Resume(int64_t slice_us);
  // The next Resume ends the run with Redis's error for SCRIPT KILL.
  void Kill() { killed_ = true; }

  // Of a run that has ended: one whole reply in the client's protocol.
  std::string TakeReply() { return std::move(reply_); }
  // Whether the reply is an error that the server has counted when a command gave it.
  bool reply_counted() const { return reply_counted_; }

 private:
  lua_State* Start(Interpreter& interpreter, Interpreter::Function function, std::string_view name,
                   const Run& run, ScriptHost& host);
  State Advance(int64_t slice_us);
  void WriteResult(lua_State* lua);
  void WriteError(std::string text);
  State Finish(LuaRun::Step last);

  std::unique_ptr<Interpreter> NewInterpreter() const;
  std::expected<const Script*, std::string> Add(std::string_view body, Lifetime lifetime);
  void MakeRoom();

  Options options_;
  std::unique_ptr<Interpreter> interpreter_;
  std::unordered_map<std::string_view, std::unique_ptr<Script>> by_sha_;
  std::unordered_map<std::string_view, Script*, storage::NameHash>
      by_body_;  // saves EVAL the digest
  size_t text_bytes_ = 0;
  FunctionLibraries functions_;

  Interpreter* running_ = nullptr;
  Interpreter::Function function_ = 0;
  std::string name_;  // of the running script or function, for errors
  resp::Protocol protocol_ = resp::Protocol::kResp2;
  bool killed_ = false;
  std::string reply_;
  bool reply_counted_ = false;
};

}  // namespace cartwheel::server
