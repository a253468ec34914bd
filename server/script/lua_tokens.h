// Lua code as words and signs, for changes to a script's text before it is compiled.
#pragma once

#include <cstddef>
#include <string_view>

namespace cartwheel::server {

constexpr bool IsWordCharacter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

// Comments and blanks are no tokens. A string is one, and so are `..` and `...`.
class LuaTokens {
 public:
  explicit LuaTokens(std::string_view code) : code_(code) {}

  // A view into the code; empty at the end.
  std::string_view Next();

 private:
  bool SkipBlank();
  void SkipQuoted(char quote);
  bool SkipLongBracket();

  std::string_view code_;
  size_t at_ = 0;
};

}  // namespace cartwheel::server
