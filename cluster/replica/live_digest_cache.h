// Remembers DigestOfLive (merkle_tree.h) of the small collections that were written last, so that
// the next write of one need not read the dot of each item.
//
// A digest is found by a keyed hash of the bytes that it was worked out from. So it is never out of
// date, however else the record changes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/record/context.h"
#include "cluster/record/packed_elements.h"

namespace cartwheel::cluster {

class LiveDigestCache {
 public:
  // Returns DigestOfLive(items). `context` is that of their record.
  std::optional<uint64_t> Of(const PackedElements& items, const Context& context) const;
  // The digest takes the place of any other in its slot.
  void Note(const PackedElements& items, const Context& context, uint64_t live);

 private:
  struct Slot {
    uint64_t of_bytes = 0;
    uint64_t live = 0;
  };
  std::vector<Slot> slots_;  // empty until a digest is noted
};

}  // namespace cartwheel::cluster
