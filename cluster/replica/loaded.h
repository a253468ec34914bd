// A buffer for one key that was loaded from the replica. The caller reuses it for the next key.
//
// The bytes of values and items are views into the engine. They are valid until the replica's next
// change or commit.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "cluster/record/shown_value.h"
#include "cluster/record/siblings.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

// Whether a load may leave the items of a small collection in their stored encoding ("packed"),
// which is cheaper than decoding them.
enum class Items : uint8_t { kUnpacked, kMayStayPacked };

// The result of a read: the value that a client sees, nullopt if the key is absent or expired, or
// an error if the record is damaged.
using ReadResult = std::expected<std::optional<Value>, ContainerFault>;

struct Loaded {
  mutable StoredRecord record;  // container() expands a plain one
  ReadResult shown;             // what Replica::Load has returned
  // The key's siblings, the shown one first. Empty if the key has fewer than two versions.
  std::vector<SiblingHead> siblings;

  // All that is known of the key, expired versions included. Empty if the key has no record.
  const Container& container() const {
    record.Expand();
    return record.container;
  }
  bool is_root() const {
    return static_cast<bool>(record.container.paging);
  }  // of a large collection
  // See shown_value.h.
  bool IsDue(int64_t now_ms) const {
    return IsExpired(record.gone_at, now_ms) && cluster::IsDue(container(), record.gone_at, now_ms);
  }
  // Returns the items if they are still encoded, or nullptr if they were decoded into container().
  const PackedElements* packed() const { return record.packed.empty() ? nullptr : &record.packed; }
  void Trim() { record.Trim(); }
};

}  // namespace cartwheel::cluster
