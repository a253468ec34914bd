// White space around a text that a person has written.
#pragma once

#include <algorithm>
#include <string_view>

namespace cartwheel::server {

inline std::string_view WithoutSpaces(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kSpaces), text.size()));
  return text.substr(0, text.find_last_not_of(kSpaces) + 1);
}

}  // namespace cartwheel::server
