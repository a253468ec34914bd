// Runs scripts for tests: a host that answers from a table, and a stopwatch that tests move.
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/script/script_engine.h"

namespace cartwheel::server {

// Answers each command with the reply that a test has set for its words.
class TableHost : public ScriptHost {
 public:
  void Call(Args args, resp::Protocol protocol, std::string& reply) override {
    std::string words;
    for (const std::string_view word : args) words.append(words.empty() ? "" : " ").append(word);
    calls.push_back(words);
    protocols.push_back(protocol);
    const auto found = replies.find(words);
    reply += found == replies.end() ? "+OK\r\n" : found->second;
  }
  std::optional<bool> MayCall(Args args) override {
    if (args[0] == "nosuch") return std::nullopt;
    return args[0] != "forbidden";
  }
  void Log(ScriptLogLevel level, std::string_view text) override {
    log.push_back(std::to_string(static_cast<int>(level)) + " " + std::string(text));
  }

  std::map<std::string, std::string> replies;
  std::vector<std::string> calls;
  std::vector<resp::Protocol> protocols;
  std::vector<std::string> log;
};

class ScriptTester {
 public:
  static constexpr int64_t kSliceUs = 1000;

  explicit ScriptTester(size_t max_memory_bytes = 64 << 20, size_t max_reply_bytes = 1 << 20)
      : engine({.stopwatch_us = Stopwatch,
                .max_memory_bytes = max_memory_bytes,
                .max_reply_bytes = max_reply_bytes}) {
    now_us = 0;
    step_us = 0;
  }

  // The reply of a script that ends, or what is wrong with its text.
  std::string Run(std::string_view body) {
    const auto script = engine.Load(body);
    if (!script) return "-ERR " + script.error() + "\r\n";
    return Finish(engine.Begin(**script, run(), host, kSliceUs));
  }
  size_t MeasureMemory() { return engine.MeasureScripts() + engine.text_bytes(); }
  std::string Call(std::string_view function) {
    const ScriptFunction* found = engine.functions().Find(function);
    if (found == nullptr) return "no such function";
    return Finish(engine.Begin(*found, run(), host, kSliceUs));
  }
  // "" if the library was loaded, or the error.
  std::string LoadLibrary(std::string_view code,
                          FunctionLibraries::Policy policy = FunctionLibraries::Policy::kAppend) {
    const auto library = engine.functions().Load(code, policy, host);
    return library ? "" : library.error();
  }

  ScriptEngine::State Begin(std::string_view body) {
    return engine.Begin(**engine.Load(body), run(), host, kSliceUs);
  }

  ScriptEngine::Run run() const { return {.keys = keys, .args = args, .protocol = protocol}; }

  // Each look at the stopwatch moves it, so that a test decides how long a script takes.
  static inline int64_t now_us = 0;
  static inline int64_t step_us = 0;
  static int64_t Stopwatch() { return now_us += step_us; }

  TableHost host;
  ScriptEngine engine;
  std::vector<std::string_view> keys;
  std::vector<std::string_view> args;
  resp::Protocol protocol = resp::Protocol::kResp2;
  int pauses = 0;

 private:
  std::string Finish(ScriptEngine::State state) {
    for (; state == ScriptEngine::State::kPaused; ++pauses) state = engine.Resume(kSliceUs);
    return engine.TakeReply();
  }
};

}  // namespace cartwheel::server
