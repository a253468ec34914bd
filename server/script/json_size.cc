#include "server/script/json_size.h"

#include <algorithm>
#include <climits>
#include <cmath>
#include <string_view>

#include <lua.hpp>

#include "server/script/pack_buffer.h"

namespace cartwheel::server {
namespace {

// Each with the comma or colon behind it.
constexpr size_t kShortJsonBytes = 6;    // "false", "null", "-9999", two brackets
constexpr size_t kJsonNumberBytes = 24;  // 14 digits with sign and exponent; in quotes as a name
constexpr size_t kJsonEscapeBytes = 6;   // "\u0000"

size_t JsonBytesOf(std::string_view text) {
  size_t bytes = text.size() + 3;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool has_short_escape = c == '"' || c == '\\' || c == '/';
    bytes += byte < ' ' || byte == 0x7f ? kJsonEscapeBytes - 1 : has_short_escape ? 1 : 0;
  }
  return bytes;
}

class JsonCounter {
 public:
  explicit JsonCounter(lua_State* lua)
      : lua_(lua),
        guard_(lua),
        max_depth_(lua_tointeger(lua, 2)),
        sparse_ratio_(lua_tonumber(lua, 4)),
        sparse_safe_(lua_tonumber(lua, 5)) {}

  // Counts the value on the top of the stack, and removes it. cjson refuses a deeper table itself.
  void Count(lua_Integer depth) {
    CountScalar();
    if (lua_istable(lua_, -1) && depth < max_depth_) CountTable(depth);
    lua_pop(lua_, 1);
  }

 private:
  void CountScalar() {
    const int type = lua_type(lua_, -1);
    if (type == LUA_TSTRING) return CountText();
    const double number = type == LUA_TNUMBER ? lua_tonumber(lua_, -1) : 0;
    const bool is_short = std::abs(number) < 10'000 && number == std::floor(number);
    guard_.Add(is_short ? kShortJsonBytes : kJsonNumberBytes);
  }

  // cjson makes room for a text of which each byte is an escape.
  void CountText() {
    size_t size = 0;
    const char* const text = lua_tolstring(lua_, -1, &size);
    PackGuard(lua_).Add(kJsonEscapeBytes * size);
    guard_.Add(JsonBytesOf({text, size}));
  }

  void CountTable(lua_Integer depth) {
    luaL_checkstack(lua_, 3, "too many nested tables");
    double items = 0;
    double last = 0;
    bool is_array = true;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; ++items) {
      Count(depth + 1);
      const double index = lua_type(lua_, -1) == LUA_TNUMBER ? lua_tonumber(lua_, -1) : 0;
      is_array = is_array && index >= 1 && index == std::floor(index);
      if (index <= INT_MAX) last = std::max(last, index);
      if (!is_array || index != items + 1) CountScalar();  // the key may become a name
    }
    // A sparser array is an error, or becomes an object.
    if (sparse_ratio_ > 0) last = std::min(last, std::max(items * sparse_ratio_, sparse_safe_));
    if (is_array && last > items) guard_.Add(kShortJsonBytes * static_cast<size_t>(last - items));
  }

  lua_State* lua_;
  PackGuard guard_;
  lua_Integer max_depth_;
  double sparse_ratio_;  // 0: no array is too sparse
  double sparse_safe_;
};

}  // namespace

int CheckJsonSize(lua_State* lua) {
  JsonCounter counter(lua);
  lua_settop(lua, 1);
  counter.Count(0);
  return 0;
}

}  // namespace cartwheel::server
