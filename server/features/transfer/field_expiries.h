// Redis and Valkey dump a hash whose fields expire in forms that the other one refuses. Both take
// the plain hash, and HPEXPIREAT behind it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace cartwheel::server {

struct SplitHash {
  std::string payload;                                   // without the expiries
  std::map<int64_t, std::vector<std::string>> expiries;  // the fields by their Unix ms
};

// Both take a payload that this server has made.
bool HasExpiringFields(std::string_view payload);
SplitHash SplitFieldExpiries(std::string_view payload);

}  // namespace cartwheel::server
