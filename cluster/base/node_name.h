// Node ids as people read them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/base/node_id.h"

namespace cartwheel::cluster {

inline bool IsDrawn(NodeId node) {
  return static_cast<uint64_t>(node) >= 1'000'000'000;
}

// A small id comes from a hand-written list, and is shown in decimal. An id that was drawn at
// random is shown as the first 16 digits of the id in CLUSTER NODES.
inline std::string Text(NodeId node) {
  auto number = static_cast<uint64_t>(node);
  if (!IsDrawn(node)) return std::to_string(number);
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text(16, '0');
  for (size_t i = text.size(); i-- > 0; number >>= 4) text[i] = kDigits[number & 15];
  return text;
}

}  // namespace cartwheel::cluster
