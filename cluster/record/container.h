// What a replica knows of one key: its live versions, each with the dot of its write, its counters,
// and the context that says which writes this knowledge includes. This is a dotted causal container
// (Almeida et al., "Scalable and Accurate Causality Tracking for Eventually Consistent Stores",
// DAIS 2014).
//
// A write is in the context if and only if its effect is here. Either the write is a live version,
// or no version has its dot, which means that a later write has replaced or deleted it. A deletion
// is therefore a write that leaves nothing but its dot in the context.
//
// Sync, the merge, is commutative, associative and idempotent. So replicas that have exchanged
// containers in any order, however often, hold the same data.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/context.h"
#include "cluster/record/counter.h"
#include "cluster/record/dot.h"
#include "cluster/record/element.h"
#include "cluster/record/hlc.h"
#include "cluster/record/term.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

struct Version {
  Dot dot;  // the dot of the write that made this version
  // The dot of the write that gave the value. It equals `dot`, unless the write `dot` only changed
  // the expiry. A client sees versions with the same value dot as one sibling. If a decision wrote
  // the value, this dot has the actor kDeciders and the number of that decision.
  Dot value_dot;
  Hlc hlc;  // the time of the write that gave the value
  Type type = Type::kString;
  bool is_sparse = false;  // `bytes` is a table (sparse_string.h)
  ExpireAt expire_at = kNoExpiry;
  std::string_view bytes;  // the value; a view into the record or message that was decoded

  bool is_decided() const { return value_dot.actor == kDeciders; }
  bool operator==(const Version&) const = default;
};

struct Paging;
struct PlainKey;  // plain_key.h

// An optional Paging that takes only the room of a pointer, since few keys have a Paging.
class OptionalPaging {
 public:
  OptionalPaging() = default;
  OptionalPaging(OptionalPaging&&) noexcept = default;
  OptionalPaging& operator=(OptionalPaging&&) noexcept = default;
  OptionalPaging(const OptionalPaging& other) {
    if (other) CopyFrom(other);
  }
  OptionalPaging& operator=(const OptionalPaging& other) { return *this = OptionalPaging(other); }
  ~OptionalPaging() = default;

  explicit operator bool() const { return paging_ != nullptr; }
  Paging* operator->() { return paging_.get(); }
  const Paging* operator->() const { return paging_.get(); }
  Paging& emplace();
  void reset() { paging_.reset(); }
  bool operator==(const OptionalPaging& other) const;

 private:
  struct Delete {
    void operator()(Paging* paging) const;
  };
  void CopyFrom(const OptionalPaging& other);

  std::unique_ptr<Paging, Delete> paging_;
};

struct Container {
  // The versions of a string, sorted by dot. Nearly always there is one.
  boost::container::small_vector<Version, 1> versions;
  Counter counter;
  // The elements of a collection, sorted by StandsBefore. Concurrent writes may leave several types
  // here. Commands show at most one of these collections, and none if the key also has a string.
  Elements elements;
  ElementCounters element_counters;
  // Whether several elements have the same name, because one item was written concurrently.
  bool has_siblings = false;
  Context context;
  // Whether this replica has seen all its own writes to the key since the record was created. Its
  // next write may then extend its last interval in the context, and needs no new interval. The
  // flag is stored in this replica's record, but never sent.
  bool own_contiguous = false;
  // Has a value if the key's items are in pages (pages.h). This container is then the key's root:
  // it holds string versions and the collection's expiry, and its context says nothing about items.
  OptionalPaging paging{};
  // The number of the last decision that wrote or deleted the key's string, or 0 if there was none.
  DecisionNumber decision = 0;

  // Whether a decision has written or deleted the key's string, and the key holds no other
  // collection than the chunks of a string. A plain write of such a key, such as SET, is made under
  // a term too (Ordering::kLikeKey).
  bool IsDecided() const { return decision != 0 && (!HoldsCollection() || HoldsChunkedString()); }
  bool HoldsChunkedString() const;

  // Returns the live version with this dot, or nullptr if there is none.
  const Version* Find(Dot dot) const;
  bool Has(const Element& element) const;
  // Whether the versions and elements are sorted, and the context covers their dots and those of
  // the counters. The decoders check this. If it is true of `a` and `b`, it is true of Sync(a, b).
  bool IsConsistent() const;
  // Whether nothing is live, because the key was deleted or never written.
  bool IsDeleted() const { return versions.empty() && !counter.IsLive() && !HoldsCollection(); }
  // Whether the key has a collection, even one that has expired or that a string hides.
  bool HoldsCollection() const {
    if (paging) [[unlikely]]
      return HoldsPagedCollection();
    // Elements of the type kExpiry sort last, so the first element shows whether there are items.
    // An expiry without items is not a collection.
    const bool has_items = !elements.empty() && elements.front().type != Type::kExpiry;
    return has_items || (!element_counters.empty() && IsAnyLive(element_counters));
  }
  bool HoldsPagedCollection() const;
  // Whether the key is one version of a string, and nothing is counted or hidden beside it.
  bool IsOneString() const {
    return versions.size() == 1 && !counter.IsLive() && elements.empty() &&
           element_counters.empty() && !paging;
  }
  // Empties the container, but keeps the capacity of its vectors.
  void clear();
  bool operator==(const Container&) const = default;
};

