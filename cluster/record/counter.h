// A counter that merges: what each actor added and took away, and how much of that is reset.
//
// A grow-only pair per actor, as in the PN-Counter (Shapiro et al., "A comprehensive study of
// Convergent and Commutative Replicated Data Types", 2011, section 3.1.3), with observed resets on
// top: a SET or DEL copies what its writer has seen of each actor into the reset side, so exactly
// the increments that were seen are gone, and a concurrent one survives.
//
// An entry is named by its actor and the actor's first write to it: a record that disappeared and
// came back begins a new entry, and a late copy of the old one is found out by its dots. Joining
// takes, entry by entry and side by side, whichever was written later; as an entry is written by
// its actor alone, one is always a continuation of the other.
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
  // Sums up to the write `number` of the entry's actor. They wrap: only what came since the reset
  // counts, and that fits.
  struct Sums {
    uint64_t number = 0;  // 0: nothing yet
    uint64_t added = 0;
    uint64_t taken = 0;

    // The later one is larger. (Of one number there is one pair of sums; that they decide too makes
    // joining commutative whatever a peer sends.)
    auto operator<=>(const Sums&) const = default;
  };
  struct Entry {
    Dot first;   // the entry's name
    Sums total;  // number >= first.number
    Sums reset;  // the part of `total` that is reset; number <= total.number
    // Only in the counter of an item: a write that knew of `reset`, or none yet.
    Dot reset_by{};

    Dot last() const { return {first.actor, total.number}; }
    bool IsLive() const { return reset.number < total.number; }
    bool operator==(const Entry&) const = default;
  };

  // Adds under the new dot of an actor. `since`: from which number on the actor has seen every
  // write of its own to the key; its last entry goes on if it began no earlier, or else a new one
  // begins.
  void Add(Dot dot, int64_t delta, uint64_t since);
  // The same of a score. A counter of scores counts nothing else: its sums are doubles, stored as
  // their bits.
  void AddScore(Dot dot, double delta, uint64_t since);
  // Resets exactly the totals of `seen`. Increments that only `seen` has are taken in as reset.
  void Reset(const Counter& seen);
  // Resets every entry.
  void ResetAll();
  void Join(const Counter& other);
  // Resets the entries of which `removed(entry)` is true. They keep their sums, or a replica could
  // not tell the increments that its context covers from later ones.
  template <typename Removed>
  void ResetIf(Removed removed) {
    for (Entry& entry : entries_) {
      if (entry.reset == entry.total || !removed(std::as_const(entry))) continue;
      entry.reset = entry.total;
      entry.reset_by = {};
    }
  }
  // The write knows of all resets here. It becomes the `reset_by` of those that have none.
  void NoteResetsKnownTo(Dot write);
  // Drops the entries of which `is_final(entry)` is true, and returns whether there were any. It is
  // for entries that are reset at all owners, or that the other side of a merge has forgotten.
  template <typename Final>
  bool ForgetIf(Final is_final) {
    const size_t before = entries_.size();
    entries_.erase(std::remove_if(entries_.begin(), entries_.end(), is_final), entries_.end());
    return entries_.size() < before;
  }

  // Returns the entries without their resets. That names the increments which a client has seen, so
  // that its later SET or DEL resets exactly those.
  Counter WithoutResets() const;

  // Returns the entry that began with the write `first`, or nullptr if there is none.
  const Entry* Find(Dot first) const;
  // Returns `base` plus the increments that are not reset. The counts of several actors may
  // together exceed int64_t: then the sum is clamped.
  int64_t Sum(int64_t base = 0) const;
  double SumOfScores(double base) const;
  // Whether any increment is not reset: then the key exists, whatever the sum.
  bool IsLive() const;

  // Sorted by `first`.
  std::span<const Entry> entries() const { return {entries_.data(), entries_.size()}; }
  // For a decoder: false, and nothing is done, when the entry is out of order or makes no sense.
  bool AppendEntry(const Entry& entry);
  bool empty() const { return entries_.empty(); }
  void clear() { entries_.clear(); }
  bool operator==(const Counter&) const = default;

 private:
  Entry& ContinueOrBegin(Dot dot, uint64_t since);

  // While all is well one coordinator counts, and a page may have a counter for each item.
  boost::container::small_vector<Entry, 1> entries_;
};

}  // namespace cartwheel::cluster
