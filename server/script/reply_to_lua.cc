#include "server/script/reply_to_lua.h"

#include <charconv>
#include <cstdint>

#include <lua.hpp>

#include "server/script/script_error.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kReplyLineEnd = "\r\n";

void PushText(lua_State* lua, std::string_view text) {
  lua_pushlstring(lua, text.data(), text.size());
}

void SetText(lua_State* lua, const char* field, std::string_view text) {
  PushText(lua, text);
  lua_setfield(lua, -2, field);
}

// Walks over a reply that the server has made itself: it is whole and well-formed.
class ReplyConverter {
 public:
  ReplyConverter(lua_State* lua, std::string_view reply) : lua_(lua), rest_(reply) {}

  void Push() {
    luaL_checkstack(lua_, 4, "the reply of the command is too deep");
    const char kind = rest_.front();
    const std::string_view line = TakeLine();
    switch (kind) {
      case '+': return PushTable("ok", line);
      case '-': return PushCommandError(line);
      case ':': return lua_pushnumber(lua_, static_cast<double>(Number<int64_t>(line)));
      case '$': return Length(line) < 0 ? lua_pushboolean(lua_, 0) : PushText(lua_, Take(line));
      case '*': return Length(line) < 0 ? lua_pushboolean(lua_, 0) : PushArray(Length(line));
      case '_': return lua_pushnil(lua_);
      case '#': return lua_pushboolean(lua_, line == "t" ? 1 : 0);
      case ',': return PushDouble(Number<double>(line));
      case '(': return PushTable("big_number", line);
      case '=': return PushVerbatim(Take(line));
      case '%': return PushMap(Length(line));
      case '~': return PushSet(Length(line));
      case '>': return PushArray(Length(line));
      case '|': return SkipAttributes(Length(line));
      default: luaL_error(lua_, "the reply of the command has an unknown type");
    }
  }

 private:
  std::string_view TakeLine() {  // without its type
    const size_t end = rest_.find(kReplyLineEnd);
    const std::string_view line = rest_.substr(1, end - 1);
    rest_.remove_prefix(end + kReplyLineEnd.size());
    return line;
  }

  template <typename T>
  [[gnu::flatten]] static T Number(std::string_view text) {
    T value{};
    std::from_chars(text.data(), text.data() + text.size(), value);
    return value;
  }
  static int Length(std::string_view line) { return Number<int>(line); }

  std::string_view Take(std::string_view length) {
    const auto bytes = Number<size_t>(length);
    const std::string_view text = rest_.substr(0, bytes);
    rest_.remove_prefix(bytes + kReplyLineEnd.size());
    return text;
  }

  void PushTable(const char* field, std::string_view text) {
    lua_createtable(lua_, 0, 1);
    SetText(lua_, field, text);
  }

  void PushCommandError(std::string_view line) {
    PushError(lua_, std::string_view(line.data() - 1, line.size() + 1));  // with its '-'
    MarkCounted(lua_);
  }

  void PushDouble(double value) {
    lua_createtable(lua_, 0, 1);
    lua_pushnumber(lua_, value);
    lua_setfield(lua_, -2, "double");
  }

  void PushVerbatim(std::string_view text) {  // "txt:..."
    lua_createtable(lua_, 0, 1);
    lua_createtable(lua_, 0, 2);
    SetText(lua_, "format", text.substr(0, 3));
    SetText(lua_, "string", text.substr(4));
    lua_setfield(lua_, -2, "verbatim_string");
  }

  void PushArray(int length) {
    lua_createtable(lua_, length, 0);
    for (int i = 1; i <= length; ++i) {
      Push();
      lua_rawseti(lua_, -2, i);
    }
  }

  void PushMap(int pairs) {
    lua_createtable(lua_, 0, 1);
    lua_createtable(lua_, 0, pairs);
    for (int i = 0; i < pairs; ++i) {
      Push();
      Push();
      lua_rawset(lua_, -3);
    }
    lua_setfield(lua_, -2, "map");
  }

  void PushSet(int length) {
    lua_createtable(lua_, 0, 1);
    lua_createtable(lua_, 0, length);
    for (int i = 0; i < length; ++i) {
      Push();
      lua_pushboolean(lua_, 1);
      lua_rawset(lua_, -3);
    }
    lua_setfield(lua_, -2, "set");
  }

  // Scripts do not see them; the reply itself follows.
  void SkipAttributes(int pairs) {
    for (int i = 0; i < 2 * pairs; ++i) {
      Push();
      lua_pop(lua_, 1);
    }
    Push();
  }

  lua_State* lua_;
  std::string_view rest_;
};

}  // namespace

void PushReply(lua_State* lua, std::string_view reply) {
  ReplyConverter(lua, reply).Push();
}

}  // namespace cartwheel::server
