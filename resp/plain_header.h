// The "*n" and "$n" lines that every client library writes.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace cartwheel::resp {

// Returns the number of the line at `at`, and moves `at` behind it. Returns nullopt unless the line
// is all there, and is the type byte, one to eight digits without a leading zero, and "\r\n".
inline std::optional<size_t> TakePlainHeader(std::string_view input, char type, size_t& at) {
  constexpr size_t kMostDigits = 8;
  constexpr size_t kShortestLine = 4;
  if (at + kShortestLine > input.size() || input[at] != type) return std::nullopt;
  const auto digit_at = [input](size_t place) -> size_t {
    return static_cast<unsigned char>(input[place] - '0');
  };
  size_t number = digit_at(at + 1);
  size_t next = at + 2;
  if (number > 9) return std::nullopt;
  for (; input[next] != '\r'; ++next) {
    if (number == 0 || digit_at(next) > 9 || next - at > kMostDigits || next + 3 > input.size())
      return std::nullopt;
    number = number * 10 + digit_at(next);
  }
  if (input[next + 1] != '\n') return std::nullopt;
  at = next + 2;
  return number;
}

}  // namespace cartwheel::resp
