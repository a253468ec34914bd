// The Lua engines of spanning blocks. A script keeps its engine while it waits for other nodes, so
// each block that runs has one of its own. Further blocks wait, before they hold any key.
#pragma once

#include <coroutine>
#include <cstddef>
#include <deque>
#include <memory>
#include <vector>

#include "server/blocks/spanning/task.h"
#include "server/script/script_engine.h"

namespace cartwheel::server {

class EnginePool {
 public:
  static constexpr size_t kMostEngines = 32;

  explicit EnginePool(int64_t (*stopwatch_us)()) : stopwatch_us_(stopwatch_us) {}

  Task<std::unique_ptr<ScriptEngine>> Take();
  void GiveBack(std::unique_ptr<ScriptEngine> engine);
  // Lets waiting tasks go on if engines are free. Returns whether any has.
  bool Resume();

 private:
  int64_t (*stopwatch_us_)();
  std::vector<std::unique_ptr<ScriptEngine>> free_;
  size_t in_use_ = 0;
  std::deque<std::coroutine_handle<>> waiting_;
};

// Gives `to` the library of a function as `from` has it. If `from` lacks the function, so does
// `to`.
void CopyFunction(std::string_view function, const FunctionLibraries& from, FunctionLibraries& to,
                  ScriptHost& host);

}  // namespace cartwheel::server
