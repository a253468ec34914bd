#include "storage/slabs.h"

#include <algorithm>
#include <cstring>
#include <new>

#include "storage/check.h"
#include "storage/poison.h"

namespace cartwheel::storage {

// The head of a slab. Its blocks follow.
struct alignas(64) Slabs::Slab {
  LazyMemory* region;
  size_t block_bytes;
  size_t fresh_at = sizeof(Slab);  // no block from here on has been used yet
  size_t used = 0;
  void* free = nullptr;  // each free block begins with the address of the next
  Slab* previous = nullptr;
  Slab* next = nullptr;

  char* begin() { return reinterpret_cast<char*>(this); }
  bool is_full() const { return free == nullptr && fresh_at + block_bytes > kSlabBytes; }
};

// The next mapping at these addresses must not inherit the poison.
Slabs::~Slabs() {
  for ([[maybe_unused]] const auto& region : regions_)
    ASAN_UNPOISON_MEMORY_REGION(region->data(), region->size());
}

void* Slabs::Allocate(size_t bytes) {
  Slab* slab = with_room_[SizeClass(bytes)];
  if (slab == nullptr) slab = NewSlab(BlockBytes(bytes));
  void* const block = slab->free != nullptr ? slab->free : slab->begin() + slab->fresh_at;
  ASAN_UNPOISON_MEMORY_REGION(block, slab->block_bytes);
  if (block == slab->free) {
    std::memcpy(static_cast<void*>(&slab->free), block, sizeof slab->free);
  } else {
    slab->fresh_at += slab->block_bytes;
  }
  ++slab->used;
  if (slab->is_full()) Unlink(slab);
  return block;
}

void Slabs::Free(void* block) {
  auto* const slab = reinterpret_cast<Slab*>(static_cast<char*>(block) -
                                             reinterpret_cast<uintptr_t>(block) % kSlabBytes);
  if (slab->is_full()) Link(slab);
  ASAN_UNPOISON_MEMORY_REGION(block, sizeof slab->free);
  std::memcpy(block, static_cast<void*>(&slab->free), sizeof slab->free);
  ASAN_POISON_MEMORY_REGION(block, slab->block_bytes);
  slab->free = block;
  if (--slab->used > 0) return;
  Unlink(slab);
  empty_.push_back({slab->begin(), slab->region});
}

Slabs::Slab* Slabs::NewSlab(size_t block_bytes) {
  if (empty_.empty()) {
    if (untouched_.empty()) AddRegion();
    empty_.push_back(untouched_.back());
    untouched_.pop_back();
    ++resident_slabs_;
  }
  auto* const slab = new (empty_.back().at) Slab{empty_.back().region, block_bytes};
  empty_.pop_back();
  least_empty_ = std::min(least_empty_, empty_.size());
  surplus_ = std::min(surplus_, empty_.size());
  Link(slab);
  return slab;
}

void Slabs::AddRegion() {
  constexpr size_t kRegionBytes = 32UL << 20;
  LazyMemory& region = *regions_.emplace_back(std::make_unique<LazyMemory>(kRegionBytes));
  Check(region.size() != 0, "there is memory");
  // A small store has many sizes with few blocks each, and huge pages would fill their slabs up.
  if (regions_.size() == 1) region.UseSmallPages();
  const size_t first = -reinterpret_cast<uintptr_t>(region.data()) % kSlabBytes;
  for (size_t i = (kRegionBytes - first) / kSlabBytes; i-- > 0;)
    untouched_.push_back({region.data() + first + i * kSlabBytes, &region});
}

void Slabs::Link(Slab* slab) {
  Slab*& first = with_room_[SizeClass(slab->block_bytes)];
  slab->previous = nullptr;
  slab->next = first;
  if (first != nullptr) first->previous = slab;
  first = slab;
}

void Slabs::Unlink(Slab* slab) {
  (slab->previous != nullptr ? slab->previous->next : with_room_[SizeClass(slab->block_bytes)]) =
      slab->next;
  if (slab->next != nullptr) slab->next->previous = slab->previous;
}

void Slabs::Tick(int64_t monotonic_ms) {
  // Each flush frees slabs that the next writes want again.
  constexpr int64_t kUnneededMs = 2000;
  constexpr size_t kMostAtOnce = 256;  // a few milliseconds
  if (monotonic_ms - counted_ms_ >= kUnneededMs) {
    counted_ms_ = monotonic_ms;
    surplus_ = least_empty_;
    least_empty_ = empty_.size();
  }
  for (size_t i = 0; i < kMostAtOnce && surplus_ > 0; ++i) {
    const Unused slab = empty_.back();
    slab.region->Discard(slab.at, kSlabBytes);
    untouched_.push_back(slab);
    empty_.pop_back();
    --resident_slabs_;
    --surplus_;
    if (least_empty_ > 0) --least_empty_;
  }
}

}  // namespace cartwheel::storage
