#include "server/blocks/spanning/engine_pool.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "storage/check.h"

namespace cartwheel::server {

Task<std::unique_ptr<ScriptEngine>> EnginePool::Take() {
  if (in_use_ == kMostEngines || !waiting_.empty()) co_await SuspendInto(waiting_.emplace_back());
  ++in_use_;
  storage::Check(in_use_ <= kMostEngines, "a block waits for a free engine");
  const ScriptEngine::Options options{.stopwatch_us = stopwatch_us_, .pauses_for_commands = true};
  if (free_.empty()) free_.push_back(std::make_unique<ScriptEngine>(options));
  std::unique_ptr<ScriptEngine> engine = std::move(free_.back());
  free_.pop_back();
  co_return engine;
}

// The engines only cache what they have compiled, so one with many scripts is dropped.
void EnginePool::GiveBack(std::unique_ptr<ScriptEngine> engine) {
  storage::Check(in_use_ > 0 && engine != nullptr, "the engine was taken");
  constexpr size_t kMostKeptScripts = 500;
  constexpr size_t kMostKeptBytes = 2 << 20;
  --in_use_;
  if (engine->script_count() <= kMostKeptScripts && engine->text_bytes() <= kMostKeptBytes)
    free_.push_back(std::move(engine));
}

bool EnginePool::Resume() {
  bool has_resumed = false;
  for (; !waiting_.empty() && in_use_ < kMostEngines; has_resumed = true) {
    const std::coroutine_handle<> task = waiting_.front();
    waiting_.pop_front();
    task.resume();
  }
  return has_resumed;
}

void CopyFunction(std::string_view function, const FunctionLibraries& from, FunctionLibraries& to,
                  ScriptHost& host) {
  const auto is_current = [&from](const auto& each) {
    const auto original = from.all().find(each.first);
    return original != from.all().end() && original->second.code == each.second.code;
  };
  if (!std::ranges::all_of(to.all(), is_current)) to.Clear();
  if (to.Find(function) != nullptr) return;
  const ScriptFunction* const wanted = from.Find(function);
  for (const auto& [name, library] : from.all()) {
    if (wanted != nullptr && library.Find(wanted->name) == wanted)
      std::ignore = to.Load(library.code, FunctionLibraries::Policy::kReplace, host);
  }
}

}  // namespace cartwheel::server
