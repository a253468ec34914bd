#include "cluster/replica/store_keys.h"

#include <algorithm>

namespace cartwheel::cluster {

// A pipeline may have keys that are not used here, and the same key several times.
std::string_view StoreKeys::OfAnother(const KeyRef& ref) {
  constexpr size_t kMostTried = 3;
  for (size_t i = next_; i < std::min(next_ + kMostTried, expected_.size()); ++i) {
    if (!IsOf(ref, expected_[i])) continue;
    next_ = i + 1;
    return last_ = expected_[i];
  }
  EncodeStoreKey(ref, unexpected_);
  return last_ = unexpected_;
}

std::span<const std::string_view> StoreKeys::Expect(std::span<const KeyRef> keys) {
  size_t size = 0;
  for (const KeyRef& ref : keys) size += kStoreKeyPrefix + ref.key.size();
  if (bytes_.size() < size) bytes_.resize(size);
  last_ = {};
  next_ = 0;
  expected_.clear();
  char* at = bytes_.data();
  for (const KeyRef& ref : keys) {
    char* const end = PutStoreKey(ref, at);
    expected_.emplace_back(at, end);
    at = end;
  }
  return expected_;
}

void StoreKeys::Trim() {
  constexpr size_t kKeptBytes = 1 << 20;
  if (unexpected_.capacity() + bytes_.capacity() <= kKeptBytes) return;
  last_ = {};
  expected_.clear();
  std::string().swap(unexpected_);
  std::string().swap(bytes_);
}

}  // namespace cartwheel::cluster
