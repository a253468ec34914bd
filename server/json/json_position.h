// The positions of a JSON array's elements. A position never changes, and there is room between any
// two. It is a row of numbers of 6 bytes, big-endian. An element that joins an existing array ends
// with a random one, so two nodes never give the same position.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace cartwheel::server {

class JsonPositions {
 public:
  // For the elements of a new array, from this index on. None begins with a byte 0.
  explicit JsonPositions(uint64_t index = 0);
  // Returns the index that has such a position.
  static uint64_t IndexOf(std::string_view position);
  // For `count` elements between two positions. "" stands for an end of the array.
  JsonPositions(std::string_view before, std::string_view behind, uint64_t count, uint64_t random);

  // The result is valid until the next call.
  std::string_view Next();

 private:
  std::string bytes_;
  size_t at_ = 0;  // of the number that counts
  uint64_t number_ = 0;
  uint64_t step_ = 1;
};

}  // namespace cartwheel::server
