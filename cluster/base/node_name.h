// Turns node ids into text for people to read.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/base/node_id.h"

namespace cartwheel::cluster {

inline bool IsDrawn(NodeId node) {
  return static_cast<uint64_t>(node) >= 1'000'000'000;
}

// Returns the id as text. A small id comes from a hand-written list of members, and is shown in
// decimal. An id that was drawn at random is shown as 16 hexadecimal digits, which are the first 16
// digits of the node's id in CLUSTER NODES.
inline std::string Text(NodeId node) {
  auto number = static_cast<uint64_t>(node);
  if (!IsDrawn(node)) return std::to_string(number);
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text(16, '0');
  for (size_t i = text.size(); i-- > 0; number >>= 4) text[i] = kDigits[number & 15];
  return text;
}

}  // namespace cartwheel::cluster
