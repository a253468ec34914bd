// Remembers the recent results of PFCOUNT. Redis keeps the last one in the HyperLogLog itself, but
// that would make a read a write, which all owners have to store.
//
// A result is found by a keyed hash of the bytes that it was worked out from. So it is never out of
// date, and no write has to tell the cache.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>

#include "cluster/record/value.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {

class EstimateCache {
 public:
  static uint64_t DigestOf(std::span<const std::optional<cluster::Value>> values) {
    uint64_t digest = 0;
    for (const auto& value : values) digest += storage::KeyedHash(value ? value->bytes : "");
    return digest;
  }
  std::optional<uint64_t> Find(uint64_t digest) const {
    const Slot& slot = slots_[digest % kSlots];
    return slot.digest == digest ? slot.estimate : std::nullopt;
  }
  // The result takes the place of any other in its slot.
  void Put(uint64_t digest, uint64_t estimate) { slots_[digest % kSlots] = {digest, estimate}; }

 private:
  static constexpr size_t kSlots = 1024;
  struct Slot {
    uint64_t digest = 0;
    std::optional<uint64_t> estimate;
  };

  std::array<Slot, kSlots> slots_{};
};

}  // namespace cartwheel::server
