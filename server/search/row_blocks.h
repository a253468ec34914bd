// Rows of one size that never move, each at the beginning of a cache line. They are read at random,
// so all but the first few lie in huge pages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "storage/check.h"
#include "storage/lazy_memory.h"

namespace cartwheel::server {

class RowBlocks {
 public:
  static constexpr size_t kCacheLine = 64;

  explicit RowBlocks(size_t least_row_bytes)
      : row_bytes_((least_row_bytes + kCacheLine - 1) / kCacheLine * kCacheLine),
        in_first_(static_cast<uint32_t>(kFirstBytes / row_bytes_)),
        in_block_(static_cast<uint32_t>(kBlockBytes / row_bytes_)) {}

  size_t row_bytes() const { return row_bytes_; }
  char* operator[](uint32_t row) const {
    if (row < in_first_) return starts_[0] + row * row_bytes_;
    row -= in_first_;
    return starts_[1 + row / in_block_] + row % in_block_ * row_bytes_;
  }
  // Makes sure that the row exists. A new row has zeros.
  void Reach(uint32_t row) {
    while (blocks_.empty() || row >= in_first_ + (blocks_.size() - 1) * in_block_) {
      auto block =
          std::make_unique<storage::LazyMemory>(blocks_.empty() ? kFirstBytes : kBlockBytes);
      storage::Check(block->size() != 0, "there is memory for vectors");
      if (blocks_.empty()) block->UseSmallPages();
      starts_.push_back(block->data());
      blocks_.push_back(std::move(block));
    }
  }
  void Prefetch(uint32_t row) const {
    constexpr size_t kMostBytes = 1024;  // the processor goes on by itself
    const char* const bytes = (*this)[row];
    for (size_t at = 0; at < row_bytes_ && at < kMostBytes; at += kCacheLine)
      __builtin_prefetch(bytes + at);
  }
  // As PagedArray::Shrink. No row may be used afterwards.
  bool Shrink() {
    if (blocks_.empty()) return false;
    blocks_.pop_back();
    return true;
  }

 private:
  static constexpr size_t kFirstBytes = 2 << 20;
  static constexpr size_t kBlockBytes = 32 << 20;

  size_t row_bytes_;
  uint32_t in_first_;
  uint32_t in_block_;
  std::vector<char*> starts_;
  std::vector<std::unique_ptr<storage::LazyMemory>> blocks_;
};

}  // namespace cartwheel::server
