#include "server/script/interpreter.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <lua.hpp>

#include "server/script/json_order.h"
#include "server/script/json_size.h"
#include "server/script/lua_51.h"
#include "server/script/lua_libraries.h"
#include "server/script/sandbox_lua.h"
#include "server/script/tail_calls.h"
#include "storage/check.h"

extern "C" int luaopen_cjson(lua_State* lua);  // lua-cjson's header names no types

namespace cartwheel::server {
namespace {

// A heap that has doubled since its last full collection, and grown by this much, is collected.
constexpr size_t kTolerableGarbage = 8 << 20;

// Percent of the living heap at which the collector begins its next cycle. A small heap, which is
// the rule, may grow tenfold: that makes the collector's share of a short script small.
constexpr size_t kSmallHeapBytes = 2 << 20;
constexpr int kSmallHeapPause = 1000;
constexpr int kLargeHeapPause = 150;

LuaRun& RunOf(lua_State* lua) {
  return Interpreter::Of(lua).run();
}

// As Lua 5.1 has it: the message is a string, and gets its place in the script.
int Assert(lua_State* lua) {
  luaL_checkany(lua, 1);
  if (lua_toboolean(lua, 1) != 0) return lua_gettop(lua);
  return luaL_error(lua, "%s", luaL_optstring(lua, 2, "assertion failed!"));
}

int Random(lua_State* lua) {
  const double random = Interpreter::Of(lua).random().Next();
  const int arguments = lua_gettop(lua);
  if (arguments == 0) {
    lua_pushnumber(lua, random);
    return 1;
  }
  if (arguments > 2) return luaL_error(lua, "wrong number of arguments");
  const double first = arguments == 1 ? 1 : luaL_checkint(lua, 1);
  const double last = luaL_checkint(lua, arguments);
  luaL_argcheck(lua, first <= last, arguments, "interval is empty");
  lua_pushnumber(lua, std::floor(random * (last - first + 1)) + first);
  return 1;
}

int RandomSeed(lua_State* lua) {
  Interpreter::Of(lua).random().Seed(static_cast<int32_t>(luaL_checkinteger(lua, 1)));
  return 0;
}

int PushBoolean(lua_State* lua, bool value) {
  lua_pushboolean(lua, value ? 1 : 0);
  return 1;
}

// A function of Lua's that calls back, which is in the first upvalue.
int CallGuarded(lua_State* lua) {
  if (RunOf(lua).is_deep()) return luaL_error(lua, "C stack overflow");
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

int FormatGuarded(lua_State* lua) {
  PrintFractionsAsC(lua);
  return CallGuarded(lua);
}

struct LibraryFunction {
  const char* library;
  const char* name;
  lua_CFunction guard = CallGuarded;
};
constexpr LibraryFunction kCallBack[] = {
    {"string", "format", FormatGuarded}, {"string", "gsub"}, {"table", "sort"}};

int RewriteAsLua51(lua_State* lua) {
  size_t size = 0;
  const char* const code = luaL_checklstring(lua, 1, &size);
  const std::string changed = AsLua51({code, size});
  lua_pushlstring(lua, changed.data(), changed.size());
  return 1;
}

constexpr luaL_Reg kSandboxFunctions[] = {
    {"announce", AnnounceCommand},
    {"as_51", RewriteAsLua51},
    {"assert", Assert},
    {"check_size", CheckJsonSize},
    {"clock",
     [](lua_State* lua) {
       lua_pushnumber(lua, static_cast<double>(RunOf(lua).StopwatchUs()) / 1e6);
       return 1;
     }},
    {"random", Random},
    {"randomseed", RandomSeed},
    {"sorting", MakeSortingEncoder},
    {"settings_changed",
     [](lua_State* lua) {
       Interpreter::Of(lua).SettingsChanged();
       return 0;
     }},
    {"deep", [](lua_State* lua) { return PushBoolean(lua, RunOf(lua).is_deep()); }},
    {"doomed", [](lua_State* lua) { return PushBoolean(lua, RunOf(lua).doomed()); }},
    {"paused", [](lua_State* lua) { return PushBoolean(lua, RunOf(lua).paused()); }},
    {"outermost", [](lua_State* lua) { return PushBoolean(lua, RunOf(lua).coroutine() == lua); }},
    {"locate",
     [](lua_State* lua) {
       RunOf(lua).Locate(lua);
       return 1;
     }},
    {"run_on",
     [](lua_State* lua) {
       RunOf(lua).RunOn(lua);
       return 0;
     }},
};

}  // namespace

Interpreter::Interpreter(Purpose purpose, size_t max_memory_bytes, int64_t (*stopwatch_us)())
    : heap_(max_memory_bytes),
      run_(heap_, stopwatch_us),
      lua_(lua_newstate(&Interpreter::Allocate, this)) {
  storage::Check(lua_ != nullptr, "there is memory for a Lua state");
  luaJIT_setmode(lua_, 0, LUAJIT_MODE_ENGINE | LUAJIT_MODE_OFF);  // compiled code calls no hooks
  OpenLibraries();
  EnterSandbox(purpose);
  PaceCollector();
  collected_bytes_ = heap_.used();
}

Interpreter::~Interpreter() {
  lua_close(lua_);
}

void* Interpreter::Allocate(void* interpreter, void* block, size_t old_size, size_t new_size) {
  Interpreter& self = *static_cast<Interpreter*>(interpreter);
  void* const resized = self.heap_.Resize(block, old_size, new_size);
  if (new_size > old_size && self.heap_.is_crowded()) self.run_.TickSoon();
  return resized;
}

// The allocator's argument is what Lua hands back fastest.
Interpreter& Interpreter::Of(lua_State* lua) {
  void* interpreter = nullptr;
  lua_getallocf(lua, &interpreter);
  return *static_cast<Interpreter*>(interpreter);
}

void Interpreter::OpenLibraries() {
  constexpr luaL_Reg kLibraries[] = {
      {"", luaopen_base},
      {LUA_TABLIBNAME, luaopen_table},
      {LUA_STRLIBNAME, luaopen_string},
      {LUA_MATHLIBNAME, luaopen_math},
      {LUA_BITLIBNAME, luaopen_bit},
  };
  for (const luaL_Reg& library : kLibraries) {
    lua_pushcfunction(lua_, library.func);
    lua_pushstring(lua_, library.name);
    lua_call(lua_, 1, 0);
  }
  for (const LibraryFunction& function : kCallBack) {
    lua_getglobal(lua_, function.library);
    lua_getfield(lua_, -1, function.name);
    storage::Check(lua_tocfunction(lua_, -1) != nullptr, "a function of the library is in C");
    lua_pushcclosure(lua_, function.guard, 1);
    lua_setfield(lua_, -2, function.name);
    lua_pop(lua_, 1);
  }
}

// Without line numbers, so that no error shows those of the sandbox.
void Interpreter::LoadSandbox() {
  lua_getglobal(lua_, "string");
  lua_getfield(lua_, -1, "dump");
  const int status = luaL_loadbufferx(lua_, kSandbox.data(), kSandbox.size(), "sandbox", "t");
  storage::Check(status == 0, "the sandbox compiles");
  lua_pushboolean(lua_, 1);
  lua_call(lua_, 2, 1);
  size_t size = 0;
  const char* stripped = lua_tolstring(lua_, -1, &size);
  storage::Check(luaL_loadbufferx(lua_, stripped, size, "sandbox", "b") == 0, "and loads");
}

void Interpreter::EnterSandbox(Purpose purpose) {
  const bool functions = purpose == Purpose::kFunctions;
  LoadSandbox();

  lua_newtable(lua_);
  for (const luaL_Reg& function : kSandboxFunctions) {
    lua_pushcfunction(lua_, function.func);
    lua_setfield(lua_, -2, function.name);
  }
  lua_pushboolean(lua_, functions ? 1 : 0);
  lua_setfield(lua_, -2, "functions");
  lua_pushcfunction(lua_, luaopen_cjson);
  lua_call(lua_, 0, 1);
  lua_setfield(lua_, -2, "cjson");
  PushMessagePackLibrary(lua_);
  lua_setfield(lua_, -2, "cmsgpack");
  PushStructLibrary(lua_);
  lua_setfield(lua_, -2, "struct");
  PushRedisLibrary(lua_);
  if (!functions) AddDebuggerStubs(lua_);
  lua_setfield(lua_, -2, "redis");
  PushLoadingRedisLibrary(lua_);
  lua_setfield(lua_, -2, "loading_redis");

  storage::Check(lua_pcall(lua_, 1, 6, 0) == 0, "the sandbox is complete");
  lua_replace(lua_, LUA_GLOBALSINDEX);  // what is compiled from here on sees the sandbox
  pause_for_commands_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
  set_loading_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
  restore_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
  run_.Attach(lua_, luaL_ref(lua_, LUA_REGISTRYINDEX));
  globals_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
}

std::expected<Interpreter::Function, std::string> Interpreter::Compile(std::string_view code,
                                                                       const char* chunk) {
  const std::string text = WithoutLibraryTailCalls(AsLua51(code));
  if (luaL_loadbufferx(lua_, text.data(), text.size(), chunk, "t") != 0) {
    std::string error = lua_tostring(lua_, -1);
    lua_pop(lua_, 1);
    return std::unexpected(std::move(error));
  }
  return luaL_ref(lua_, LUA_REGISTRYINDEX);
}

std::string Interpreter::LastLineOf(Function function) {
  lua_rawgeti(lua_, LUA_REGISTRYINDEX, function);
  lua_Debug info;
  lua_getinfo(lua_, ">SL", &info);  // pushes a table whose keys are the lines with code
  if (!lua_istable(lua_, -1)) {     // of a function in C: nil
    lua_pop(lua_, 1);
    return info.source;
  }
  lua_Integer last = 0;
  for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
    last = std::max(last, lua_tointeger(lua_, -2));
  }
  lua_pop(lua_, 1);
  return std::string(info.source) + ":" + std::to_string(last);
}

void Interpreter::Release(Function function) {
  luaL_unref(lua_, LUA_REGISTRYINDEX, function);
}

void PushStrings(lua_State* lua, std::span<const std::string_view> strings) {
  lua_createtable(lua, static_cast<int>(strings.size()), 0);
  for (size_t i = 0; i < strings.size(); ++i) {
    lua_pushlstring(lua, strings[i].data(), strings[i].size());
    lua_rawseti(lua, -2, static_cast<int>(i) + 1);
  }
}

void Interpreter::SetGlobals(std::span<const std::string_view> keys,
                             std::span<const std::string_view> args) {
  lua_rawgeti(lua_, LUA_REGISTRYINDEX, globals_);
  PushStrings(lua_, keys);
  lua_setfield(lua_, -2, "KEYS");
  PushStrings(lua_, args);
  lua_setfield(lua_, -2, "ARGV");
  lua_pop(lua_, 1);
}

void Interpreter::SetLoading(FunctionLibrary* library) {
  loading_ = library;
  lua_rawgeti(lua_, LUA_REGISTRYINDEX, set_loading_);
  lua_pushboolean(lua_, library != nullptr ? 1 : 0);
  lua_call(lua_, 1, 0);
}

void Interpreter::PauseForCommands() {
  if (pause_for_commands_ == 0) return;
  lua_rawgeti(lua_, LUA_REGISTRYINDEX, std::exchange(pause_for_commands_, 0));
  lua_call(lua_, 0, 0);
}

void Interpreter::Tidy() {
  random_.ForgetSeed();
  const size_t tolerable = std::min(kTolerableGarbage, heap_.limit() / 4);
  const bool large = heap_.used() > 2 * collected_bytes_ + tolerable;
  if (settings_changed_ || large) {
    lua_rawgeti(lua_, LUA_REGISTRYINDEX, restore_);
    lua_call(lua_, 0, 0);
    settings_changed_ = false;
  }
  if (!large) return;
  SetGlobals({}, {});
  // Each collection halves Lua's own buffer for strings, which may be the largest part.
  do {
    collected_bytes_ = heap_.used();
    lua_gc(lua_, LUA_GCCOLLECT, 0);
  } while (heap_.used() < collected_bytes_ / 4 * 3);
  collected_bytes_ = heap_.used();
  heap_.NoteCollected();
}

size_t Interpreter::Measure() {
  if (heap_.used() < kSmallHeapBytes && heap_.used() != measured_) lua_gc(lua_, LUA_GCCOLLECT, 0);
  return measured_ = heap_.used();
}

void Interpreter::PaceCollector() {
  const bool small = heap_.used() < kSmallHeapBytes;
  lua_gc(lua_, LUA_GCSETPAUSE, small ? kSmallHeapPause : kLargeHeapPause);
}

}  // namespace cartwheel::server
