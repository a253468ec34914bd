// The keys that have changed since they were last copied whole, in the order of their changes.
//
// A key that changes again while it waits is copied once. A large key rests after each copy, so
// that a busy one takes a bounded share of its server's time.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_set.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <vector>

#include "server/features/transfer/key_reader.h"

namespace cartwheel::server {

class DirtyKeys {
 public:
  static constexpr size_t kLargeBytes = 16UL << 10;

  // A large key rests for a microsecond for so many bytes.
  explicit DirtyKeys(size_t bytes_per_us = 1) : bytes_per_us_(bytes_per_us) {}

  void Add(StoredKey key);
  // Takes the keys of the next round out. With `is_urgent` no key rests.
  std::vector<StoredKey> Take(int64_t now_us, bool is_urgent);
  // Tells what such a round has brought.
  void NoteCopied(std::span<const DumpedKey> keys, int64_t now_us);
  // The key rests for the bytes that were sent of it, and for `more_us`.
  void Rest(const StoredKey& key, size_t bytes, int64_t more_us, int64_t now_us);

  size_t size() const { return keys_.size(); }
  size_t without_resting() const { return order_.size(); }

 private:
  size_t bytes_per_us_;
  boost::unordered_set<StoredKey, KeyHash> keys_;
  std::deque<const StoredKey*> order_;
  std::multimap<int64_t, const StoredKey*> resting_;  // by the end of their rest
  boost::unordered_flat_map<StoredKey, int64_t, KeyHash> rest_ends_us_;
  size_t sweep_at_ = 0;  // size of rest_ends_us_
  size_t round_ = 16;    // keys
};

}  // namespace cartwheel::server
