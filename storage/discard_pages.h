// Gives the system the pages of a large vector that is about to be freed. The allocator would keep
// them for an unknown time, and such a vector has 8 bytes or more for each key.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <sys/mman.h>
#include <unistd.h>
#include <vector>

namespace cartwheel::storage {

// The items are unknown afterwards.
template <typename Item>
void DiscardPages(std::vector<Item>& items) {
  const auto page_bytes = static_cast<size_t>(::getpagesize());
  void* begin = static_cast<void*>(items.data());
  size_t bytes = std::span(items).size_bytes();
  if (std::align(page_bytes, page_bytes, begin, bytes) != nullptr)
    ::madvise(begin, bytes - bytes % page_bytes, MADV_DONTNEED);
}

}  // namespace cartwheel::storage
