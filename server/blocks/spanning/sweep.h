// Finds the keys that the intent of a flush deletes, a few at a time (docs/spanning-blocks.md).
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "cluster/replica/replica.h"
#include "server/blocks/spanning/formats.h"

namespace cartwheel::server {

// Gathers the keys of one step, which keeps its node for some milliseconds.
class SweptKeys {
 public:
  // `replica` must outlive this object, and have all keys of the partitions that are swept.
  explicit SweptKeys(cluster::Replica& replica) : replica_(replica) {}

  // Adds the keys that `flush_key` stands for, from `sweep` on. Returns false if the step is full
  // before the last one. `sweep` then says where the next step goes on.
  bool Add(std::string_view flush_key, Sweep& sweep);
  const std::vector<StoredKey>& keys() const { return keys_; }

 private:
  static constexpr size_t kMostKeys = 2048;
  static constexpr size_t kMostBytes = 1 << 20;  // of their names

  cluster::Replica& replica_;
  std::vector<StoredKey> keys_;
  size_t looked_at_ = 0;
  size_t bytes_ = 0;
};

}  // namespace cartwheel::server
