// Rows of one size that never move, each at the beginning of a cache line. They are read at random,
// so all but the first few lie in huge pages.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "server/search/huge_pages.h"

namespace cartwheel::server {

class RowBlocks {
 public:
  static constexpr size_t kCacheLine = HugePages::kCacheLine;

  explicit RowBlocks(size_t least_row_bytes)
      : row_bytes_((least_row_bytes + kCacheLine - 1) / kCacheLine * kCacheLine),
        shift_(std::bit_width(HugePages::kPageBytes / row_bytes_) - 1) {}

  size_t row_bytes() const { return row_bytes_; }
  char* operator[](uint32_t row) const {
    return blocks_[row >> shift_] + (row & ((1U << shift_) - 1)) * row_bytes_;
  }
  // Makes sure that the row exists. A new row has zeros.
  void Reach(uint32_t row) {
    if (blocks_.empty()) {
      first_ = std::make_unique<storage::LazyMemory>(row_bytes_ << shift_);
      storage::Check(first_->size() != 0, "there is memory for vectors");
      first_->UseSmallPages();
      blocks_.push_back(first_->data());
    }
    while (row >> shift_ >= blocks_.size())
      blocks_.push_back(static_cast<char*>(pages_.allocate(row_bytes_ << shift_)));
  }
  void Prefetch(uint32_t row) const {
    constexpr size_t kMostBytes = 1024;  // the processor goes on by itself
    const char* const bytes = (*this)[row];
    for (size_t at = 0; at < std::min(row_bytes_, kMostBytes); at += kCacheLine)
      __builtin_prefetch(bytes + at, 0, 2);
  }
  // As PagedArray::Shrink. No row may be used afterwards.
  bool Shrink() { return pages_.Shrink(); }

 private:
  size_t row_bytes_;
  int shift_;  // a block has 2^shift_ rows
  std::vector<char*> blocks_;
  std::unique_ptr<storage::LazyMemory> first_;
  HugePages pages_;
};

}  // namespace cartwheel::server
