// cmsgpack: Lua values as MessagePack (https://github.com/msgpack/msgpack/blob/master/spec.md), in
// the forms that Redis's library chooses.
#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>

#include "server/script/lua_libraries.h"
#include "server/script/pack_buffer.h"

namespace cartwheel::server {
namespace {

// Deeper tables are packed as nil, so that one that holds itself has an end.
constexpr int kMostNestedTables = 16;

// How a kind of value says its length: within the type byte, or behind another one.
struct LengthForm {
  uint8_t fixed;
  uint32_t fixed_limit;  // lengths below it fit the type byte
  uint8_t in_8_bits;     // 0: there is no such form
  uint8_t in_16_bits;
};
constexpr LengthForm kTextForm{0xa0, 32, 0xd9, 0xda};
constexpr LengthForm kArrayForm{0x90, 16, 0, 0xdc};
constexpr LengthForm kMapForm{0x80, 16, 0, 0xde};

class MessagePacker {
 public:
  explicit MessagePacker(lua_State* lua) : lua_(lua), out_(lua) {}

  // Takes the value on the top of the stack.
  void Pack(int depth) {
    luaL_checkstack(lua_, 4, "too many values to pack");
    switch (lua_type(lua_, -1)) {
      case LUA_TSTRING: PackString(); break;
      case LUA_TBOOLEAN: PutByte(lua_toboolean(lua_, -1) != 0 ? 0xc3 : 0xc2); break;
      case LUA_TNUMBER: PackNumber(lua_tonumber(lua_, -1)); break;
      case LUA_TTABLE:
        if (depth < kMostNestedTables) {
          PackTable(depth);
          break;
        }
        [[fallthrough]];
      default: PutByte(0xc0);
    }
    lua_pop(lua_, 1);
  }

  int Push() const { return out_.Push(); }

 private:
  void PutByte(uint8_t byte) { out_.AppendBigEndian(byte, 1); }
  void Put(uint8_t type, uint64_t value, int bytes) {
    PutByte(type);
    out_.AppendBigEndian(value, bytes);
  }

  void PutLength(const LengthForm& form, size_t length) {
    if (length < form.fixed_limit) {
      PutByte(static_cast<uint8_t>(form.fixed | length));
    } else if (length <= 0xff && form.in_8_bits != 0) {
      Put(form.in_8_bits, length, 1);
    } else if (length <= 0xffff) {
      Put(form.in_16_bits, length, 2);
    } else {
      Put(form.in_16_bits + 1, length, 4);
    }
  }

  void PackString() {
    size_t size = 0;
    const char* text = lua_tolstring(lua_, -1, &size);
    PutLength(kTextForm, size);
    out_.Append({text, size});
  }

  void PackNumber(double number) {
    if (number >= -0x1p63 && number < 0x1p63 && number == std::trunc(number)) {
      PackInteger(static_cast<int64_t>(number));
    } else if (const auto shorter = static_cast<float>(number); shorter == number) {
      Put(0xca, std::bit_cast<uint32_t>(shorter), 4);
    } else {
      Put(0xcb, std::bit_cast<uint64_t>(number), 8);
    }
  }

  void PackInteger(int64_t number) {
    const auto bits = static_cast<uint64_t>(number);
    if (number >= -32 && number <= 127) return PutByte(static_cast<uint8_t>(bits));
    const uint8_t type = number > 0 ? 0xcc : 0xd0;  // of 8 bits; the next three have 16, 32 and 64
    if (Fits<uint8_t, int8_t>(number)) return Put(type, bits, 1);
    if (Fits<uint16_t, int16_t>(number)) return Put(type + 1, bits, 2);
    if (Fits<uint32_t, int32_t>(number)) return Put(type + 2, bits, 4);
    Put(type + 3, bits, 8);
  }

  template <typename Unsigned, typename Signed>
  static bool Fits(int64_t number) {
    return number > 0 ? number <= std::numeric_limits<Unsigned>::max()
                      : number >= std::numeric_limits<Signed>::min();
  }

  void PackTable(int depth) {
    size_t fields = 0;
    const bool array = IsArray(fields);
    PutLength(array ? kArrayForm : kMapForm, fields);
    if (array) {
      for (int i = 1; i <= static_cast<int>(fields); ++i) {
        lua_rawgeti(lua_, -1, i);
        Pack(depth + 1);
      }
      return;
    }
    lua_pushnil(lua_);
    while (lua_next(lua_, -2) != 0) {
      out_.BeginEntry();
      lua_pushvalue(lua_, -2);
      Pack(depth + 1);  // the key
      Pack(depth + 1);
    }
    out_.SortEntries(fields);  // the order of a table differs between nodes
  }

  // Whether the keys are the numbers from 1 to the number of fields.
  bool IsArray(size_t& fields) {
    fields = 0;
    double last = 0;
    bool numbers = true;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; ++fields) {
      lua_pop(lua_, 1);
      const double key = lua_type(lua_, -1) == LUA_TNUMBER ? lua_tonumber(lua_, -1) : 0;
      numbers = numbers && key >= 1 && key <= INT32_MAX && key == std::trunc(key);
      last = std::max(last, key);
    }
    return numbers && last == static_cast<double>(fields);
  }

  lua_State* lua_;
  PackBuffer out_;
};

int PackMessages(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) return luaL_argerror(lua, 0, "MessagePack pack needs input.");
  MessagePacker packer(lua);
  for (int i = 1; i <= count; ++i) {
    luaL_checkstack(lua, 1, "too many values to pack");
    lua_pushvalue(lua, i);
    packer.Pack(0);
  }
  return packer.Push();
}

