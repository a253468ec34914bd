#include "server/script/tail_calls.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <vector>

#include "server/script/lua_tokens.h"

namespace cartwheel::server {
namespace {

// Functions that can fail and return at most one value; so do all of `redis`.
constexpr std::string_view kSingleValueCalls[] = {
    "cjson.decode", "cjson.encode",  "cmsgpack.pack", "error",        "math.random", "setmetatable",
    "string.rep",   "string.format", "struct.pack",   "table.concat", "tonumber"};

bool IsSingleValueCall(std::string_view function) {
  return function.starts_with("redis.") ||
         std::ranges::find(kSingleValueCalls, function) != std::end(kSingleValueCalls);
}

}  // namespace

std::string WithoutLibraryTailCalls(std::string_view code) {
  std::string changed;
  size_t copied = 0;
  const auto insert = [&](const char* position, char parenthesis) {
    const auto end = static_cast<size_t>(position - code.data());
    changed.append(code.substr(copied, end - copied)).push_back(parenthesis);
    copied = end;
  };

  std::vector<bool> open;  // for each parenthesis, whether a second one is around it
  bool behind_return = false;
  const char* begin = nullptr;  // of the function that is called behind `return`
  std::string function;
  LuaTokens tokens(code);
  for (std::string_view token = tokens.Next(); !token.empty(); token = tokens.Next()) {
    if (token == "return") {
      behind_return = true;
      function.clear();
    } else if (token == "(") {
      open.push_back(behind_return && IsSingleValueCall(function));
      if (open.back()) insert(begin, '(');
      behind_return = false;
    } else if (token == ")") {
      if (!open.empty() && open.back()) insert(token.data() + token.size(), ')');
      if (!open.empty()) open.pop_back();
      behind_return = false;
    } else if (behind_return) {
      const bool goes_on = function.empty() || function.ends_with('.');
      if (function.empty()) begin = token.data();
      function.append(token);
      behind_return = token == "." || (goes_on && IsWordCharacter(token.front()));
    }
  }
  return changed.append(code.substr(copied));
}

}  // namespace cartwheel::server
