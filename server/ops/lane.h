// The numbers that a region may draw while regions decide by themselves: those that leave `index`
// when they are divided by `count`. So two regions never draw the same one.
#pragma once

#include <cstdint>
#include <optional>

namespace cartwheel::server {

struct Lane {
  uint8_t count = 1;
  uint8_t index = 0;

  // Returns the lane's first number from `number` on, or nullopt if it has none left.
  std::optional<uint64_t> From(uint64_t number) const {
    const uint64_t more = (uint64_t{count} + index - number % count) % count;
    return number > UINT64_MAX - more ? std::nullopt : std::optional(number + more);
  }
};

}  // namespace cartwheel::server
