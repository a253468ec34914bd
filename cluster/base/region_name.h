// The names of regions (docs/regions.md).
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace cartwheel::cluster {

// The region of a node whose configuration names no region.
inline constexpr std::string_view kDefaultRegion = "default";
inline constexpr size_t kMaxRegions = 8;
inline constexpr size_t kMaxRegionBytes = 64;

// Whether `name` is a valid name for a region. Only a few characters are allowed, because INFO
// prints these names without quotes.
constexpr bool IsRegionName(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.';
  };
  return !name.empty() && name.size() <= kMaxRegionBytes && std::ranges::all_of(name, is_allowed);
}

}  // namespace cartwheel::cluster
