// What a replica knows of one key: its live versions, each with the dot of its write, what counts
// beside them, and the context that says which writes this knowledge includes. A dotted causal
// container (Almeida et al., "Scalable and Accurate Causality Tracking for Eventually Consistent
// Stores", DAIS 2014).
//
// A write is in the context if and only if its effect is here: as a live version, or, when the
// context covers its dot and no version has it, as one that something later superseded or deleted.
// A deletion is therefore a write that leaves nothing but its dot in the context.
//
// Sync is commutative, associative and idempotent, so replicas that exchanged containers in any
// order, however often, hold the same.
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
  Dot dot;  // of the write
  // Of the write that gave the value: the same, but for a write that only changed the expiry.
  // Versions with the same value dot are one sibling to a client. A value that a decision wrote has
  // kDeciders and the number of that decision here.
  Dot value_dot;
  Hlc hlc;  // of the write that gave the value
  Type type = Type::kString;
  ExpireAt expire_at = kNoExpiry;
  std::string_view bytes;  // borrowed: of the record or the message that was decoded

  bool is_decided() const { return value_dot.actor == kDeciders; }
  bool operator==(const Version&) const = default;
};

struct Paging;

// An optional Paging that takes the room of a pointer: few keys have one.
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
  // Of a collection, in their order. At most one collection is shown, and none beside a string.
  Elements elements;
  ElementCounters element_counters;
  // Several elements have one name: concurrent writes of one item.
  bool has_siblings = false;
  Context context;
  // This replica has seen every write of its own to the key since the record appeared: its next
  // one may extend its last interval. Of this replica's record alone; never sent.
  bool own_contiguous = false;
  // The key's items are in pages (pages.h). This container is then the key's root: it holds strings
  // and the expiry, and its context says nothing about items.
  OptionalPaging paging{};
  // The last decision that wrote or deleted a string here, or 0 if there was none.
  DecisionNumber decision = 0;

  // Whether plain writes of the key go to the coordinator of its decisions too.
  bool IsDecided() const { return decision != 0 && !HoldsCollection(); }

  // Returns the live version with this dot, or nullptr if there is none.
  const Version* Find(Dot dot) const;
  bool Has(const Element& element) const;
  // Versions are in order, and every dot of the versions and the counter is in the context. What
  // decoders verify; it holds of Sync(a, b) if it does of both.
  bool IsConsistent() const;
  // Nothing is live: deleted, or never written.
  bool IsDeleted() const { return versions.empty() && !counter.IsLive() && !HoldsCollection(); }
  // Also true of a collection that a string hides, or that has expired.
  bool HoldsCollection() const {
    if (paging) [[unlikely]]
      return HoldsPagedCollection();
    // Expiry elements sort last, and without items they are no collection.
    const bool has_items = !elements.empty() && elements.front().type != Type::kExpiry;
    return has_items || (!element_counters.empty() && IsAnyLive(element_counters));
  }
  bool HoldsPagedCollection() const;
  // Keeps the capacity.
  void clear();
  bool operator==(const Container&) const = default;
};

// What a replica knows of the items in a range of places.
struct Page {
  PageRange range;
  Container container;  // has elements, their counters and a context

  bool operator==(const Page&) const = default;
};

struct Paging {
  // Empty, or the dots that are cleared and the drafts, encoded as pages.h says. Whatever the pages
  // say, cleared items are removed (docs/versions.md: R11), and drafts are not shown (R15).
  std::string cleared;
  // Only in a message: the pages that travel with the root.
  std::vector<Page> pages;
  // Only in a record: the first type that has items at this replica, or kString if none has; ...
  Type type = Type::kString;
  // ... and intervals around the live dots that came without being noted as received.
  Context strays;

  bool operator==(const Paging&) const = default;
};

// What a reader has seen of a key, and what a write by that reader therefore supersedes. The
// counter's totals are part of it: with an increment's dot but not its sums, a writer could neither
// reset the increment nor, when it arrives later, tell it from those added since.
struct Seen {
  Context context;
  Counter counter;  // without resets, as are `element_counters`
  ElementCounters element_counters{};
  // Has a value if `context` is that of a root: the reader's last write to a page, or no dot.
  std::optional<Dot> in_pages{};
  // Has no effect. Nodes of a release without decisions take the number for a part of the context,
  // and send it.
  DecisionNumber decision = 0;

  // Counts and their sums come with dots in the context.
  bool empty() const { return context.empty() && !in_pages && decision == 0; }
  void Join(const Seen& other);
  bool operator==(const Seen&) const = default;
};

Seen SeenOf(const Container& container);
// A Seen travels as a container without versions, elements and resets. SeenIn returns nullopt for a
// container that ContainerOf cannot have made.
Container ContainerOf(const Seen& seen);
std::optional<Seen> SeenIn(Container container);

// Merges two containers. Their pages are only gathered in one list: a store merges the pages.
Container Sync(const Container& a, const Container& b);

// Takes in the number of a decision, and drops the versions that earlier terms have decided. That
// decision would have replaced them if they had been acknowledged.
void NoteDecision(Container& container, DecisionNumber decision);

// Removes what `seen` covers and takes `seen` in: what a write does to the versions that its writer
// had read.
void Discard(Container& container, const Seen& seen);
// Discard(container, SeenOf(container)) at less cost: for a writer that has seen everything.
void DiscardAll(Container& container);

// A write under the new dot of this replica's actor: the value (version.dot is the new dot) beside
// the siblings that Discard left.
void Put(Container& container, const Version& version);
// A deletion: its dot in the context, and nothing else.
void NoteDeletion(Container& container, Dot dot);
// An increment. Versions stay: the counter's sum stands on the winner's integer.
void Increment(Container& container, Dot dot, int64_t delta);

// Writes to a collection. Each puts an element under a new dot of this replica's actor, ...
void Put(Container& container, const Element& element);
void PutAll(Container& container, std::span<const Element> elements);
// ... or removes elements by the dots of their versions, which need not be here, and what was
// counted in one.
void Drop(Container& container, std::span<const Dot> dots);
void ResetCount(Container& container, Type type, std::string_view name);
// An increment of a field or a score, which must be of a hash or a sorted set.
void IncrementField(Container& container, std::string_view field, Dot dot, int64_t delta);
void IncrementScore(Container& container, std::string_view member, Dot dot, double delta);
// Recomputes `has_siblings`. Call it after a Put or Drop if there were siblings before.
void NoteSiblings(Container& container);

// Returns the bytes of the names and values in versions, elements and counters, pages included.
size_t BytesOf(const Container& container);

// When a collection expires, whichever it is; the latest of concurrent times.
ExpireAt ExpiryOfCollection(const Container& container);

// The version that plain commands show of those that have not expired: the largest (hlc, value
// dot), and of one value the one that expires last. nullptr: none.
const Version* Winner(const Container& container, int64_t now_ms);
// Whether plain commands show `a` rather than `b`, if neither has expired.
bool IsShownBefore(const Version& a, const Version& b);

}  // namespace cartwheel::cluster
