// Unix times in milliseconds as text, in the form of ISO 8601.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cartwheel::server {

// Returns a text like 2027-03-01T14:30:00.000Z.
std::string FormatIsoTime(int64_t unix_ms);
// The seconds and their fraction may be missing. The zone, Z or as +01:00, must be there.
std::optional<int64_t> ParseIsoTime(std::string_view text);

}  // namespace cartwheel::server
