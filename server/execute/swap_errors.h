// What SWAPDB says of its limits, on one team and on several.
#pragma once

#include <string>

#include <fmt/format.h>

#include "server/execute/database_swap.h"

namespace cartwheel::server {

inline std::string TooLargeToSwap() {
  return fmt::format(
      "ERR SWAPDB moves at most {} keys and {} MiB, of both databases together; MOVE "
      "takes a key of any size",
      kMostSwappedKeys, kMostSwappedBytes >> 20);
}

}  // namespace cartwheel::server
