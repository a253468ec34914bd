// How much a DUMP payload may stand for.
//
// Compression lets one byte stand for 88, or for 44 items of some 100 bytes of memory each. So
// RESTORE refuses a payload that stands for far more than its size.
//
// Invariant: each payload of DUMP is within the budget. The writer leaves a string uncompressed
// where the payload would otherwise pass it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace cartwheel::server {

class PayloadBudget {
 public:
  // Any payload may stand for so much. Beyond that, it needs a byte for each item, and one for
  // each kExpansion bytes. Items that differ take more, compressed or not.
  static constexpr uint64_t kFreeItems = 1UL << 20;
  static constexpr uint64_t kFreeBytes = 512UL << 20;
  static constexpr uint64_t kExpansion = 8;

  // Counts items, and the bytes of their strings before compression.
  void Count(uint64_t items, uint64_t bytes) {
    items_ += items;
    bytes_ += bytes;
  }
  bool FitsIn(uint64_t payload_bytes) const {
    return items_ < kFreeItems + payload_bytes && bytes_ <= kFreeBytes + kExpansion * payload_bytes;
  }

  // For the writer: counts a string that holds so many items, and appends it.
  void Append(std::string_view string, uint64_t items, std::string& payload);

 private:
  uint64_t items_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace cartwheel::server
