// Gives a Lua state memory whose addresses LuaJIT can hold.
//
// LuaJIT keeps 47 bits of an address, which is all that Linux uses on x86-64. On Arm malloc can
// return addresses of 48 bits, so there the memory comes from LuaJIT's own allocator. An emulator
// on x86-64 does not show this difference.
#pragma once

#include <cstddef>
#include <cstdlib>

struct lua_State;

namespace cartwheel::server {

class LuaAllocator {
 public:
  LuaAllocator();
  ~LuaAllocator();
  LuaAllocator(const LuaAllocator&) = delete;
  LuaAllocator& operator=(const LuaAllocator&) = delete;

  // As lua_Alloc says: returns nullptr if there is no memory, or if `new_size` is 0.
  void* Resize(void* block, size_t old_size, size_t new_size) {
    if constexpr (!kUsesMalloc) return resize_(arena_, block, old_size, new_size);
    if (new_size == 0) {
      std::free(block);
      return nullptr;
    }
    return block == nullptr ? std::malloc(new_size) : std::realloc(block, new_size);
  }

 private:
#if defined(__x86_64__)
  static constexpr bool kUsesMalloc = true;
#else
  static constexpr bool kUsesMalloc = false;
#endif

  lua_State* owner_ = nullptr;  // LuaJIT makes its allocator only together with a state
  void* (*resize_)(void* arena, void* block, size_t old_size, size_t new_size) = nullptr;
  void* arena_ = nullptr;
};

}  // namespace cartwheel::server
