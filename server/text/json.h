// Writes the values of JSON (RFC 8259).
#pragma once

#include <string>
#include <string_view>

namespace cartwheel::server {

// Returns a string in UTF-8. A byte that is no part of UTF-8 is shown as redis-cli shows it: \xe9.
std::string JsonText(std::string_view text);

// Of a std::optional.
std::string JsonNumber(const auto& number) {
  return number ? std::to_string(*number) : "null";
}

std::string JsonList(const auto& items, auto json_of) {
  std::string json;
  for (const auto& item : items) json.append(json.empty() ? "" : ",").append(json_of(item));
  return '[' + json + ']';
}

}  // namespace cartwheel::server
