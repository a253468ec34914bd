// The texts with which log messages and errors show a cluster's id and its number of members.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace cartwheel::cluster {

inline std::string ClusterText(uint64_t cluster_id) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text(16, '0');
  for (size_t i = text.size(); i-- > 0; cluster_id >>= 4) text[i] = kDigits[cluster_id & 15];
  return text;
}

inline std::string MembersText(uint64_t count) {
  return std::to_string(count) + (count == 1 ? " member" : " members");
}

}  // namespace cartwheel::cluster
