// The candidates for eviction: the coldest of the records that were offered and not yet taken. A
// colder record is a better one to evict. As in Redis, the pool lets a few random samples for each
// eviction find records that are nearly the coldest of all.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cartwheel::cluster {

struct Victim {
  std::string store_key;
  uint64_t coldness = 0;
};

class VictimPool {
 public:
  explicit VictimPool(size_t most) : most_(most) {}

  // Adds the record, or updates its coldness. A full pool ignores the offer unless it is colder
  // than the pool's least cold record, which then makes room for a new one.
  void Offer(std::string_view store_key, uint64_t coldness);
  // Removes and returns the coldest record, or returns nullopt if the pool is empty.
  std::optional<Victim> Take();

  size_t size() const { return victims_.size(); }
  void Clear() { victims_.clear(); }

 private:
  size_t most_;
  std::vector<Victim> victims_;  // sorted by coldness; the coldest record is the last
};

}  // namespace cartwheel::cluster
