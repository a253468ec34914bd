// Memory in huge pages, for large arrays that are read at random. It is freed only as a whole.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <memory_resource>
#include <vector>

#include "storage/check.h"
#include "storage/lazy_memory.h"

namespace cartwheel::server {

class HugePages final : public std::pmr::memory_resource {
 public:
  static constexpr size_t kPageBytes = storage::LazyMemory::kPageBytes;
  static constexpr size_t kCacheLine = 64;

  // Frees a part. Returns false if there was none. Nothing of it may be used afterwards.
  bool Shrink() {
    if (regions_.empty()) return false;
    regions_.pop_back();
    return true;
  }

 private:
  static constexpr size_t kRegionBytes = 16 * kPageBytes;

  // Returns zeros, at the beginning of a cache line.
  void* do_allocate(size_t bytes, size_t /*alignment*/) override {
    if (regions_.empty() || used_ + bytes > regions_.back()->size()) {
      regions_.push_back(std::make_unique<storage::LazyMemory>(std::max(bytes, kRegionBytes)));
      storage::Check(regions_.back()->size() != 0, "there is memory for an index");
      used_ = 0;
    }
    void* const memory = regions_.back()->data() + used_;
    used_ += (bytes + kCacheLine - 1) / kCacheLine * kCacheLine;
    return memory;
  }
  void do_deallocate(void* /*memory*/, size_t /*bytes*/, size_t /*alignment*/) override {}
  bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }

  std::vector<std::unique_ptr<storage::LazyMemory>> regions_;
  size_t used_ = 0;  // of the last region
};

}  // namespace cartwheel::server
