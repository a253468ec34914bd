// A pool of used strings or vectors, so that the next request can reuse their memory.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

namespace cartwheel::cluster {

template <typename Buffer>
class Spares {
 public:
  // Returns an empty buffer. It comes from the pool, with its capacity, unless the pool is empty.
  Buffer Take() {
    if (kept_.empty()) return {};
    Buffer buffer = std::move(kept_.back());
    kept_.pop_back();
    return buffer;
  }
  void Keep(Buffer buffer) {
    const bool is_small = buffer.capacity() * sizeof(buffer[0]) <= kMostBytes;
    if (!is_small || kept_.size() == kMostKept) return;
    buffer.clear();
    kept_.push_back(std::move(buffer));
  }

 private:
  static constexpr size_t kMostBytes = 512;
  static constexpr size_t kMostKept = 1024;

  std::vector<Buffer> kept_;
};

}  // namespace cartwheel::cluster
