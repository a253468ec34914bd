// What a replica has loaded of one key. The caller owns it, and reuses it for the next key.
//
// The bytes of values and items are views into the engine. They are valid until the replica's next
// change or commit.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/record/siblings.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

// Whether the items of a small collection may stay as its record has them, which is cheaper.
enum class Items : uint8_t { kUnpacked, kMayStayPacked };

struct Loaded {
  StoredRecord record;
  // The key's siblings, the shown one first. Empty if the key has fewer than two versions.
  std::vector<SiblingHead> siblings;

  // All that is known of the key, expired versions included. Empty if the key has no record.
  const Container& container() const { return record.container; }
  // Returns the items if they stayed packed, or nullptr if the container has them.
  const PackedElements* packed() const { return record.packed.empty() ? nullptr : &record.packed; }
  // Frees the memory that a huge key has left.
  void Trim() { GiveBackLarge(record.store_key); }
};

}  // namespace cartwheel::cluster
