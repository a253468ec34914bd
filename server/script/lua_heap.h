// The memory of one Lua state: counted, and bounded while a script runs.
//
// Without a running script there is no bound. Lua would end the process there if it got no memory.
#pragma once

#include <algorithm>
#include <cstddef>

#include "server/script/lua_allocator.h"

namespace cartwheel::server {

class LuaHeap {
 public:
  explicit LuaHeap(size_t limit) : limit_(limit), crowded_above_(limit / 2) {}

  size_t used() const { return used_; }
  size_t limit() const { return limit_; }

  // Whether garbage should be collected now. LuaJIT does not do that when an allocation fails.
  bool is_crowded() const { return bounded_ && used_ > crowded_above_; }
  void NoteCollected() {
    crowded_above_ = used_ + std::max((limit_ - std::min(used_, limit_)) / 2, limit_ / 64);
  }

  void Bound() { bounded_ = true; }
  void Unbound() { bounded_ = false; }
  // Whether a request was refused since the last call of Forgive.
  bool exceeded() const { return exceeded_; }
  void Forgive() { exceeded_ = false; }

  // As lua_Alloc says: returns nullptr if there is no memory, or if `new_size` is 0.
  void* Resize(void* block, size_t old_size, size_t new_size) {
    if (new_size == 0) {
      used_ -= old_size;
      return allocator_.Resize(block, old_size, 0);
    }
    if (bounded_ && new_size > old_size && used_ + (new_size - old_size) > limit_) {
      exceeded_ = true;
      return nullptr;
    }
    void* const resized = allocator_.Resize(block, old_size, new_size);
    if (resized != nullptr) used_ += new_size - old_size;
    return resized;
  }

 private:
  LuaAllocator allocator_;
  size_t limit_;
  size_t crowded_above_;
  size_t used_ = 0;
  bool bounded_ = false;
  bool exceeded_ = false;
};

}  // namespace cartwheel::server
