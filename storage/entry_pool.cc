#include "storage/entry_pool.h"

#include <cstdlib>

#include "storage/poison.h"

namespace cartwheel::storage {

Entry* EntryPool::New(std::string_view key, std::optional<std::string_view> value,
                      uint64_t sequence) {
  return Entry::NewIn([this](size_t bytes) { return Allocate(bytes); }, key, value, sequence);
}

void* EntryPool::Allocate(size_t bytes) {
  if (bytes > Slabs::kLargestBlock) return std::malloc(bytes);
  std::vector<void*>& blocks = spares_[Slabs::SizeClass(bytes)];
  if (blocks.empty()) return slabs_.Allocate(bytes);
  void* const block = blocks.back();
  blocks.pop_back();
  spare_bytes_ -= bytes;
  ASAN_UNPOISON_MEMORY_REGION(block, bytes);
  return block;
}

void EntryPool::Free(Entry* entry) {
  const size_t bytes = entry->memory();
  if (bytes > Slabs::kLargestBlock) return Entry::Free(entry);
  // All of them, since sizes that no write wants any more would keep the room for ever.
  if (spare_bytes_ + bytes > kMostSpareBytes) FreeSpares();
  spares_[Slabs::SizeClass(bytes)].push_back(entry);
  spare_bytes_ += bytes;
  ASAN_POISON_MEMORY_REGION(entry, bytes);
}

// A spare block may be all that keeps its slab in use.
void EntryPool::Tick(int64_t monotonic_ms) {
  if (spare_bytes_ > 0) FreeSpares();
  slabs_.Tick(monotonic_ms);
}

void EntryPool::FreeSpares() {
  for (std::vector<void*>& blocks : spares_) {
    for (void* const block : blocks) slabs_.Free(block);
    blocks.clear();
  }
  spare_bytes_ = 0;
}

}  // namespace cartwheel::storage
