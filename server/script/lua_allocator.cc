#include "server/script/lua_allocator.h"

#include <lua.hpp>

#include "storage/check.h"

namespace cartwheel::server {

LuaAllocator::LuaAllocator() {
  if constexpr (!kUsesMalloc) {
    owner_ = luaL_newstate();
    storage::Check(owner_ != nullptr, "there is memory for a Lua state");
    resize_ = lua_getallocf(owner_, &arena_);
  }
}

LuaAllocator::~LuaAllocator() {
  if (owner_ != nullptr) lua_close(owner_);
}

}  // namespace cartwheel::server