// What a replica knows of the items in a range of places.
struct Page {
  PageRange range;
  Container container;  // a page uses only the elements, their counters and the context

  bool operator==(const Page&) const = default;
};

struct Paging {
  // Empty, or the *cleared* dots and the *drafts*, encoded as cleared_dots.h says. An item with a
  // cleared dot is deleted, even if a page still holds it (docs/internals/versions.md: R11). The
  // items of a draft are not shown yet (R15).
  std::string cleared;
  // Only in a message: the pages that travel with the root.
  std::vector<Page> pages;
  // Only in a record: the first of kCollectionTypes that has items at this replica, or kString if
  // none has. It is kRemains instead of a kChunkedString without its anchor.
  Type type = Type::kString;
  // Only in a record: intervals that cover the *strays*. These are the dots of items that are in
  // the pages here, but were not added to the partition's received dots
  // (docs/internals/versions.md: R8).
  Context strays;

  bool operator==(const Paging&) const = default;
};

// What a reader has seen of a key, and what a write by that reader therefore replaces. It includes
// the counter's totals, since dots alone are not enough: a write resets increments by their sums,
// and only the sums tell the seen increments from those that were added later.
struct Seen {
  Context context;
  Counter counter;  // only the totals, without resets; the same holds for `element_counters`
  ElementCounters element_counters{};
  // Has a value if the key has pages, so that `context` is that of its root. The value is the dot
  // of the reader's last write to a page, or an empty dot if there is no such write.
  std::optional<Dot> in_pages{};

  // The counters need no check here: a counter that has entries also has dots in the context.
  bool empty() const { return context.empty() && !in_pages; }
  // Makes it SeenOf(container), in the memory that it has.
  void Assign(const Container& container);
  void Assign(const PlainKey& key);
  void clear();
  void Join(const Seen& other);
  bool operator==(const Seen&) const = default;
};

Seen SeenOf(const Container& container);
// A Seen is sent as a container without versions, elements and resets. ContainerOf makes that
// container, and SeenIn turns it back. SeenIn returns nullopt for a container that ContainerOf
// cannot have made.
Container ContainerOf(const Seen& seen);
std::optional<Seen> SeenIn(Container container);

// Merges two containers. If they carry pages, the result only lists the pages of both: the replica
// merges the pages when it stores them.
Container Sync(const Container& a, const Container& b);

// Whether a decision of an earlier term than `decision` has written the version. If the version had
// been acknowledged, the later decision would have seen and replaced it.
inline bool IsOutdated(const Version& version, DecisionNumber decision) {
  return version.is_decided() && TermOf(version.value_dot.number) < TermOf(decision);
}
// Raises `container.decision` to `decision`, and drops the versions that are outdated then.
void NoteDecision(Container& container, DecisionNumber decision);

// Removes the versions and elements that `seen` covers, resets the increments in `seen`, and adds
// its context to the container's. This is how a write replaces what its writer has read.
void Discard(Container& container, const Seen& seen);
// Does the same as Discard(container, SeenOf(container)), at less cost. It is for a writer that has
// seen everything in the container.
void DiscardAll(Container& container);

// Adds the version beside the siblings that Discard has left. `version.dot` must be a new dot of
// this replica's actor.
void Put(Container& container, const Version& version);
// Only adds the dot of a deletion to the context. The caller removes the versions with Discard.
void NoteDeletion(Container& container, Dot dot);
// Adds an increment to the counter. The versions stay: the key's value is the integer in the
// winning version (see Winner) plus the counter's sum.
void Increment(Container& container, Dot dot, int64_t delta);

// Put and PutAll add elements to a collection. Each element must have a new dot of this replica's
// actor.
void Put(Container& container, const Element& element);
void PutAll(Container& container, std::span<const Element> elements);
// Drop removes the elements that have these dots, and ignores dots that no element has. ResetCount
// resets all increments of one item.
void Drop(Container& container, std::span<const Dot> dots);
void ResetCount(Container& container, Type type, std::string_view name);
// IncrementField adds to a field of a hash, and IncrementScore to a score in a sorted set.
void IncrementField(Container& container, std::string_view field, Dot dot, int64_t delta);
void IncrementScore(Container& container, std::string_view member, Dot dot, double delta);
// Recomputes `has_siblings`. Call it after a Put or Drop if there were siblings before.
void NoteSiblings(Container& container);

// Returns the bytes of the names and values in versions, elements and counters, pages included.
size_t BytesOf(const Container& container);

// Returns when the key's collection expires, whatever its type, or kNoExpiry if it does not expire.
// If concurrent writes have set several expiries, the latest time wins.
ExpireAt ExpiryOfCollection(const Container& container);

// Returns the version that plain commands show, or nullptr if there is no unexpired version. Among
// the unexpired versions, the one with the largest (hlc, value dot) wins. Among versions of the
// same value, the one that expires last wins.
const Version* Winner(const Container& container, int64_t now_ms);
// Whether plain commands show `a` rather than `b`, if neither has expired.
bool IsShownBefore(const Version& a, const Version& b);

}  // namespace cartwheel::cluster
