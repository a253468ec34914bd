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

// A pass over all pages, in slices, that gathers something. From then on it follows their changes.
struct Survey {
  enum class State : uint8_t { kUnwanted, kUnderWay, kDone, kFailed };
  State state = State::kUnwanted;
  ItemPlace next = 0;  // pages that begin before it are in

  // Whether a change of the page counts. A new page in the gap at `next` is in from now on.
  bool Follows(PageRange range);
  void Pass(PageRange range);
};

struct LargeCollection {
  std::string store_key;  // of the root
  PageDirectory directory;
  uint64_t stamp = 0;  // of the last change
  // As the root has them.
  Type type = Type::kString;
  ReceivedDots cleared;
  Context drafts;
  Eras eras;
  Context strays;

  Survey order_survey;
  OrderIndex order;  // of the pages of a sorted set
  Survey digest_survey;
  uint64_t digest = 0;                // DigestOfLive of all pages, for WATCH
  std::map<NodeId, PageCursor> told;  // by other replicas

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

// Makes of an index that has the members of `before` one with those of `after`.
void Reindex(const StoredRecord& before, const StoredRecord& after, OrderIndex& index);
// What commands are shown.
uint32_t ItemsIn(const StoredRecord& page, Type type);

}  // namespace cartwheel::cluster
