// Puts the members of each object in a text of cjson.encode into the order of their names.
//
// cjson follows the order of a table, which in LuaJIT differs between nodes and between starts. A
// script that compares, hashes or stores the text needs the same one each time.
#pragma once

struct lua_State;

namespace cartwheel::server {

// A function for the sandbox. Takes cjson's encode, and returns one that sorts.
int MakeSortingEncoder(lua_State* lua);

}  // namespace cartwheel::server
