// redis.*, as scripts see it.
#include <charconv>
#include <cmath>
#include <cstdint>
#include <iterator>

#include <lua.hpp>

#include "server/script/function_library.h"
#include "server/script/interpreter.h"
#include "server/script/lua_libraries.h"
#include "server/script/pack_buffer.h"
#include "server/script/reply_to_lua.h"
#include "server/script/script_error.h"
#include "server/script/sha1.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

constexpr int kReplicateToFile = 1;
constexpr int kReplicateToReplicas = 2;
constexpr int kReplicateAll = kReplicateToFile | kReplicateToReplicas;

// Redis's version, whose language this is.
constexpr const char* kRedisVersion = "7.4.0";
constexpr int kRedisVersionNumber = 0x070400;

// Pushes the number as clients write it: Lua's own text has fewer digits.
void PushNumberText(lua_State* lua, double value) {
  constexpr double kLargestWhole = 0x1p53;
  char digits[32];
  const bool is_whole =
      value != 0 && std::abs(value) <= kLargestWhole && value == std::trunc(value);
  const char* const end =
      is_whole ? std::to_chars(digits, std::end(digits), static_cast<int64_t>(value)).ptr
               : std::to_chars(digits, std::end(digits), value, std::chars_format::general, 17).ptr;
  lua_pushlstring(lua, digits, static_cast<size_t>(end - digits));
}

// Views into the arguments on the stack, which must stay there. If they are no command, pushes an
// error and returns false.
bool ReadCommand(lua_State* lua, std::vector<std::string_view>& words) {
  words.clear();
  const int count = lua_gettop(lua);
  if (count == 0) {
    PushError(lua, "Please specify at least one argument for this redis lib call");
    return false;
  }
  size_t bytes = 0;
  for (int i = 1; i <= count; ++i) {
    const int type = lua_type(lua, i);
    if (type == LUA_TNUMBER) {
      PushNumberText(lua, lua_tonumber(lua, i));
      lua_replace(lua, i);
    } else if (type != LUA_TSTRING) {
      PushError(lua, "Lua redis lib command arguments must be strings or integers");
      return false;
    }
    size_t size = 0;
    const char* word = lua_tolstring(lua, i, &size);
    words.emplace_back(word, size);
    bytes += size;
  }
  // One string can stand for thousands of arguments, which the command would each copy.
  if (bytes <= Interpreter::Of(lua).heap().limit()) return true;
  PushError(lua, "The arguments of the command are longer than the limit of a script's memory");
  return false;
}

int CallCommand(lua_State* lua, bool raises) {
  Interpreter& interpreter = Interpreter::Of(lua);
  LuaRun& run = interpreter.run();
  if (interpreter.loading() != nullptr) {
    return RaiseError(lua, "redis.call/pcall can only be called inside a script invocation");
  }
  if (!ReadCommand(lua, run.words)) return raises ? lua_error(lua) : 1;
  run.reply.clear();
  run.host()->Call(run.words, run.protocol(), run.reply);
  lua_settop(lua, 0);
  run.AfterCommand(lua);
  PushReply(lua, run.reply);
  return raises && run.reply.starts_with('-') ? lua_error(lua) : 1;
}

int AclCheckCommand(lua_State* lua) {
  Interpreter& interpreter = Interpreter::Of(lua);
  LuaRun& run = interpreter.run();
  if (interpreter.loading() != nullptr) {
    return RaiseError(lua, "redis.acl_check_cmd can only be called inside a script invocation");
  }
  if (!ReadCommand(lua, run.words)) return lua_error(lua);
  const std::optional<bool> may = run.host()->MayCall(run.words);
  if (!may) return RaiseError(lua, "Invalid command passed to redis.acl_check_cmd()");
  lua_pushboolean(lua, *may ? 1 : 0);
  return 1;
}

int Sha1OfText(lua_State* lua) {
  if (lua_gettop(lua) != 1) return RaiseError(lua, "wrong number of arguments");
  size_t size = 0;
  const char* text = lua_tolstring(lua, 1, &size);
  const std::string digest = Sha1Hex({text, size});
  lua_pushlstring(lua, digest.data(), digest.size());
  return 1;
}

bool HasOneString(lua_State* lua) {
  if (lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING) return true;
  PushError(lua, "wrong number or type of arguments");
  return false;
}

int ErrorReply(lua_State* lua) {
  if (!HasOneString(lua)) return 1;
  if (*lua_tostring(lua, 1) != '-') {
    lua_pushliteral(lua, "-");
    lua_insert(lua, 1);
    lua_concat(lua, 2);
  }
  PushError(lua, lua_tostring(lua, 1));
  return 1;
}

int StatusReply(lua_State* lua) {
  if (!HasOneString(lua)) return 1;
  lua_createtable(lua, 0, 1);
  lua_insert(lua, 1);
  lua_setfield(lua, 1, "ok");
  return 1;
}

// The number without its fraction, or -1 if it is none that any function here takes.
int SmallNumberAt(lua_State* lua, int index) {
  const double number = lua_tonumber(lua, index);
  return number >= 0 && number < 10 ? static_cast<int>(number) : -1;
}

