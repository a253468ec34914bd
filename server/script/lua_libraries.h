// Libraries that scripts find as globals. Each function pushes its table.
#pragma once

struct lua_State;

namespace cartwheel::server {

void PushStructLibrary(lua_State* lua);       // struct: bytes of C structures
void PushMessagePackLibrary(lua_State* lua);  // cmsgpack

// redis.*, as scripts and functions see it, and as the code of a library does while it is loaded.
void PushRedisLibrary(lua_State* lua);
void AddDebuggerStubs(lua_State* lua);  // to the table on the top: what functions do not have
void PushLoadingRedisLibrary(lua_State* lua);
// Takes the arguments of redis.call, announces the command to the host, and pauses the script.
int AnnounceCommand(lua_State* lua);

}  // namespace cartwheel::server
