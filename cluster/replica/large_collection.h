// What a replica keeps in memory of a large collection that is in use. All of it can be made again
// from the store.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/eras.h"
#include "cluster/record/order_index.h"
#include "cluster/record/received_dots.h"
#include "cluster/replica/page_directory.h"
#include "cluster/replica/record_store.h"
#include "cluster/wire/page_reads.h"

namespace cartwheel::cluster {

// A pass over all pages, in slices, that builds the order index or the digest. Changes of the pages
// that it has passed update the result.
struct Survey {
  enum class State : uint8_t { kUnwanted, kUnderWay, kDone, kFailed };
  State state = State::kUnwanted;
  ItemPlace next = 0;  // the pages that begin before this place have been passed

  // Whether a change of the page has to update the result. A new page that begins before `next` and
  // reaches it counts as passed from now on.
  bool Follows(PageRange range);
  void Pass(PageRange range);
};

struct LargeCollection {
  std::string store_key;  // of the root
  PageDirectory directory;
  uint64_t stamp = 0;  // the serial number of the last change
  // The next five members mirror the root's record.
  Type type = Type::kString;
  ReceivedDots cleared;
  Context drafts;
  Eras eras;
  Context strays;

  Survey order_survey;
  OrderIndex order;  // of the pages of a sorted set
  Survey digest_survey;
  uint64_t digest = 0;                // DigestOfLive of all pages, for WATCH
  std::map<NodeId, PageCursor> told;  // how far each peer has reported its page changes

  Partition partition() const { return PartitionOf(SlotIn(store_key)); }
  KeyRef ref() const;
  // Whether pages may hold items that commands are not shown.
  bool hides_any() const { return !drafts.empty() || eras.hides_any(); }
  // Returns the draft that the actor has begun last, or nullopt if it has none.
  std::optional<Context::Interval> DraftOf(ActorId actor) const;
  // Takes the dots of drafts out of those that a deletion is going to clear.
  void SpareDrafts(ReceivedDots& dots) const;
  size_t memory_bytes() const;
};

// Updates `index` for a page that has changed from `before` to `after`.
void Reindex(const StoredRecord& before, const StoredRecord& after, OrderIndex& index);
// Returns the number of items of this type in the page. It does not leave out hidden items.
uint32_t ItemsIn(const StoredRecord& page, Type type);

}  // namespace cartwheel::cluster