int WriteLog(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count < 2) return RaiseError(lua, "redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0) {
    return RaiseError(lua, "First argument must be a number (log level).");
  }
  const int level = SmallNumberAt(lua, 1);
  if (level < static_cast<int>(ScriptLogLevel::kDebug) ||
      level > static_cast<int>(ScriptLogLevel::kWarning)) {
    return RaiseError(lua, "Invalid debug level.");
  }
  PackBuffer text(lua);
  for (int i = 2; i <= count; ++i) {
    size_t size = 0;
    const char* word = lua_tolstring(lua, i, &size);
    if (word == nullptr) continue;
    if (i > 2) text.Append(" ");
    text.Append({word, size});
  }
  Interpreter::Of(lua).run().host()->Log(static_cast<ScriptLogLevel>(level), text.bytes());
  return 0;
}

int SetProtocol(lua_State* lua) {
  if (lua_gettop(lua) != 1) return RaiseError(lua, "redis.setresp() requires one argument.");
  const int version = SmallNumberAt(lua, 1);
  if (version != 2 && version != 3) return RaiseError(lua, "RESP version must be 2 or 3.");
  Interpreter::Of(lua).run().set_protocol(static_cast<resp::Protocol>(version));
  return 0;
}

// Each write is replicated here, whatever the script asks for.
int SetReplication(lua_State* lua) {
  if (lua_gettop(lua) != 1) return RaiseError(lua, "redis.set_repl() requires two arguments.");
  const int flags = SmallNumberAt(lua, 1);
  if (flags < 0 || flags > kReplicateAll) {
    return RaiseError(
        lua, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  }
  return 0;
}

int ReplicateCommands(lua_State* lua) {
  lua_pushboolean(lua, 1);
  return 1;
}

int Breakpoint(lua_State* lua) {
  lua_pushboolean(lua, 0);
  return 1;
}

int DebugOutput(lua_State* /*lua*/) {
  return 0;
}

struct NamedNumber {
  const char* name;
  int value;
};

void AddFunctions(lua_State* lua, std::initializer_list<luaL_Reg> functions) {
  for (const luaL_Reg& function : functions) {
    lua_pushcfunction(lua, function.func);
    lua_setfield(lua, -2, function.name);
  }
}

void AddNumbers(lua_State* lua, std::initializer_list<NamedNumber> numbers) {
  for (const NamedNumber& number : numbers) {
    lua_pushinteger(lua, number.value);
    lua_setfield(lua, -2, number.name);
  }
}

// What a library finds while it is loaded, and later as well.
void AddLogAndVersion(lua_State* lua) {
  AddFunctions(lua, {{"log", WriteLog}});
  AddNumbers(lua, {{"LOG_DEBUG", static_cast<int>(ScriptLogLevel::kDebug)},
                   {"LOG_VERBOSE", static_cast<int>(ScriptLogLevel::kVerbose)},
                   {"LOG_NOTICE", static_cast<int>(ScriptLogLevel::kNotice)},
                   {"LOG_WARNING", static_cast<int>(ScriptLogLevel::kWarning)},
                   {"REDIS_VERSION_NUM", kRedisVersionNumber}});
  lua_pushstring(lua, kRedisVersion);
  lua_setfield(lua, -2, "REDIS_VERSION");
}

}  // namespace

// Wrong arguments are left to redis.call, which follows.
int AnnounceCommand(lua_State* lua) {
  LuaRun& run = Interpreter::Of(lua).run();
  if (lua_isyieldable(lua) == 0 || !ReadCommand(lua, run.words)) return 0;
  run.host()->Announce(run.words, run.protocol());
  return run.Pause(lua);
}

void PushRedisLibrary(lua_State* lua) {
  lua_newtable(lua);
  AddFunctions(lua, {{"call", [](lua_State* state) { return CallCommand(state, true); }},
                     {"pcall", [](lua_State* state) { return CallCommand(state, false); }},
                     {"acl_check_cmd", AclCheckCommand},
                     {"sha1hex", Sha1OfText},
                     {"error_reply", ErrorReply},
                     {"status_reply", StatusReply},
                     {"setresp", SetProtocol},
                     {"set_repl", SetReplication}});
  AddNumbers(lua, {{"REPL_NONE", 0},
                   {"REPL_AOF", kReplicateToFile},
                   {"REPL_SLAVE", kReplicateToReplicas},
                   {"REPL_REPLICA", kReplicateToReplicas},
                   {"REPL_ALL", kReplicateAll}});
  AddLogAndVersion(lua);
}

void AddDebuggerStubs(lua_State* lua) {
  AddFunctions(lua, {{"breakpoint", Breakpoint},
                     {"debug", DebugOutput},
                     {"replicate_commands", ReplicateCommands}});
}

void PushLoadingRedisLibrary(lua_State* lua) {
  lua_newtable(lua);
  AddFunctions(lua, {{"register_function", RegisterFunction}});
  AddLogAndVersion(lua);
}

}  // namespace cartwheel::server
