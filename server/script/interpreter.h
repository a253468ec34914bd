// A Lua state with the globals of Redis.
//
// Invariant: a script finds what the one before it found. What all scripts share is read-only, and
// the settings that they can change are restored (sandbox_lua.h).
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "server/script/lua_heap.h"
#include "server/script/lua_random.h"
#include "server/script/lua_run.h"

struct lua_State;

namespace cartwheel::server {

struct FunctionLibrary;

class Interpreter {
 public:
  // Functions have another `redis`, and get their keys and arguments as parameters.
  enum class Purpose : uint8_t { kScripts, kFunctions };
  // A compiled chunk or another function, as a reference in Lua's registry.
  using Function = int;

  Interpreter(Purpose purpose, size_t max_memory_bytes, int64_t (*stopwatch_us)());
  ~Interpreter();
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  // The interpreter that calls a function of C++.
  static Interpreter& Of(lua_State* lua);

  // `chunk` is the name that errors show, behind an '@'. The error is Lua's.
  std::expected<Function, std::string> Compile(std::string_view code, const char* chunk);
  void Release(Function function);
  // The last line of a function, as LuaRun::position has it. Behind a tail call, Lua does not know
  // the function's line any more, and most tail calls stand in the last one.
  std::string LastLineOf(Function function);

  // The globals KEYS and ARGV.
  void SetGlobals(std::span<const std::string_view> keys, std::span<const std::string_view> args);
  // While a library is loaded, its code sees nothing but redis.register_function and redis.log.
  // Takes nullptr when that is over.
  void SetLoading(FunctionLibrary* library);
  FunctionLibrary* loading() const { return loading_; }
  // From now on all scripts are paused before each command (ScriptHost::Announce).
  void PauseForCommands();

  // To be called after each run: undoes what the script has changed, and sees that memory is freed.
  void Tidy();
  void PaceCollector();
  // Returns the bytes of the heap. A small heap is mostly garbage, and is collected first if it has
  // changed since the last call.
  size_t Measure();

  LuaRun& run() { return run_; }
  const LuaHeap& heap() const { return heap_; }
  LuaRandom& random() { return random_; }
  void SettingsChanged() { settings_changed_ = true; }

 private:
  static void* Allocate(void* interpreter, void* block, size_t old_size, size_t new_size);
  void OpenLibraries();
  void LoadSandbox();
  void EnterSandbox(Purpose purpose);

  LuaHeap heap_;
  LuaRun run_;
  LuaRandom random_;
  bool settings_changed_ = false;
  size_t measured_ = 0;  // what Measure has returned last
  FunctionLibrary* loading_ = nullptr;
  size_t collected_bytes_ = 0;  // what the last full collection left
  lua_State* lua_;
  // References to what the sandbox returned.
  int globals_ = 0;
  int restore_ = 0;
  int set_loading_ = 0;
  int pause_for_commands_ = 0;  // 0 again once it has been called
};

// Pushes the strings as a table.
void PushStrings(lua_State* lua, std::span<const std::string_view> strings);

}  // namespace cartwheel::server
