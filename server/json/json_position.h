// The positions of a JSON array's elements. There is room between any two. It is a row of numbers
// of 6 bytes, big-endian. An element that joins an existing array ends with a random one, so two
// nodes never give the same position.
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

  // The same, but as far apart as they can be, and by at least `least_step`.
  static JsonPositions Spread(std::string_view before, std::string_view behind, uint64_t count,
                              uint64_t least_step, uint64_t random);

  // The length of a position that was appended or prepended, and of one between two such.
  static constexpr size_t kBytesAtEnd = 12;
  static constexpr size_t kBytesBetween = 18;
  size_t bytes() const { return bytes_.size(); }

  // The result is valid until the next call.
  std::string_view Next();

 private:
  struct Steps {
    uint64_t least;
    uint64_t most;  // except in the first number, where it is 1
  };
  JsonPositions(std::string_view before, std::string_view behind, uint64_t count, Steps steps,
                uint64_t random);

  std::string bytes_;
  size_t at_ = 0;  // of the number that counts
  uint64_t number_ = 0;
  uint64_t step_ = 1;
};

}  // namespace cartwheel::server
