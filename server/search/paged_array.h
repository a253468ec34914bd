// Arrays that grow by blocks, so that no slice copies a million elements.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "server/search/huge_pages.h"

namespace cartwheel::server {

// The number of a document in its index, which it keeps while it lives.
using DocumentId = uint32_t;
inline constexpr DocumentId kNoDocument = UINT32_MAX;

template <typename T>
class PagedArray {
 public:
  explicit PagedArray(T blank = {}) : blank_(std::move(blank)) {}

  size_t size() const { return size_; }
  T& operator[](size_t at) { return blocks_[at / kInBlock][at % kInBlock]; }
  const T& operator[](size_t at) const { return blocks_[at / kInBlock][at % kInBlock]; }
  // Behind the end all elements are blank.
  const T& Get(size_t at) const { return at < size_ ? (*this)[at] : blank_; }
  // Grows the array up to that element. This may move the others.
  T& Reach(size_t at) {
    for (; size_ <= at; ++size_) {
      if (size_ % kInBlock == 0) AddBlock();
      blocks_.back().push_back(blank_);
    }
    return (*this)[at];
  }
  // Frees the last block. Returns false if there was none.
  bool Shrink() {
    if (blocks_.empty()) return false;
    size_ -= blocks_.back().size();
    blocks_.pop_back();
    return true;
  }

 private:
  static constexpr size_t kInBlock = 4096;

  // A small array would waste most of a huge page.
  void AddBlock() {
    if (pages_ == nullptr && size_ * sizeof(T) >= HugePages::kPageBytes / 2)
      pages_ = std::make_unique<HugePages>();
    blocks_.emplace_back(pages_ != nullptr ? pages_.get() : std::pmr::new_delete_resource())
        .reserve(size_ == 0 ? 0 : kInBlock);
  }

  std::unique_ptr<HugePages> pages_;
  std::vector<std::pmr::vector<T>> blocks_;
  size_t size_ = 0;
  T blank_;
};

// The values that each document has in a field. Most documents have one.
template <typename T>
class ValuesByDocument {
 public:
  // No value equals `none`, which may be NaN.
  explicit ValuesByDocument(T none) : none_(none), firsts_(none) {}

  bool has_several() const { return !several_.empty(); }
  // Returns `none` if the document has no value.
  const T& FirstOf(DocumentId document) const { return firsts_.Get(document); }
  // FirstOf for many. The loop is so short that their waits for memory overlap.
  void Gather(std::span<const DocumentId> documents, T* __restrict out) const {
    for (const DocumentId document : documents) *out++ = FirstOf(document);
  }
  std::span<const T> Of(DocumentId document) const {
    const T& first = FirstOf(document);
    if (first == none_ || std::isnan(first)) return {};
    const auto found = has_several() ? several_.find(document) : several_.end();
    return found == several_.end() ? std::span(&first, 1) : std::span<const T>(found->second);
  }
  void Set(DocumentId document, std::span<const T> values) {
    if (values.empty() && document >= firsts_.size()) return;
    firsts_.Reach(document) = values.empty() ? none_ : values[0];
    if (values.size() > 1) return several_[document].assign(values.begin(), values.end());
    if (has_several()) several_.erase(document);
  }

 private:
  T none_;
  PagedArray<T> firsts_;
  boost::unordered_flat_map<DocumentId, std::vector<T>> several_;
};

}  // namespace cartwheel::server
