// The length of the text that cjson.encode makes of a value, known before it is made.
//
// cjson builds the text outside of Lua's heap, cannot be interrupted, and counts its bytes in an
// int. Tables that hold each other, and holes in arrays, make the text far longer than the value.
#pragma once

struct lua_State;

namespace cartwheel::server {

// A function for the sandbox. Its arguments are the value, cjson's encode_max_depth, and the three
// settings of encode_sparse_array. Raises an error if the text could pass the limit of the heap.
int CheckJsonSize(lua_State* lua);

}  // namespace cartwheel::server
