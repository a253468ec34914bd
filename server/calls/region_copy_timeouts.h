// Remembers for a short time the keys for which a call has waited in vain for a copy from another
// region. Later calls on these keys do not wait. The copy may be lost with its region, and a
// connection that has seen its write would otherwise wait again in every command on the key.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "storage/keyed_hash.h"

namespace cartwheel::server {

class RegionCopyTimeouts {
 public:
  static constexpr int64_t kKeptUs = 10'000'000;
  static constexpr size_t kMostKeys = 4096;

  void Add(std::string_view key, int64_t now_us) {
    if (until_us_.size() >= kMostKeys) until_us_.clear();
    until_us_[storage::KeyedHash(key)] = now_us + kKeptUs;
  }
  bool Has(std::string_view key, int64_t now_us) const {
    const auto found = until_us_.find(storage::KeyedHash(key));
    return found != until_us_.end() && now_us < found->second;
  }

 private:
  boost::unordered_flat_map<size_t, int64_t> until_us_;  // when each entry ends, by the key's hash
};

}  // namespace cartwheel::server
