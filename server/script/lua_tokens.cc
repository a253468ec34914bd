#include "server/script/lua_tokens.h"

#include <algorithm>
#include <string>

namespace cartwheel::server {

std::string_view LuaTokens::Next() {
  while (at_ < code_.size() && SkipBlank()) {
  }
  const size_t begin = at_;
  if (at_ == code_.size()) return {};
  const char first = code_[at_];
  if (IsWordCharacter(first)) {
    while (at_ < code_.size() && IsWordCharacter(code_[at_])) ++at_;
  } else if (first == '"' || first == '\'') {
    SkipQuoted(first);
  } else if (first == '.') {
    at_ = std::min({code_.find_first_not_of('.', at_), at_ + 3, code_.size()});
  } else if (first != '[' || !SkipLongBracket()) {
    ++at_;
  }
  return code_.substr(begin, at_ - begin);
}

bool LuaTokens::SkipBlank() {
  if (std::string_view(" \t\r\n\v\f").contains(code_[at_])) {
    ++at_;
    return true;
  }
  if (!code_.substr(at_).starts_with("--")) return false;
  at_ += 2;
  if (!SkipLongBracket()) at_ = std::min(code_.find('\n', at_), code_.size());
  return true;
}

void LuaTokens::SkipQuoted(char quote) {
  for (++at_; at_ < code_.size() && code_[at_] != quote; ++at_) {
    if (code_[at_] == '\\') ++at_;
  }
  at_ = std::min(at_ + 1, code_.size());
}

// [[...]], [=[...]=] and so on. Returns false if there is none.
bool LuaTokens::SkipLongBracket() {
  const size_t second = code_.find_first_not_of('=', at_ + 1);
  if (second == std::string_view::npos || code_[at_] != '[' || code_[second] != '[') return false;
  std::string end(code_.substr(at_, second - at_ + 1));
  std::ranges::replace(end, '[', ']');
  const size_t found = code_.find(end, second + 1);
  at_ = found == std::string_view::npos ? code_.size() : found + end.size();
  return true;
}

}  // namespace cartwheel::server
