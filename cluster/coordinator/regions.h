// What a node does about the other regions (docs/regions.md): it takes its writes there, lets
// clients wait for that, and knows which node decides for the whole cluster.
//
// Node tells it of writes, messages, links and time, in the same turns as its other parts.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "cluster/base/levels.h"
#include "cluster/coordinator/region_stream.h"
#include "cluster/coordinator/region_waits.h"
#include "cluster/members/other_regions.h"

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

  // The parts outlive it.
  Regions(const Parts& parts, NodeId self, const RegionStream::Options& options);

  // Returns the node of the home that decides about the partition, or this node if the home cannot
  // be reached. Returns nullopt if this node's region decides.
  std::optional<NodeId> FarCoordinatorOf(Partition partition, const Levels& levels) const;
  bool ReachesAnother(Partition partition) const { return others_.CountOf(partition).reached > 1; }
  // Whether a read of the healthy owners of this region shows all writes that `w` nodes of any
  // region have stored, but for the latest ones from afar, and those of owners that are given up.
  bool HearsAllWriters(Partition partition, size_t w) const;
  // Returns the rivals (effect.h) of a write that this node makes now. There are none while a peer
  // runs release 0.3, which knows neither eras nor retractions (docs/versions.md: R17).
  Rivals RivalsOf(Partition partition, size_t w) const;

  // --- A write of this node, in this order

  bool AreAwaited(const Levels& levels) const { return levels.regions > 1 && ring_.has_regions(); }
  // Returns the refusal of an awaited write, if too few regions can be reached.
  std::optional<WriteOutcome> RefusalOf(Partition partition, const Levels& levels) const;
  // `deadline_us` is the time that the write may take in one region.
  void Await(RequestId write, Partition partition, const Levels& levels, int64_t deadline_us,
             Time now);
  void Written(RequestId write, const KeyRef& ref, const Effect& effect, std::string_view delta,
               Time now);
  RegionWaits& waits() { return waits_; }

  // --- What comes from elsewhere. Those that return true may have changed the store.

  bool PeerDown(NodeId peer, Time now);
  bool OnTime(Time now);
  int64_t NextDeadline() const;
  void RingChanged() { store_.SetInHome(ring_.is_home()); }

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
  OtherRegions others_;
  RegionWaits waits_;
  RegionStream stream_;
};

}  // namespace cartwheel::cluster
