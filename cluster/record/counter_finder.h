// Finds the live counters of a collection by their items' names. It serves a walk over all items,
// for which a binary search of each name would cost more than the walk itself. So it builds a hash
// table once it has been asked a few times.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "cluster/record/element.h"

namespace cartwheel::cluster {

class CounterFinder {
 public:
  // `counters` must outlive the finder. It finds those of `type` that are live.
  CounterFinder(const ElementCounters& counters, Type type);

  size_t size() const { return size_; }
  // Returns the counter's index in `counters`, or nullopt if the item has no live counter.
  std::optional<size_t> Find(std::string_view name);

 private:
  bool IsWanted(const ElementCounter& each) const {
    return each.type == type_ && each.counter.IsLive();
  }
  void BuildTable();
  size_t FirstSlotOf(std::string_view name) const;

  const ElementCounters& counters_;
  Type type_;
  size_t size_ = 0;
  size_t searches_ = 0;
  boost::container::small_vector<uint32_t, 256> slots_;  // 1 + an index, or 0; at most half full
};

}  // namespace cartwheel::cluster
