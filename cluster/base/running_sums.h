// A sequence of counts. Changing a count, and summing all counts before an index, take logarithmic
// time (Fenwick, "A New Data Structure for Cumulative Frequency Tables", 1994). Inserting or
// erasing a count takes linear time.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace cartwheel::cluster {

class RunningSums {
 public:
  void Insert(size_t index, uint64_t count) {
    counts_.insert(counts_.begin() + static_cast<ptrdiff_t>(index), count);
    tree_.clear();
  }
  void Erase(size_t index) {
    counts_.erase(counts_.begin() + static_cast<ptrdiff_t>(index));
    tree_.clear();
  }
  // Adds `more` to the count at `index`. To subtract, pass the negative difference as an unsigned
  // number: the addition wraps around.
  void Add(size_t index, uint64_t more) {
    counts_[index] += more;
    for (; index < tree_.size(); index |= index + 1) tree_[index] += more;
  }

  uint64_t Before(size_t index) const {
    Build();
    uint64_t sum = 0;
    for (; index > 0; index &= index - 1) sum += tree_[index - 1];
    return sum;
  }
  // Think of each count as a group of that many items, with all items numbered from 0. Returns the
  // index of the group that holds item number `rank`, and sets `rank` to the item's number within
  // that group.
  size_t Find(uint64_t& rank) const {
    Build();
    size_t index = 0;
    for (size_t step = std::bit_floor(tree_.size()); step > 0; step /= 2) {
      if (index + step > tree_.size() || tree_[index + step - 1] > rank) continue;
      index += step;
      rank -= tree_[index - 1];
    }
    return index;
  }

 private:
  void Build() const {
    if (!tree_.empty()) return;
    tree_ = counts_;
    for (size_t i = 0; i < tree_.size(); ++i) {
      if ((i | (i + 1)) < tree_.size()) tree_[i | (i + 1)] += tree_[i];
    }
  }

  std::vector<uint64_t> counts_;
  mutable std::vector<uint64_t> tree_;  // the Fenwick tree; empty until Before or Find builds it
};

}  // namespace cartwheel::cluster
