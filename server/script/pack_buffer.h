// Bytes that a library function puts together for a script. They are bounded as Lua's heap is, and
// their memory is kept for the next call.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <lua.hpp>

#include "server/script/interpreter.h"

namespace cartwheel::server {

// Values may hold each other, and so become far longer as bytes than they are in the heap: ends the
// script if that needs too much memory or time.
class PackGuard {
 public:
  explicit PackGuard(lua_State* lua) : lua_(lua) {}

  void Add(size_t bytes) {
    const size_t limit = Interpreter::Of(lua_).heap().limit();
    if (bytes > limit || bytes_ > limit - bytes) {
      lua_pushfstring(lua_,
                      "the packed values are longer than the limit of a script's memory, %f bytes",
                      static_cast<lua_Number>(limit));
      lua_error(lua_);
    }
    bytes_ += bytes;
    constexpr size_t kAddsBetweenChecks = 4096;  // some 100 us
    if (++adds_ % kAddsBetweenChecks == 0) Interpreter::Of(lua_).run().CheckPacking(lua_);
  }

 private:
  lua_State* lua_;
  size_t bytes_ = 0;
  size_t adds_ = 0;
};

class PackBuffer {
 public:
  explicit PackBuffer(lua_State* lua)
      : lua_(lua),
        guard_(lua),
        bytes_(Interpreter::Of(lua).run().scratch),
        entries_(Interpreter::Of(lua).run().offsets) {
    bytes_.clear();
    entries_.clear();
  }

  size_t size() const { return bytes_.size(); }
  std::string_view bytes() const { return bytes_; }

  void Append(std::string_view bytes) {
    guard_.Add(bytes.size());
    bytes_.append(bytes);
  }
  void AppendZeros(size_t count) {
    guard_.Add(count);
    bytes_.append(count, '\0');
  }
  // The lowest `count` bytes of the number, of at most 8.
  void AppendBigEndian(uint64_t number, int count) {
    guard_.Add(static_cast<size_t>(count));
    for (int shift = 8 * (count - 1); shift >= 0; shift -= 8) {
      bytes_.push_back(static_cast<char>(number >> shift));
    }
  }

  // An entry reaches to the next one. SortEntries ends the last `count`, and sorts them by their
  // bytes.
  void BeginEntry() { entries_.push_back(bytes_.size()); }
  void SortEntries(size_t count) {
    const std::span begins = std::span(entries_).last(count);
    if (count > 1) {
      const std::string unsorted = bytes_.substr(begins[0]);
      std::vector<std::string_view> entries(count);
      for (size_t i = 0; i < count; ++i) {
        const size_t end = i + 1 < count ? begins[i + 1] : bytes_.size();
        entries[i] = std::string_view(unsorted).substr(begins[i] - begins[0], end - begins[i]);
      }
      std::ranges::sort(entries);
      bytes_.resize(begins[0]);
      for (const std::string_view entry : entries) bytes_ += entry;
    }
    entries_.resize(entries_.size() - count);
  }

  // Pushes them as a string. Returns the number of results for Lua.
  int Push() const {
    lua_pushlstring(lua_, bytes_.data(), bytes_.size());
    return 1;
  }

 private:
  lua_State* lua_;
  PackGuard guard_;
  std::string& bytes_;
  std::vector<size_t>& entries_;
};

}  // namespace cartwheel::server
