// Remembers DigestOfLive (merkle_tree.h) of the small collections that were written last, so that
// the next write of one need not read the dot of each item.
//
// A digest is found by the key, context, size and checksum of its record. So whatever else changes
// the record need not tell the cache, and no hash reads all items again.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "cluster/record/context.h"
#include "cluster/record/packed_elements.h"

namespace cartwheel::cluster {

class LiveDigestCache {
 public:
  struct Record {
    std::string_view store_key;
    const Context& context;
    const PackedElements& items;
    uint32_t checksum;  // with which it is stored
  };

  // Returns DigestOfLive(record.items).
  std::optional<uint64_t> Of(const Record& record) const;
  // The digest takes the place of any other in its slot.
  void Note(const Record& record, uint64_t live);

 private:
  struct Slot {
    uint64_t of_record = 0;
    uint64_t live = 0;
  };
  std::vector<Slot> slots_;  // empty until a digest is noted
};

}  // namespace cartwheel::cluster
