// The state that a replica keeps in memory for a large collection that is in use. All of this state
// can be rebuilt from the store.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/cleared_dots.h"
#include "cluster/record/eras.h"
#include "cluster/record/order_index.h"
#include "cluster/record/pending_index.h"
#include "cluster/record/received_dots.h"
#include "cluster/replica/needs.h"
#include "cluster/replica/page_directory.h"
#include "cluster/replica/record_store.h"
#include "cluster/wire/page_reads.h"

namespace cartwheel::cluster {

// The progress of a walk over all pages that builds an index or the digest, one slice at a
// time. If a page changes after the walk has visited it, the change must update that result.
struct Survey {
  enum class State : uint8_t { kUnwanted, kUnderWay, kDone, kFailed };
  State state = State::kUnwanted;
  ItemPlace next{};  // the walk has visited the pages that begin before this place

  // Whether the walk has visited the page with this range, so that a change of the page must update
  // the result. If a new page begins before `next` and extends to it, `next` moves past that page.
  bool Follows(PageRange range);
  void Pass(PageRange range);
};

struct LargeCollection {
  std::string store_key;  // the store key of the root
  PageDirectory directory;
  uint64_t stamp = 0;  // the serial number of the collection's last change
  // The next five members are copies of what the root's record says (see Paging and eras.h).
  Type type = Type::kString;
  ClearedDots cleared;
  Context drafts;
  Eras eras;
  Context strays;

  Survey order_survey;
  OrderIndex order;  // the members of a sorted set, in the order of their scores
  Survey pending_survey;
  PendingIndex pending;
  Survey digest_survey;
  uint64_t digest = 0;  // DigestOfLive of all pages, for WATCH
  // For each peer, a cursor that says how many of the peer's page changes this node has already got
  // in answers to reads.
  std::map<NodeId, PageCursor> told;

  Partition partition() const { return PartitionOf(SlotIn(store_key)); }
  KeyRef ref() const;
  // Whether the pages may hold items that commands do not see: those of a draft or of a hidden era.
  bool hides_any() const { return !drafts.empty() || eras.hides_any(); }
  // Whether a command with these `needs` uses the result of a survey of this collection.
  bool Uses(Needs needs) const;
  // Returns the draft that the actor has begun last, or nullopt if it has none.
  std::optional<Context::Interval> DraftOf(ActorId actor) const;
  // Removes the dots of drafts from `dots`, which a deletion is going to clear. So the deletion
  // leaves the drafts' items in place.
  void SpareDrafts(ReceivedDots& dots) const;
  size_t memory_bytes() const;
};

// These update `index` for a page that has changed from `before` to `after`.
void Reindex(const StoredRecord& before, const StoredRecord& after, OrderIndex& index);
void Reindex(const StoredRecord& before, const StoredRecord& after, PendingIndex& index);
// Returns the number of items of this type in the page, including hidden items.
uint32_t ItemsIn(const StoredRecord& page, Type type);

}  // namespace cartwheel::cluster
