#include "resp/lookahead.h"

#include <algorithm>

#include "resp/plain_header.h"

namespace cartwheel::resp {
namespace {

// EVALSHA and its like name a script and count the keys before the first one.
size_t FirstKey(std::string_view command) {
  const auto starts_with = [&](std::string_view name) {
    return std::ranges::equal(command.substr(0, name.size()), name,
                              [](char c, char lower) { return (c | 0x20) == lower; });
  };
  return starts_with("eval") || starts_with("fcall") ? 3 : 1;
}

}  // namespace

size_t LookAhead(std::string_view input, size_t requests, std::vector<std::string_view>& keys) {
  keys.clear();
  size_t looked_at = 0;
  while (requests-- > 0) {
    size_t at = looked_at;
    const auto count = TakePlainHeader(input, '*', at);
    if (!count) break;
    std::string_view key;
    size_t key_at = 1;
    for (size_t i = 0; i < *count; ++i) {
      const auto length = TakePlainHeader(input, '$', at);
      if (!length || input.size() - at < *length + 2) return looked_at;
      const std::string_view argument = input.substr(at, *length);
      if (i == 0) key_at = FirstKey(argument);
      if (i == key_at) key = argument;
      at += *length + 2;
    }
    if (!key.empty()) keys.push_back(key);
    looked_at = at;
  }
  return looked_at;
}

std::string_view ArgumentBehind(std::string_view input, std::string_view argument) {
  if (argument.empty()) return {};
  size_t at = static_cast<size_t>(argument.data() - input.data()) + argument.size() + 2;
  const auto length = TakePlainHeader(input, '$', at);
  return length ? input.substr(at, *length) : std::string_view();
}

}  // namespace cartwheel::resp
