#include "server/script/lua_51.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdio>
#include <utility>
#include <vector>

#include <lua.hpp>

#include "server/script/lua_tokens.h"

namespace cartwheel::server {
namespace {

// Replaces `dropped` bytes of the code, from `at` on.
struct TextEdit {
  size_t at = 0;
  size_t dropped = 0;
  std::string_view inserted{};
};

// A block of code that `end` or `until` is going to close.
struct OpenBlock {
  bool is_function = false;
  size_t body_at = 0;  // of a function: behind its parameters; 0: they have not ended
  bool has_dots = false;
  bool uses_dots = false;
  bool names_arg = false;
};

void DropNeedlessBackslashes(std::string_view quoted, size_t at, std::vector<TextEdit>& edits) {
  constexpr std::string_view kEscaped = "abfnrtv\\\"'\n\r0123456789";
  for (size_t i = quoted.find('\\'); i < quoted.size() - 1; i = quoted.find('\\', i + 2)) {
    if (!kEscaped.contains(quoted[i + 1])) edits.push_back({.at = at + i, .dropped = 1});
  }
}

// Follows the blocks of the code, token by token, and declares `arg` where it is used.
class ArgFinder {
 public:
  explicit ArgFinder(std::vector<TextEdit>& edits) : edits_(edits) {}

  // `end`: the offset behind the token.
  void Take(std::string_view token, size_t end) {
    if (token == "function" || token == "if" || token == "do" || token == "repeat") {
      if (token == "function") functions_.push_back(blocks_.size());
      blocks_.push_back({.is_function = token == "function"});
    } else if (token == "end" || token == "until") {
      Close();
    } else if (!functions_.empty()) {
      OpenBlock& function = blocks_[functions_.back()];
      if (token == "...") (function.body_at == 0 ? function.has_dots : function.uses_dots) = true;
      if (token == ")" && function.body_at == 0) function.body_at = end;
      function.names_arg |= token == "arg" && function.body_at != 0;
    }
  }

 private:
  void Close() {
    if (blocks_.empty()) return;
    const OpenBlock block = blocks_.back();
    blocks_.pop_back();
    if (!block.is_function) return;
    functions_.pop_back();
    if (!block.names_arg) return;
    if (block.has_dots) {
      edits_.push_back({.at = block.body_at,
                        .inserted = block.uses_dots
                                        ? " local arg;"
                                        : " local arg = {n = _G.select('#', ...), ...};"});
    } else if (!functions_.empty()) {
      blocks_[functions_.back()].names_arg = true;
    }
  }

  std::vector<TextEdit>& edits_;
  std::vector<OpenBlock> blocks_;
  std::vector<size_t> functions_;  // their places among the blocks
};

// Returns the length of the conversion at the front, such as "%-8.2f", or 0 if Lua refuses it.
size_t LengthOfConversion(std::string_view format) {
  size_t at = 1;
  const auto skip = [&](std::string_view these, size_t most) {
    for (; most > 0 && at < format.size() && these.contains(format[at]); --most) ++at;
  };
  skip("-+ #0", 5);
  skip("0123456789", 2);
  if (format.substr(at).starts_with('.')) {
    ++at;
    skip("0123456789", 2);
  }
  return at < format.size() && IsWordCharacter(format[at]) ? at + 1 : 0;
}

}  // namespace

std::string AsLua51(std::string_view code) {
  std::vector<TextEdit> edits;
  ArgFinder finder(edits);
  LuaTokens tokens(code);
  for (std::string_view token = tokens.Next(); !token.empty(); token = tokens.Next()) {
    const auto at = static_cast<size_t>(token.data() - code.data());
    if (token[0] == '"' || token[0] == '\'') DropNeedlessBackslashes(token, at, edits);
    finder.Take(token, at + token.size());
  }
  std::ranges::sort(edits, {}, &TextEdit::at);
  std::string changed;
  size_t copied = 0;
  for (const TextEdit& edit : edits) {
    changed.append(code.substr(copied, edit.at - copied)).append(edit.inserted);
    copied = edit.at + edit.dropped;
  }
  return changed.append(code.substr(copied));
}

void PrintFractionsAsC(lua_State* lua) {
  if (lua_type(lua, 1) != LUA_TSTRING) return;
  size_t size = 0;
  const char* const bytes = lua_tolstring(lua, 1, &size);
  const std::string_view format(bytes, size);
  std::string changed;
  size_t copied = 0;
  int argument = 1;
  for (size_t at = format.find('%'); at != std::string_view::npos; at = format.find('%', at)) {
    if (format.substr(at).starts_with("%%")) {
      at += 2;
      continue;
    }
    const std::string_view conversion = format.substr(at, LengthOfConversion(format.substr(at)));
    if (conversion.empty() || ++argument > lua_gettop(lua)) break;
    const size_t begin = std::exchange(at, at + conversion.size());
    if (!std::string_view("eEfgG").contains(conversion.back()) || lua_isnumber(lua, argument) == 0)
      continue;
    const double number = lua_tonumber(lua, argument);
    if (!std::isfinite(number)) continue;
    // A double has up to 309 digits before its point, and Lua shows up to 99 behind it.
    std::array<char, 512> printed{};
    std::snprintf(printed.data(), printed.size(), std::string(conversion).c_str(), number);
    lua_pushstring(lua, printed.data());
    lua_replace(lua, argument);
    changed.append(format.substr(copied, begin - copied)).append("%s");
    copied = at;
  }
  if (copied == 0) return;
  changed.append(format.substr(copied));
  lua_pushlstring(lua, changed.data(), changed.size());
  lua_replace(lua, 1);
}

}  // namespace cartwheel::server
