// Tells when a buffer that is reused in each turn should give its memory back. The buffer is not
// freed after each burst of requests: under load the bursts follow each other, and each one would
// pay for the page faults of a new buffer.
#pragma once

#include <cstddef>

namespace cartwheel::cluster {

class BufferShrinkPolicy {
 public:
  // Both are capacities, counted in entries. A buffer with a capacity of up to kFew is always kept.
  // A buffer with a capacity of kTooMany or more is never kept.
  static constexpr size_t kFew = 4096;
  static constexpr size_t kTooMany = 65'536;
  // A buffer between those two capacities is freed after it was mostly unused for this many turns
  // in a row. On an idle node, which has ten turns a second, that is ten seconds.
  static constexpr int kTurns = 100;

  // Returns whether the buffer should give its memory back now. Call once in each turn, with the
  // number of entries that the turn has used.
  bool IsTooMuch(size_t used, size_t capacity) {
    turns_ = capacity <= kFew || used > capacity / 8 ? 0 : turns_ + 1;
    return turns_ >= kTurns || capacity >= kTooMany;
  }

 private:
  int turns_ = 0;  // how many turns in a row have left most of the buffer unused
};

}  // namespace cartwheel::cluster
