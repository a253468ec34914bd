#include "server/text/iso_time.h"

#include <ctime>

#include <fmt/format.h>

#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Removes `before`, unless that is 0, and so many digits. Returns their number, or -1 if they are
// not there.
int TakeDigits(std::string_view& text, char before, size_t digits) {
  const size_t first = before == 0 ? 0 : 1;
  if (text.size() < first + digits || (before != 0 && Lower(text[0]) != before)) return -1;
  int number = 0;
  for (const char c : text.substr(first, digits)) {
    if (c < '0' || c > '9') return -1;
    number = 10 * number + (c - '0');
  }
  text.remove_prefix(first + digits);
  return number;
}

std::optional<int64_t> MinutesOfZone(std::string_view text) {
  if (EqualsIgnoreCase(text, "z")) return 0;
  const bool is_west = text.starts_with('-');
  const int hours = TakeDigits(text, is_west ? '-' : '+', 2);
  const int minutes = TakeDigits(text, text.starts_with(':') ? ':' : '\0', 2);
  if (hours < 0 || hours > 23 || minutes < 0 || minutes > 59 || !text.empty()) return std::nullopt;
  return (is_west ? -1 : 1) * (60 * hours + minutes);
}

}  // namespace

std::string FormatIsoTime(int64_t unix_ms) {
  const time_t seconds = unix_ms / 1000;
  std::tm at{};
  gmtime_r(&seconds, &at);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", at.tm_year + 1900, at.tm_mon + 1,
                     at.tm_mday, at.tm_hour, at.tm_min, at.tm_sec, unix_ms % 1000);
}

std::optional<int64_t> ParseIsoTime(std::string_view text) {
  std::tm given{};
  given.tm_year = TakeDigits(text, 0, 4) - 1900;
  given.tm_mon = TakeDigits(text, '-', 2) - 1;
  given.tm_mday = TakeDigits(text, '-', 2);
  given.tm_hour = TakeDigits(text, text.starts_with(' ') ? ' ' : 't', 2);
  given.tm_min = TakeDigits(text, ':', 2);
  given.tm_sec = text.starts_with(':') ? TakeDigits(text, ':', 2) : 0;
  int ms = 0;
  for (int weight = 100, digit = TakeDigits(text, '.', 1); digit >= 0;
       weight /= 10, digit = TakeDigits(text, 0, 1))
    ms += weight * digit;
  const auto zone = MinutesOfZone(text);
  std::tm normal = given;
  const int64_t seconds = timegm(&normal);
  const bool exists = normal.tm_mon == given.tm_mon && normal.tm_mday == given.tm_mday &&
                      normal.tm_hour == given.tm_hour && normal.tm_min == given.tm_min;
  if (!zone || !exists || seconds < 0) return std::nullopt;
  return (seconds - 60 * *zone) * 1000 + ms;
}

}  // namespace cartwheel::server
