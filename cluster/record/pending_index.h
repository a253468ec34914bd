// The pending entries of a large stream by their consumers, and by their times of delivery. The
// index is kept in memory only. It is needed because the stream's pages have these entries in the
// order of their ids (stream_item.h).
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "cluster/record/order_index.h"
#include "cluster/record/stream_item.h"

namespace cartwheel::cluster {

class PendingIndex {
 public:
  // These two take the name and value of any item of a stream, and pass over all but pending
  // entries.
  void Insert(std::string_view name, std::string_view value);
  void Erase(std::string_view name, std::string_view value);

  // Calls `each` for the group's consumers that have pending entries, with the number of these. The
  // names are valid until the index changes.
  void ForEachConsumer(GroupNumber group,
                       const std::function<void(std::string_view, uint64_t)>& each) const;
  // Calls `each` for the consumer's pending ids from `first` on, in order, until it returns false.
  void ForEachId(GroupNumber group, std::string_view consumer, StreamId first,
                 const std::function<bool(StreamId)>& each) const;
  // Likewise for all pending ids of the group, from the earliest delivery on, and then by id.
  void ForEachIdByDelivery(GroupNumber group, const std::function<bool(StreamId)>& each) const;

  size_t memory_bytes() const { return by_consumer_.memory_bytes() + by_delivery_.memory_bytes(); }
  // Returns the entries, so that the caller can free them in slices.
  std::array<OrderIndex, 2> Release() && {
    return {std::move(by_consumer_), std::move(by_delivery_)};
  }

 private:
  // An entry's order is its group. Its name is a prefix, and then the item's name.
  OrderIndex by_consumer_;  // the prefix is the consumer with its length
  OrderIndex by_delivery_;  // the prefix is the time, big-endian
};

}  // namespace cartwheel::cluster
