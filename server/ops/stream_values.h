// What the items of a stream hold (cluster/record/stream_item.h has their names), and their bytes.
//
//   head       last id, greatest deleted id, entries added
//   entry      entries added with it, or 0; then each field and value with its length
//   group      its number, last delivered id, entries read + 1
//   consumer   time seen, time active + 1
//   pending    time of delivery, deliveries; then the consumer's name
//
// Numbers are varints. Bytes that are cut short read as 0, so any value means something.
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "cluster/record/item.h"
#include "server/ops/stream_id.h"
#include "server/text/args.h"

namespace cartwheel::server {

// XADD does not write the head: an entry behind `last_id` has the newer id and count.
struct StreamHead {
  StreamId last_id{};
  StreamId max_deleted_id{};
  uint64_t entries_added = 0;

  bool operator==(const StreamHead&) const = default;
};

struct StreamEntry {
  StreamId id{};
  uint64_t entries_added = 0;
  std::string_view fields{};  // encoded

  // Calls `each` for the fields and their values in turn.
  template <typename Each>
  void ForEachText(const Each& each) const {
    for (std::string_view rest = fields; !rest.empty();) each(TakeText(rest));
  }
  size_t CountTexts() const;

 private:
  static std::string_view TakeText(std::string_view& rest);
};

inline constexpr int64_t kUnknownEntriesRead = -1;

struct StreamGroup {
  std::string_view name{};
  cluster::GroupNumber number = 0;
  StreamId last_id{};
  int64_t entries_read = kUnknownEntriesRead;
};

struct StreamConsumer {
  std::string_view name{};
  int64_t seen_ms = 0;
  int64_t active_ms = -1;  // it has never read or claimed an entry
};

// An entry that was delivered to a consumer, and is not acknowledged yet.
struct PendingEntry {
  StreamId id{};
  std::string_view consumer{};
  int64_t delivered_ms = 0;
  int64_t deliveries = 0;

  int64_t IdleMs(int64_t now_ms) const { return std::max<int64_t>(now_ms - delivered_ms, 0); }
};

// An item that owns its bytes.
struct StreamItem {
  std::string name;
  std::string value;
};
StreamItem ItemOf(const StreamHead& head);
StreamItem ItemOf(StreamId id, uint64_t entries_added, Args fields_and_values);
StreamItem ItemOf(const StreamGroup& group);
StreamItem ItemOf(cluster::GroupNumber group, const StreamConsumer& consumer);
StreamItem ItemOf(cluster::GroupNumber group, const PendingEntry& pending);

// The results borrow from the item.
StreamHead HeadIn(const cluster::Item& item);
StreamEntry EntryIn(const cluster::Item& item);
StreamGroup GroupIn(const cluster::Item& item);
StreamConsumer ConsumerIn(const cluster::Item& item);
PendingEntry PendingIn(const cluster::Item& item);

// Writes the id, the array of fields and values, and the numbers in `more`.
void ReplyEntry(const StreamEntry& entry, resp::ReplyWriter& reply,
                std::initializer_list<int64_t> more = {});

}  // namespace cartwheel::server
