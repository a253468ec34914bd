#include "cluster/replica/store_keys.h"

#include <algorithm>

#include "cluster/base/encoding.h"

namespace cartwheel::cluster {
namespace {

// The keys of one script mostly differ in their ends.
uint64_t CheapHashOf(std::string_view key) {
  constexpr size_t kBytes = sizeof(uint64_t);
  uint64_t end = key.empty() ? 0 : static_cast<uint8_t>(key.back());
  if (key.size() >= kBytes) end = LoadLittle<kBytes>(key.data() + key.size() - kBytes);
  constexpr uint64_t kGoldenRatio = 0x9e37'79b9'7f4a'7c15;
  return (end + key.size()) * kGoldenRatio >> 58;
}

}  // namespace

// A pipeline may have keys that are not used here, and the same key several times.
std::string_view StoreKeys::OfAnother(const KeyRef& ref) {
  constexpr size_t kMostTried = 3;
  for (size_t i = next_; i < std::min(next_ + kMostTried, expected_.size()); ++i) {
    if (!IsOf(ref, expected_[i])) continue;
    next_ = i + 1;
    return last_ = expected_[i];
  }
  constexpr size_t kLongestKept = 256;
  std::string& store_key =
      ref.key.size() > kLongestKept ? long_ : latest_[CheapHashOf(ref.key) % latest_.size()];
  if (!IsOf(ref, store_key)) EncodeStoreKey(ref, store_key);
  return last_ = store_key;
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
  if (long_.capacity() + bytes_.capacity() <= kKeptBytes) return;
  last_ = {};
  expected_.clear();
  std::string().swap(long_);
  std::string().swap(bytes_);
}

}  // namespace cartwheel::cluster
