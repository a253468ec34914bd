// A context says which writes of one key a replica or a client knows. In a container, these are the
// writes whose effect is there: as a live version, or as a version that was replaced or deleted.
//
// For each actor, a context has a list of closed intervals of dot numbers. An interval may span
// numbers that the actor gave to writes of other keys. So it says "every write OF THIS KEY by the
// actor from first to last is known". Only intervals that overlap are merged: a write of the key
// between two intervals could be missing. A plain version vector (one interval from 1) would claim
// writes that a replica which lost its data has never seen.
//
// Two properties hold for any two contexts: Join is commutative, associative and idempotent; and
// Join(a, b) covers a dot exactly when a or b does.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <span>

#include "cluster/record/dot.h"

namespace cartwheel::cluster {

class Context {
 public:
  // The writes of the key by `actor` numbered first..last.
  struct Interval {
    ActorId actor{};
    uint64_t first = 0;
    uint64_t last = 0;

    bool IsValid() const {
      return actor != ActorId{} && first != 0 && first <= last && last <= kMaxDotNumber;
    }
    bool operator==(const Interval&) const = default;
  };

  bool Covers(Dot dot) const;
  // Whether each interval of `other` lies within one interval of this context.
  bool Includes(const Context& other) const;
  void Join(const Context& other);

  // Append and Extend add a new write. The number of `dot` must be above all intervals of its
  // actor. (If a context from elsewhere has a higher number of this replica's own actor, this
  // replica's data went back in time. The caller must then take a new actor before it writes.)
  //
  // Append gives the write an interval of its own.
  void Append(Dot dot);
  // Adds a new write by extending the last interval of its actor up to `dot`, or appends an
  // interval if the actor has none. The actor must have seen all of its own writes to this key
  // since that interval began. Returns the first number of the interval.
  uint64_t Extend(Dot dot);

  // Returns the largest number of the actor that the context covers, or 0 if it covers none.
  uint64_t Highest(ActorId actor) const;

  // Whether, for each actor in the context, the highest covered number is at most floor(actor).
  template <typename Floor>
  bool IsWithin(const Floor& floor) const {
    // Checks only the last interval of each actor, because that one has the actor's highest number.
    for (size_t i = 0; i < intervals_.size(); ++i) {
      const bool highest =
          i + 1 == intervals_.size() || intervals_[i + 1].actor != intervals_[i].actor;
      if (highest && intervals_[i].last > floor(intervals_[i].actor)) return false;
    }
    return true;
  }

  // Returns the intervals, sorted by actor and then by number. They do not overlap.
  std::span<const Interval> intervals() const { return {intervals_.data(), intervals_.size()}; }
  // Appends an interval behind all others, as a decoder needs it. Returns false and changes nothing
  // if the interval is out of order or invalid, for example if it ends before it begins.
  bool AppendInterval(const Interval& interval);

  bool empty() const { return intervals_.empty(); }
  void clear() { intervals_.clear(); }
  bool operator==(const Context&) const = default;

 private:
  // Three intervals fit without an allocation: most keys are written only by their three owners.
  using Intervals = boost::container::small_vector<Interval, 3>;

  // Returns the position behind the actor's last interval. If the actor has no interval, that is
  // the position at which one would be inserted.
  Intervals::iterator EndOf(ActorId actor);

  Intervals intervals_;
};

}  // namespace cartwheel::cluster
