// A stream as commands see it: entries and consumer groups, kept in the items of one collection.
//
// What it returns borrows from the stored items, and stays valid while the command runs. A function
// that is called for each item may look at the stream, but must not change it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "cluster/record/collection.h"
#include "server/ops/lane.h"
#include "server/ops/stream_values.h"

namespace cartwheel::server {

class Stream {
 public:
  // An empty collection is a stream that does not exist yet.
  explicit Stream(cluster::Collection& items) : items_(items) {}

  // ---- the head

  const StreamHead& head();
  void SetHead(const StreamHead& head);
  // Makes the stream exist.
  void Create();

  // ---- entries

  uint64_t length() { return CountEntries({}); }
  // At least length(), and known without a look at the items.
  uint64_t most_length() const { return items_.size() - (stored_head_ ? 1 : 0); }
  uint64_t CountEntries(IdRange range);
  std::optional<StreamEntry> FirstEntry();
  const std::optional<StreamEntry>& LastEntry();
  std::optional<StreamEntry> FindEntry(StreamId id);
  // Returns the first `most` entries of the range, or the last ones from the end on.
  std::vector<StreamEntry> Entries(IdRange range, uint64_t most, bool from_end = false);
  // Entries whose ids share a place (stream_item.h) share a page, which each XADD rewrites. Returns
  // false if the place of this new id has reached one of the limits.
  static constexpr uint64_t kMostEntriesInPlace = 65'536;
  static constexpr uint64_t kMostBytesInPlace = 256UL << 20;
  bool HasRoomAt(StreamId id);
  // The id is behind the last one of the head.
  void Add(StreamId id, Args fields_and_values);
  // Returns false if there is no such entry. `is_trimmed`: it does not count as deleted.
  bool Delete(StreamId id, bool is_trimmed = false);
  void TrimFirst(uint64_t count);

  // ---- groups

  std::optional<StreamGroup> FindGroup(std::string_view name);
  std::vector<StreamGroup> Groups();               // by name
  void CreateGroup(StreamGroup group, Lane lane);  // it chooses the number
  void PutGroup(const StreamGroup& group) { Put(ItemOf(group)); }
  void DestroyGroup(const StreamGroup& group);

  std::optional<StreamConsumer> FindConsumer(const StreamGroup& group, std::string_view name);
  std::vector<StreamConsumer> Consumers(const StreamGroup& group);  // by name
  uint64_t CountConsumers(const StreamGroup& group);
  void PutConsumer(const StreamGroup& group, const StreamConsumer& consumer) {
    Put(ItemOf(group.number, consumer));
  }
  // Returns how many pending entries went with it.
  uint64_t DeleteConsumer(const StreamGroup& group, std::string_view name);

  uint64_t CountPending(const StreamGroup& group);
  std::optional<PendingEntry> FindPending(const StreamGroup& group, StreamId id);
  // Calls `each` in the order of ids, until it returns false.
  void ForEachPending(const StreamGroup& group, IdRange range,
                      const std::function<bool(const PendingEntry&)>& each);
  // The same for the pending entries of one consumer.
  void ForEachPendingOf(const StreamGroup& group, std::string_view consumer, IdRange range,
                        const std::function<bool(const PendingEntry&)>& each);
  // Calls `each` from the longest idle entry on, and then by id, until it returns false.
  void ForEachPendingByDelivery(const StreamGroup& group,
                                const std::function<bool(const PendingEntry&)>& each);
  // Returns the number of pending entries of each consumer that has any.
  std::map<std::string_view, uint64_t> CountPendingByConsumer(const StreamGroup& group);
  // Whether the three functions above have an index. Otherwise each call looks at all pending
  // entries.
  bool HasIndexOfPending() { return items_.IndexOfPending() != nullptr; }
  // Returns the first and the last pending id. The group must have pending entries.
  IdRange PendingIds(const StreamGroup& group);
  void PutPending(const StreamGroup& group, const PendingEntry& pending) {
    Put(ItemOf(group.number, pending));
  }
  // Returns false if the entry is not pending.
  bool RemovePending(const StreamGroup& group, StreamId id);

 private:
  struct Ranks {
    uint64_t first = 0;
    uint64_t count = 0;
  };

  void ReadEnd();
  void KeepHead();
  cluster::Item Put(StreamItem item);
  Ranks Between(std::string_view first, std::string_view end, bool with_end = false);
  Ranks RanksOf(IdRange range);
  Ranks RanksOf(cluster::StreamPart part, cluster::GroupNumber group);
  void EraseOf(cluster::GroupNumber group);

  cluster::Collection& items_;
  // The last two items, once they are read.
  std::optional<StreamHead> head_;
  std::optional<StreamHead> stored_head_;
  std::optional<StreamEntry> last_entry_;
  bool knows_last_entry_ = false;
};

}  // namespace cartwheel::server
