// A counter that merges: what each actor added and took away, and how much of that is reset.
//
// Each actor has a pair of sums, as in the PN-Counter (Shapiro et al., "A comprehensive study of
// Convergent and Commutative Replicated Data Types", 2011, section 3.1.3). Resets come on top: a
// SET or DEL copies the sums that its writer has seen into the `reset` of each entry. So exactly
// the increments that were seen are gone, and a concurrent one survives.
//
// An entry is named by the dot of its first increment. So a key that was forgotten and is written
// again begins a new entry, and a late copy of the old entry is recognized by its dots. Join takes
// the later `total` and the later `reset` of each entry. That loses nothing: only one actor adds to
// an entry, so the later sums always include the earlier ones.
#pragma once

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <compare>
#include <cstdint>
#include <span>
#include <utility>

#include "cluster/record/dot.h"

namespace cartwheel::cluster {

class Counter {
 public:
  // What the entry's actor has added and taken away, up to its write `number`. The sums may wrap
  // around: only the difference between `total` and `reset` is used, and that fits in 64 bits.
  struct Sums {
    uint64_t number = 0;  // 0 if the sums include no write yet
    uint64_t added = 0;
    uint64_t taken = 0;

    // Later sums compare as larger, because `number` is compared first. Equal numbers should have
    // equal sums. The sums are compared too, so that Join is commutative even on bad input.
    auto operator<=>(const Sums&) const = default;
  };
  struct Entry {
    Dot first;   // the dot of the entry's first increment, which names the entry
    Sums total;  // all increments of the entry; total.number >= first.number
    Sums reset;  // the part of `total` that is reset; reset.number <= total.number
    // Used only in the counter of an item: a write that was made with knowledge of `reset`, or
    // Dot{} if no such write is noted yet (docs/internals/versions.md: R10).
    Dot reset_by{};

    Dot last() const { return {first.actor, total.number}; }
    bool IsLive() const { return reset.number < total.number; }
    // Whether the entry's numbers are in range and do not contradict each other.
    bool IsValid() const;
    // Adds `delta` as the increment `number` of the entry's actor.
    void Add(uint64_t number, int64_t delta);
    bool operator==(const Entry&) const = default;
  };

  // Adds `delta` as the increment with the new dot `dot`. The actor has seen all of its own writes
  // to the key from the number `since` on. The increment continues the actor's last entry if that
  // entry began at `since` or later. Otherwise it begins a new entry.
  void Add(Dot dot, int64_t delta, uint64_t since);
  // As Add, but for the score of a member of a sorted set. Such a counter must not be used with Add
  // too: it keeps the bits of a double in `added`.
  void AddScore(Dot dot, double delta, uint64_t since);
  // Resets exactly the increments that `seen` has. Those that this counter lacks are added to it,
  // and are reset at once.
  void Reset(const Counter& seen);
  // Resets every entry.
  void ResetAll();
  void Join(const Counter& other);
  // Resets the entries for which `removed(entry)` is true. The entries keep their sums. Otherwise a
  // replica could not tell the increments that its context covers from later increments.
  template <typename Removed>
  void ResetIf(Removed removed) {
    for (Entry& entry : entries_) {
      if (entry.reset == entry.total || !removed(std::as_const(entry))) continue;
      entry.reset = entry.total;
      entry.reset_by = {};
    }
  }
  // Notes that `write` was made with knowledge of all resets in this counter. It becomes the
  // `reset_by` of each entry that is completely reset and has no `reset_by` yet.
  void NoteResetsKnownTo(Dot write);
  // Drops the entries for which `is_final(entry)` is true, and returns whether there were any. Use
  // it for entries that are reset at all owners, or that the other replica in a merge has
  // forgotten.
  template <typename Final>
  bool ForgetIf(Final is_final) {
    const size_t before = entries_.size();
    entries_.erase(std::remove_if(entries_.begin(), entries_.end(), is_final), entries_.end());
    return entries_.size() < before;
  }

  // Returns a copy whose entries have their totals but no resets. The copy names the increments
  // that a client has seen, so that a later SET or DEL by the client resets exactly those.
  Counter WithoutResets() const;
  void DropResets() {
    for (Entry& entry : entries_) entry = {entry.first, entry.total, {}};
  }

  // Returns the entry that began with the write `first`, or nullptr if there is none.
  const Entry* Find(Dot first) const;
  // Returns `base` plus the increments that are not reset. The counts of several actors may
  // together exceed int64_t: then the sum is clamped.
  int64_t Sum(int64_t base = 0) const { return SumOf(entries(), base); }
  static int64_t SumOf(std::span<const Entry> entries, int64_t base);
  double SumOfScores(double base) const;
  // Whether any increment is not reset. If so, the key or item exists, even if the sum is 0.
  bool IsLive() const {
    for (const Entry& entry : entries_) {
      if (entry.IsLive()) return true;
    }
    return false;
  }

  // Sorted by `first`.
  std::span<const Entry> entries() const { return {entries_.data(), entries_.size()}; }
  // Appends an entry behind all others, as a decoder needs it. Returns false and changes nothing if
  // the entry is out of order or not valid.
  bool AppendEntry(const Entry& entry);
  bool empty() const { return entries_.empty(); }
  void clear() { entries_.clear(); }
  bool operator==(const Counter&) const = default;

 private:
  Entry& ContinueOrBegin(Dot dot, uint64_t since);

  // Only one entry fits without an allocation. Without failures a single coordinator makes all
  // increments, and the object has to be small, because a page may have a counter for each item.
  boost::container::small_vector<Entry, 1> entries_;
};

}  // namespace cartwheel::cluster
