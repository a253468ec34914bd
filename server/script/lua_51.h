// What Redis's Lua 5.1 does, and LuaJIT does not.
#pragma once

#include <string>
#include <string_view>

struct lua_State;

namespace cartwheel::server {

// Rewrites code so that LuaJIT gives it the meaning that it has in Lua 5.1. Lines keep their
// numbers.
// - A function with `...` has its arguments in the table `arg`, unless its body uses `...`.
// - A backslash before a character that begins no escape of Lua 5.1 is dropped.
std::string AsLua51(std::string_view code);

// Takes the arguments of string.format on the stack, and prints their fractions itself. LuaJIT
// would round a half up, where the C library rounds it to the even digit.
void PrintFractionsAsC(lua_State* lua);

}  // namespace cartwheel::server
