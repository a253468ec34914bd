#include "server/ops/blocking_timeout.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include "server/text/text.h"

namespace cartwheel::server {

std::expected<int64_t, std::string> ParseBlockingTimeout(std::string_view text) {
  const std::optional<long double> seconds = ParseLongDouble(text);
  if (!seconds) return std::unexpected("ERR timeout is not a float or out of range");
  const long double milliseconds = std::ceil(*seconds * 1000);
  // Redis refuses what overflows once it has added the time, which is over 2^40 ms since 2004.
  constexpr long double kTooLarge = 0x1p63L - 0x1p40L;
  if (milliseconds < 0) return std::unexpected("ERR timeout is negative");
  if (milliseconds >= kTooLarge) return std::unexpected("ERR timeout is out of range");
  return std::min(static_cast<int64_t>(milliseconds), kLongestWaitMs);
}

}  // namespace cartwheel::server
