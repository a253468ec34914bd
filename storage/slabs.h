// Memory for small entries, in finer sizes than an allocator has.
//
// An allocator rounds a block up by an eighth on average, and entries are nearly all of a node's
// memory. Here a size is rounded to 4 bytes, or above 512 bytes by at most a sixteenth. A slab
// holds blocks of one size, as in memcached; once it is empty it serves any size, or goes back to
// the system. For one thread.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "storage/lazy_memory.h"

namespace cartwheel::storage {

class Slabs {
 public:
  static constexpr size_t kSlabBytes = 128UL << 10;
  static constexpr size_t kLargestBlock = 8UL << 10;
  static constexpr size_t kSizeClasses = 193;

  // For 8 to kLargestBlock bytes.
  static constexpr size_t BlockBytes(size_t bytes) {
    const size_t step = size_t{1} << StepBits(bytes);
    return (bytes + step - 1) & ~(step - 1);
  }
  // Returns a number below kSizeClasses, the same for all sizes with the same BlockBytes.
  static constexpr size_t SizeClass(size_t bytes) {
    const int bits = StepBits(bytes);
    return ((bytes - 1) >> bits) + 1 + (bits == 2 ? 0 : 16 * static_cast<size_t>(bits + 2));
  }

  Slabs() = default;
  ~Slabs();  // also frees the blocks that are in use
  Slabs(const Slabs&) = delete;
  Slabs& operator=(const Slabs&) = delete;

  void* Allocate(size_t bytes);
  void Free(void* block);
  // Gives the system some of the slabs that have not been needed for a while. To be called a few
  // times a second.
  void Tick(int64_t monotonic_ms);

  // Of the slabs that take memory, in use or empty.
  size_t bytes() const { return resident_slabs_ * kSlabBytes; }

 private:
  struct Slab;
  // A slab without blocks in use.
  struct Unused {
    char* at;
    LazyMemory* region;
  };

  static constexpr int StepBits(size_t bytes) {
    return bytes <= 512 ? 2 : static_cast<int>(std::bit_width(bytes - 1)) - 5;
  }
  Slab* NewSlab(size_t block_bytes);
  void AddRegion();
  void Link(Slab* slab);
  void Unlink(Slab* slab);

  std::array<Slab*, kSizeClasses> with_room_{};  // the first of a list
  std::vector<Unused> empty_;                    // still in memory; the last is used first
  std::vector<Unused> untouched_;
  std::vector<std::unique_ptr<LazyMemory>> regions_;
  size_t resident_slabs_ = 0;
  size_t least_empty_ = 0;  // since counted_ms_
  size_t surplus_ = 0;      // so many empty slabs are to go
  int64_t counted_ms_ = 0;
};
static_assert(Slabs::SizeClass(Slabs::kLargestBlock) == Slabs::kSizeClasses - 1);

}  // namespace cartwheel::storage
