// Reads committed strings and counters from the memory of a replica, and changes nothing there. So
// several readers can work at once, while nothing else uses the replica.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/record_store.h"
#include "cluster/replica/store_keys.h"

namespace cartwheel::cluster {

class StringReader {
 public:
  // `records` must outlive this object.
  explicit StringReader(const RecordStore& records) : records_(records) {}

  // Returns the values of the first keys, as Replica::Load would. It ends before a key that needs
  // more than a look: one that is only on the disk, has siblings or items, or has expired. The
  // values are valid until the next call, or until the replica is used again.
  std::span<const std::optional<Value>> Read(std::span<const KeyRef> keys, int64_t now_ms);
  // Returns the partition of a key of the last Read.
  Partition PartitionOfRead(size_t key) const { return PartitionOf(SlotIn(views_[key])); }
  // Whether the record of a key that Read has returned has all writes of `seen`.
  bool HasAll(size_t key, const Seen& seen);

 private:
  bool Decode(size_t key);
  bool AddValue(size_t key, int64_t now_ms);

  const RecordStore& records_;
  std::vector<std::optional<Value>> values_;
  std::deque<std::string> counts_;  // the values of counters, as text
  // The rest is scratch, reused.
  StoreKeys store_keys_;
  std::span<const std::string_view> views_;  // into `store_keys_`
  std::vector<storage::InMemory> found_;
  Container container_;
  std::string text_;
};

}  // namespace cartwheel::cluster
