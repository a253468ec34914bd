// Makes and frees the entries of a memory table: small ones in slabs, large ones by the allocator.
//
// It keeps the blocks of small entries that were just replaced, for the next entries of their size.
// A write has just read the entry that it replaces, so that memory is in the processor's cache. A
// slab would hand out a block that was freed long ago, and the write would wait for it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "storage/entry.h"
#include "storage/slabs.h"

namespace cartwheel::storage {

class EntryPool {
 public:
  // Of all sizes together: the writes of a busy turn. Beyond it all go back to their slabs.
  static constexpr size_t kMostSpareBytes = 256UL << 10;

  // As Entry::New, but freed with Free.
  Entry* New(std::string_view key, std::optional<std::string_view> value, uint64_t sequence);
  void Free(Entry* entry);
  // As Slabs::Tick.
  void Tick(int64_t monotonic_ms);

  size_t spare_bytes() const { return spare_bytes_; }
  size_t slab_bytes() const { return slabs_.bytes(); }

 private:
  void* Allocate(size_t bytes);
  void FreeSpares();

  Slabs slabs_;
  std::array<std::vector<void*>, Slabs::kSizeClasses> spares_;
  size_t spare_bytes_ = 0;
};

}  // namespace cartwheel::storage
