#include "server/invoke/select.h"

#include <cstdint>

#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {

std::expected<cluster::Database, std::string_view> ParseSelect(Args args, const Config& config) {
  const auto index = ParseInteger(args[1]);
  if (!index) return std::unexpected(kNotInteger);
  if (*index < INT32_MIN || *index > INT32_MAX)
    return std::unexpected(
        "ERR value is out of range, value must between -2147483648 and 2147483647");
  if (*index < 0 || *index >= config.databases) return std::unexpected(kDbIndexOutOfRange);
  return static_cast<cluster::Database>(*index);
}

}  // namespace cartwheel::server
