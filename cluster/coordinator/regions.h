// The part of a Node that deals with the other regions (docs/internals/regions.md). It sends this
// node's writes to them, lets clients wait until the writes have arrived, and knows which node of
// the home region makes the decisions on a key.
//
// The Node passes writes, messages, changes of links and the time to it, as to its other parts.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "cluster/base/levels.h"
#include "cluster/coordinator/region_stream.h"
#include "cluster/coordinator/region_waits.h"
#include "cluster/members/region_contact_choice.h"

namespace cartwheel::cluster {

class Regions {
 public:
  struct Parts {
    Replica& store;
    const Ring& ring;
    Peers& peers;
    const CoordinatorChoice& choice;
    const TombstoneCollector& collector;
    const Absences& absences;
    HintDelivery& delivery;
  };

  // The objects in `parts` must outlive this object.
  Regions(const Parts& parts, NodeId self, const RegionStream::Options& options);

  // Returns the node in the home region that coordinates the partition's decisions, or this node if
  // no owner in the home can be reached. Returns nullopt if this node's region decides: it is the
  // home, or `levels` have decides_locally without writes_in_home.
  std::optional<NodeId> FarCoordinatorOf(Partition partition, const Levels& levels) const;
  bool ReachesAnother(Partition partition) const { return others_.CountOf(partition).reached > 1; }
  // Whether a read of this region's healthy owners would show every write of the partition that `w`
  // nodes of any region have stored. Two kinds of writes may still be missing: the very latest ones
  // of other regions, and those that only given-up owners have.
  bool HearsAllWriters(Partition partition, size_t w) const;
  // Whether this replica is outside the home, and knows that it lacks writes of the partition. It
  // may then have later ones without earlier ones, since hints and repair go key by key.
  bool IsIncomplete(Partition partition) const;
  // Returns which owners may change a key's expiry without knowing of a write that this node makes
  // now (Rivals in effect.h). docs/internals/versions.md has the rules for such changes (R17).
  Rivals RivalsOf(Partition partition, size_t w) const;

  // --- The steps of a write that this node coordinates, in the order of their calls

  bool AreAwaited(const Levels& levels) const { return levels.regions > 1 && ring_.has_regions(); }
  // For a write that must wait for other regions (AreAwaited): returns the outcome that refuses it
  // if too few regions can be reached, or nullopt if it may begin.
  std::optional<WriteOutcome> RefusalOf(Partition partition, const Levels& levels) const;
  // Makes the write wait for as many regions as `levels` ask for. `deadline_us` is the duration
  // that a write may take within one region; the time for the way to the other regions is added
  // here.
  void Await(RequestId write, Partition partition, const Levels& levels, int64_t deadline_us,
             Time now);
  void Written(RequestId write, const KeyRef& ref, const Effect& effect, std::string_view delta,
               Time now);
  RegionWaits& waits() { return waits_; }

  // --- Links, time and the ring. A result of true means that the call may have changed the store.

  bool PeerDown(NodeId peer, Time now);
  bool OnTime(Time now);
  int64_t NextDeadline() const;
  void RingChanged() { store_.SetRegion(ring_.own_region().name, ring_.is_home()); }

  RegionStream& stream() { return stream_; }
  const RegionStream& stream() const { return stream_; }

 private:
  bool IsSilent(NodeId node, const Ring::Region& region) const;
  bool MissesWriters(Partition partition, size_t w) const;

  Replica& store_;
  const Ring& ring_;
  const Peers& peers_;
  const TombstoneCollector& collector_;
  const Absences& absences_;
  NodeId self_;
  RegionContactChoice others_;
  RegionWaits waits_;
  RegionStream stream_;
};

}  // namespace cartwheel::cluster
