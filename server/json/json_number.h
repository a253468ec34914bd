// The numbers of JSON, which are stored as text.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cartwheel::server {

// It holds each integer of 64 bits, with a sign or without.
__extension__ using JsonInteger = __int128;

// Returns nullopt unless the text is an integer from -2^63 to 2^64 - 1.
std::optional<JsonInteger> JsonIntegerIn(std::string_view text);
// The same up to 2^63 - 1, as for the integers of RESP.
std::optional<int64_t> SignedJsonIntegerIn(std::string_view text);
// Returns an infinity if the number is too large, and 0 if it is too small.
double JsonDoubleIn(std::string_view text);
std::partial_ordering CompareJsonNumbers(std::string_view a, std::string_view b);

// Returns the shortest text as Redis writes it, such as 7.0 or 1e30, or "null" unless the number is
// finite.
std::string JsonOfDouble(double number);

// A kind of floating point number in which Redis may keep an array.
struct FloatFormat {
  int precision;  // in bits
  int most_exponent;

  // Returns the shortest text for the nearest number of this kind, or "null" if there is none.
  std::string JsonOf(double number) const;
};
inline constexpr FloatFormat kFloat16{11, 15};
inline constexpr FloatFormat kBrainFloat16{8, 127};
inline constexpr FloatFormat kFloat32{24, 127};
inline constexpr FloatFormat kFloat64{53, 1023};

}  // namespace cartwheel::server
