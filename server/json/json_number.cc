#include "server/json/json_number.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace cartwheel::server {
namespace {

double RoundedTo(FloatFormat format, double number) {
  const int unit = std::max(std::ilogb(number), 1 - format.most_exponent) + 1 - format.precision;
  return std::ldexp(std::nearbyint(std::ldexp(number, -unit)), unit);
}

// For a number that no double holds: whether it is too large, and not too small.
bool IsHuge(std::string_view text) {
  const std::string_view digits = text.substr(0, text.find_first_of("eE"));
  std::string_view exponent = digits.size() == text.size() ? "0" : text.substr(digits.size() + 1);
  if (exponent.starts_with('+')) exponent.remove_prefix(1);
  const auto point = static_cast<int64_t>(std::min(digits.find('.'), digits.size()));
  const auto first = static_cast<int64_t>(digits.find_first_not_of("-0."));
  const auto power = SignedJsonIntegerIn(exponent);
  return power ? *power > first - point : !exponent.starts_with('-');
}

template <typename Integer>
std::optional<Integer> WholeTextAs(std::string_view text) {
  Integer integer = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), integer);
  return error == std::errc() && end == text.end() ? std::optional(integer) : std::nullopt;
}

}  // namespace

std::optional<JsonInteger> JsonIntegerIn(std::string_view text) {
  if (text.starts_with('-')) return WholeTextAs<int64_t>(text);
  return WholeTextAs<uint64_t>(text);
}

std::optional<int64_t> SignedJsonIntegerIn(std::string_view text) {
  return WholeTextAs<int64_t>(text);
}

double JsonDoubleIn(std::string_view text) {
  double number = 0;
  if (std::from_chars(text.begin(), text.end(), number).ec != std::errc::result_out_of_range)
    return number;
  return std::copysign(IsHuge(text) ? HUGE_VAL : 0.0, text.starts_with('-') ? -1.0 : 1.0);
}

// A long double holds each integer of 64 bits, also those without a sign.
std::partial_ordering CompareJsonNumbers(std::string_view a, std::string_view b) {
  const auto exact = [](std::string_view text) -> long double {
    const auto integer = JsonIntegerIn(text);
    return integer ? static_cast<long double>(*integer) : JsonDoubleIn(text);
  };
  return exact(a) <=> exact(b);
}

std::string JsonOfDouble(double number) {
  if (!std::isfinite(number)) return "null";
  const bool is_plain = number == 0 || (std::fabs(number) >= 1e-5 && std::fabs(number) < 1e16);
  char digits[32];
  std::string text(
      digits, std::to_chars(digits, std::end(digits), number,
                            is_plain ? std::chars_format::fixed : std::chars_format::scientific)
                  .ptr);
  if (is_plain) return text.contains('.') ? text : text + ".0";
  if (const size_t at = text.find("e-0"); at != std::string::npos) text.erase(at + 2, 1);
  std::erase(text, '+');
  return text;
}

std::string FloatFormat::JsonOf(double number) const {
  if (number == 0 || !std::isfinite(number) || precision == kFloat64.precision)
    return JsonOfDouble(number);
  number = RoundedTo(*this, number);
  if (std::ilogb(number) > most_exponent) return "null";
  if (precision < kFloat32.precision && std::trunc(number) == number) return JsonOfDouble(number);
  for (int decimals = 0;; ++decimals) {
    char digits[32];
    const double shorter =
        JsonDoubleIn({digits, std::to_chars(digits, std::end(digits), number,
                                            std::chars_format::scientific, decimals)
                                  .ptr});
    if (RoundedTo(*this, shorter) == number) return JsonOfDouble(shorter);
  }
}

}  // namespace cartwheel::server
