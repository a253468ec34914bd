// Tells when a buffer that is reused in each turn should give its memory back. Under load the
// bursts follow each other, and each would have to fault the pages of a new buffer in.
#pragma once

#include <cstddef>

namespace cartwheel::cluster {

class Slack {
 public:
  // Capacities in entries. A buffer of up to kFew is always kept, one of kTooMany or more never.
  static constexpr size_t kFew = 4096;
  static constexpr size_t kTooMany = 65'536;
  // An idle node has ten turns a second.
  static constexpr int kTurns = 100;

  // Call once in each turn, with the number of entries that the turn has used.
  bool IsTooMuch(size_t used, size_t capacity) {
    turns_ = capacity <= kFew || used > capacity / 8 ? 0 : turns_ + 1;
    return turns_ >= kTurns || capacity >= kTooMany;
  }

 private:
  int turns_ = 0;  // in a row, in which most of the buffer was not used
};

}  // namespace cartwheel::cluster
