// redis.register_function: its arguments, and Redis's errors about them.
#include <lua.hpp>

#include "server/script/function_library.h"
#include "server/script/script_error.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::string_view ArgumentAt(lua_State* lua, int index) {
  size_t size = 0;
  const char* text = lua_tolstring(lua, index, &size);
  return {text, size};
}

// Reads the list on the top of the stack. Returns false at a flag that does not exist.
bool ReadFlags(lua_State* lua, ScriptFlags& flags) {
  for (int i = 1;; ++i) {
    lua_rawgeti(lua, -1, i);
    const bool ends = lua_isnil(lua, -1);
    const bool known = lua_isstring(lua, -1) != 0 && flags.Set(ToLower(ArgumentAt(lua, -1)));
    lua_pop(lua, 1);
    if (ends) return true;
    if (!known) return false;
  }
}

// Takes the value on the top of the stack, or returns what is wrong with it.
const char* ReadNamedArgument(lua_State* lua, std::string_view name, ScriptFunction& function) {
  if (EqualsIgnoreCase(name, "function_name")) {
    if (lua_isstring(lua, -1) == 0) {
      return "function_name argument given to redis.register_function must be a string";
    }
    function.name = ArgumentAt(lua, -1);
  } else if (EqualsIgnoreCase(name, "description")) {
    if (lua_isstring(lua, -1) == 0) {
      return "description argument given to redis.register_function must be a string";
    }
    function.description = ArgumentAt(lua, -1);
  } else if (EqualsIgnoreCase(name, "callback")) {
    if (!lua_isfunction(lua, -1)) {
      return "callback argument given to redis.register_function must be a function";
    }
    function.function = luaL_ref(lua, LUA_REGISTRYINDEX);
    return nullptr;
  } else if (EqualsIgnoreCase(name, "flags")) {
    if (!lua_istable(lua, -1)) {
      return "flags argument to redis.register_function must be a table representing function "
             "flags";
    }
    if (!ReadFlags(lua, function.flags)) return "unknown flag given";
  } else {
    return "unknown argument given to redis.register_function";
  }
  lua_pop(lua, 1);
  return nullptr;
}

const char* ReadNamedArguments(lua_State* lua, ScriptFunction& function, bool& named) {
  if (!lua_istable(lua, 1)) {
    return "calling redis.register_function with a single argument is only applicable to Lua table "
           "(representing named arguments).";
  }
  lua_pushnil(lua);
  while (lua_next(lua, 1) != 0) {
    if (lua_isstring(lua, -2) == 0) {
      return "named argument key given to redis.register_function is not a string";
    }
    lua_pushvalue(lua, -2);  // reading a number as text would change the key
    const std::string name(ArgumentAt(lua, -1));
    lua_pop(lua, 1);
    if (const char* error = ReadNamedArgument(lua, name, function)) return error;
    named = named || EqualsIgnoreCase(name, "function_name");
  }
  if (!named) return "redis.register_function must get a function name argument";
  if (function.function == 0) return "redis.register_function must get a callback argument";
  return nullptr;
}

const char* ReadPositionalArguments(lua_State* lua, ScriptFunction& function) {
  if (lua_isstring(lua, 1) == 0) {
    return "first argument to redis.register_function must be a string";
  }
  if (!lua_isfunction(lua, 2)) {
    return "second argument to redis.register_function must be a function";
  }
  function.name = ArgumentAt(lua, 1);
  function.function = luaL_ref(lua, LUA_REGISTRYINDEX);
  return nullptr;
}

// Names and descriptions are copied out of Lua's heap, where one string can stand for all of them.
bool HasTooMuchText(lua_State* lua, const FunctionLibrary& library) {
  size_t bytes = 0;
  for (const ScriptFunction& function : library.functions)
    bytes += function.name.size() + (function.description ? function.description->size() : 0);
  return bytes > Interpreter::Of(lua).heap().limit();
}

// The library gets the function before anything can fail, and so frees it in each case.
const char* AddFunction(lua_State* lua, FunctionLibrary& library) {
  const int arguments = lua_gettop(lua);
  if (arguments < 1 || arguments > 2) {
    return "wrong number of arguments to redis.register_function";
  }
  ScriptFunction& function = library.functions.emplace_back();
  function.flags.declared = true;
  bool named = false;
  const char* error = arguments == 1 ? ReadNamedArguments(lua, function, named)
                                     : ReadPositionalArguments(lua, function);
  if (error != nullptr) return error;
  if (HasTooMuchText(lua, library))
    return "the names and descriptions are longer than the limit of a script's memory";
  if (!IsFunctionName(function.name)) return kBadFunctionName.data();
  if (library.Find(function.name) != &function) return "Function already exists in the library";
  return nullptr;
}

}  // namespace

int RegisterFunction(lua_State* lua) {
  FunctionLibrary* library = Interpreter::Of(lua).loading();
  if (library == nullptr) {
    return RaiseError(lua, "redis.register_function can only be called on FUNCTION LOAD command");
  }
  const char* error = AddFunction(lua, *library);
  return error == nullptr ? 0 : RaiseError(lua, error);
}

}  // namespace cartwheel::server
