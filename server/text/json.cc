#include "server/text/json.h"

#include <cstdint>

#include <fmt/format.h>

namespace cartwheel::server {
namespace {

// Returns the length of the character at the start, or 0 if it is ill-formed (RFC 3629, section 4).
size_t Utf8Length(std::string_view text) {
  const auto first = static_cast<uint8_t>(text[0]);
  if (first < 0x80) return 1;
  const size_t length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  if (first < 0xc2 || first > 0xf4 || text.size() < length) return 0;
  uint8_t least = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
  uint8_t most = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
  for (const char c : text.substr(1, length - 1)) {
    if (static_cast<uint8_t>(c) < least || static_cast<uint8_t>(c) > most) return 0;
    least = 0x80;
    most = 0xbf;
  }
  return length;
}

}  // namespace

boost::json::value JsonText(std::string_view text) {
  boost::json::string valid;
  while (!text.empty()) {
    const size_t length = Utf8Length(text);
    length == 0 ? valid.append(fmt::format("\\x{:02x}", static_cast<uint8_t>(text[0])))
                : valid.append(text.substr(0, length));
    text.remove_prefix(length == 0 ? 1 : length);
  }
  return valid;
}

}  // namespace cartwheel::server