class MessageUnpacker {
 public:
  MessageUnpacker(lua_State* lua, std::string_view input) : lua_(lua), rest_(input) {}

  size_t left() const { return rest_.size(); }

  void Push() {
    luaL_checkstack(lua_, 3,
                    "too many return values at once; use unpack_one or unpack_limit instead.");
    const auto type = static_cast<uint8_t>(Number(1));
    if (type < 0x80) return PushInteger(type);
    if (type < 0x90) return PushMap(type & 15);
    if (type < 0xa0) return PushArray(type & 15);
    if (type < 0xc0) return PushText(type & 31);
    if (type >= 0xe0) return PushInteger(static_cast<int8_t>(type));
    switch (type) {
      case 0xc0: return lua_pushnil(lua_);
      case 0xc2: return lua_pushboolean(lua_, 0);
      case 0xc3: return lua_pushboolean(lua_, 1);
      case 0xca:
        return lua_pushnumber(lua_, std::bit_cast<float>(static_cast<uint32_t>(Number(4))));
      case 0xcb: return lua_pushnumber(lua_, std::bit_cast<double>(Number(8)));
      case 0xcc: return PushInteger(static_cast<uint8_t>(Number(1)));
      case 0xcd: return PushInteger(static_cast<uint16_t>(Number(2)));
      case 0xce: return PushInteger(static_cast<uint32_t>(Number(4)));
      case 0xd0: return PushInteger(static_cast<int8_t>(Number(1)));
      case 0xd1: return PushInteger(static_cast<int16_t>(Number(2)));
      case 0xd2: return PushInteger(static_cast<int32_t>(Number(4)));
      case 0xcf:
      case 0xd3: return PushInteger(static_cast<int64_t>(Number(8)));
      case 0xd9: return PushText(Number(1));
      case 0xda: return PushText(Number(2));
      case 0xdb: return PushText(Number(4));
      case 0xdc: return PushArray(Number(2));
      case 0xdd: return PushArray(Number(4));
      case 0xde: return PushMap(Number(2));
      case 0xdf: return PushMap(Number(4));
      default: luaL_error(lua_, "Bad data format in input.");
    }
  }

 private:
  std::string_view Take(uint64_t size) {
    if (size > rest_.size()) luaL_error(lua_, "Missing bytes in input.");
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return bytes;
  }

  uint64_t Number(size_t bytes) {
    uint64_t number = 0;
    for (const char byte : Take(bytes)) number = number << 8 | static_cast<uint8_t>(byte);
    return number;
  }

  void PushInteger(int64_t number) { lua_pushnumber(lua_, static_cast<double>(number)); }

  void PushText(uint64_t size) {
    const std::string_view text = Take(size);
    lua_pushlstring(lua_, text.data(), text.size());
  }

  // A length that the input only claims reserves no memory.
  void PushArray(uint64_t length) {
    lua_newtable(lua_);
    for (uint64_t i = 1; i <= length; ++i) {
      Push();
      lua_rawseti(lua_, -2, static_cast<int>(i));
    }
  }

  void PushMap(uint64_t pairs) {
    lua_newtable(lua_);
    for (uint64_t i = 0; i < pairs; ++i) {
      Push();
      Push();
      lua_rawset(lua_, -3);
    }
  }

  lua_State* lua_;
  std::string_view rest_;
};

// Pushes up to `limit` values from the bytes behind `offset` on, and before them the next offset,
// or -1 at the end.
int UnpackSome(lua_State* lua, lua_Integer limit, lua_Integer offset) {
  size_t size = 0;
  const char* input = luaL_checklstring(lua, 1, &size);
  if (offset < 0 || limit < 0) {
    return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.",
                      static_cast<int>(offset), static_cast<int>(size));  // as Redis has it
  }
  if (static_cast<size_t>(offset) > size) {
    return luaL_error(lua, "Start offset %d greater than input length %d.",
                      static_cast<int>(offset), static_cast<int>(size));
  }
  lua_settop(lua, 1);
  lua_pushnil(lua);  // the place of the next offset
  MessageUnpacker unpacker(lua, std::string_view(input, size).substr(static_cast<size_t>(offset)));
  for (; limit > 0 && unpacker.left() > 0; --limit) unpacker.Push();
  lua_pushinteger(lua,
                  unpacker.left() == 0 ? -1 : static_cast<lua_Integer>(size - unpacker.left()));
  lua_replace(lua, 2);
  return lua_gettop(lua) - 1;
}

int UnpackAll(lua_State* lua) {
  return UnpackSome(lua, INT32_MAX, 0) - 1;  // without the offset
}

int UnpackOne(lua_State* lua) {
  return UnpackSome(lua, 1, luaL_optinteger(lua, 2, 0));
}

int UnpackLimit(lua_State* lua) {
  const lua_Integer limit = luaL_checkinteger(lua, 2);
  const lua_Integer offset = luaL_optinteger(lua, 3, 0);
  // Without either it is `unpack`.
  return limit == 0 && offset == 0 ? UnpackAll(lua) : UnpackSome(lua, limit, offset);
}

}  // namespace

void PushMessagePackLibrary(lua_State* lua) {
  constexpr luaL_Reg kFunctions[] = {{"pack", PackMessages},
                                     {"unpack", UnpackAll},
                                     {"unpack_one", UnpackOne},
                                     {"unpack_limit", UnpackLimit}};
  lua_newtable(lua);
  for (const luaL_Reg& function : kFunctions) {
    lua_pushcfunction(lua, function.func);
    lua_setfield(lua, -2, function.name);
  }
  lua_pushliteral(lua, "cmsgpack");
  lua_setfield(lua, -2, "_NAME");
}

}  // namespace cartwheel::server
