// Which writes of a partition a replica has received. For each actor there is a *base*, up to which
// all numbers were received, and a set of the received numbers above the base.
//
// With this, a replica tells a late copy from a new one: a version that was received once and is no
// longer live here is obsolete, even if its key's record has been forgotten since. The class never
// forgets a dot by itself. A write that arrives in order costs one comparison and one addition. The
// set is a Roaring bitmap, and exists only while there are gaps.
#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/dot.h"

namespace cartwheel::cluster {

class ReceivedDots {
 public:
  ReceivedDots();
  ~ReceivedDots();
  ReceivedDots(ReceivedDots&&) noexcept;
  ReceivedDots& operator=(ReceivedDots&&) noexcept;
  ReceivedDots(const ReceivedDots& other);
  ReceivedDots& operator=(const ReceivedDots& other);

  bool Has(Dot dot) const;
  // Whether all numbers of the actor from `first` to `last`, both included, have been received.
  // Requires 1 <= first <= last.
  bool HasAll(ActorId actor, uint64_t first, uint64_t last) const;
  // Notes the dot as received. Returns false if it had been received before.
  bool Add(Dot dot);
  // Makes all writes of the actor up to `number` count as received, also those that have not come.
  // That closes all gaps up to that number, for example those that no node can fill any more.
  void RaiseBase(ActorId actor, uint64_t number);
  // From now on all writes of the actor count as received, also those that have not come. It is for
  // an actor under which no node writes any more (actor_retirement.h).
  void Close(ActorId actor) { RaiseBase(actor, kMaxDotNumber); }
  bool IsClosed(ActorId actor) const { return BaseOf(actor) == kMaxDotNumber; }
  // These add or remove all numbers of the actor from `first` to `last`, both included. RemoveAll
  // must not be called for a closed actor.
  void AddAll(ActorId actor, uint64_t first, uint64_t last);
  void RemoveAll(ActorId actor, uint64_t first, uint64_t last);
  void Join(const ReceivedDots& other);
  // Whether every dot in `other` is in this object too.
  bool Includes(const ReceivedDots& other) const;
  // Whether `other` has received exactly the same writes of this actor.
  bool IsSameOf(ActorId actor, const ReceivedDots& other) const;

  // Returns the actor's base: the largest number up to which all of its writes have been received.
  // Returns 0 if even its first write is missing.
  uint64_t BaseOf(ActorId actor) const;
  // Returns the largest received number of the actor, or 0 if there is none.
  uint64_t HighestOf(ActorId actor) const;
  // Returns how many numbers are missing below the highest received one, summed over all actors.
  // Anti-entropy has to fill these gaps.
  uint64_t missing() const;
  std::vector<ActorId> actors() const;  // ascending
  // Appends one dot for each actor to `dots`. The dot's number is the actor's base.
  void AppendBases(auto& dots) const {
    for (const auto& [actor, of_actor] : of_actor_) dots.push_back({actor, of_actor.base});
  }

  // The most numbers above the bases that TakeFrom accepts, over all actors. So bad input cannot
  // make it allocate more than a few MiB. Real gaps are filled long before so many writes follow
  // them.
  static constexpr uint64_t kMaxAboveBases = uint64_t{1} << 32;

  // Appends the stored form to `out`: u8 format, varint number of actors. For each actor: u64 id,
  // varint base, varint number of runs of consecutive numbers in the set. For each run: varint
  // distance of its first number from the end of the run before (or from the base), varint
  // length-1. Roaring's own format is not used: it depends on the order of the additions, and this
  // version of Roaring does not validate its input.
  void EncodeTo(std::string& out) const;
  // Decodes the stored form at the beginning of `in` into `out`, and removes those bytes from `in`.
  // Returns false and changes neither if the bytes are not what EncodeTo writes.
  static bool TakeFrom(std::string_view& in, ReceivedDots& out);

  bool operator==(const ReceivedDots& other) const;

 private:
  // The set of one actor's numbers above its base. It is defined in received_dots.cc, so that only
  // that file includes Roaring.
  class Above;
  // With the default deleter, each source that includes this header would need all of Above.
  struct DeleteAbove {
    void operator()(Above* above) const;
  };
  struct OfActor {
    uint64_t base = 0;
    // nullptr if the set is empty; never contains base + 1
    std::unique_ptr<Above, DeleteAbove> above;
    bool operator==(const OfActor& other) const;
  };

  static void Raise(OfActor& of_actor, uint64_t number);
  static bool TakeActor(std::string_view& in, OfActor& of_actor, uint64_t& room);

  // Four actors fit without an allocation, because a replica receives writes from only a few.
  boost::container::small_flat_map<ActorId, OfActor, 4> of_actor_;
};

}  // namespace cartwheel::cluster
