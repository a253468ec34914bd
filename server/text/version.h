// The versions this build answers to.
#pragma once

#include <string_view>

namespace cartwheel::server {

inline constexpr std::string_view kVersion = "0.5.0";
// The latest Redis whose commands are all there; clients decide by it what they may send.
inline constexpr std::string_view kRedisVersion = "7.4.0";

}  // namespace cartwheel::server
