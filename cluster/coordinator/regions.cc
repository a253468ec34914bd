#include "cluster/coordinator/regions.h"

#include <algorithm>

#include "storage/mutation.h"

namespace cartwheel::cluster {

Regions::Regions(const Parts& parts, NodeId self, const RegionStream::Options& options)
    : store_(parts.store),
      ring_(parts.ring),
      peers_(parts.peers),
      collector_(parts.collector),
      absences_(parts.absences),
      self_(self),
      others_(ring_, peers_, parts.choice),
      stream_({store_, ring_, parts.peers, others_, parts.collector, parts.delivery, waits_}, self,
              options) {
  store_.SetRegion(ring_.own_region().name, ring_.is_home());
}

std::optional<NodeId> Regions::FarCoordinatorOf(Partition partition, const Levels& levels) const {
  const Ring::Region& home = ring_.home_region();
  if ((levels.decides_locally && !levels.writes_in_home) || &home == &ring_.own_region() ||
      IsPlanted(Mutation::kDecidesOutsideHome))
    return std::nullopt;
  const NodeId decider = others_.DeciderIn(home, partition);
  return decider == kNoNode ? self_ : decider;
}

bool Regions::IsSilent(NodeId node, const Ring::Region& region) const {
  return node != self_ && !ring_.IsGone(node) &&
         !(&region == &ring_.own_region() ? peers_.IsHealthy(node) : absences_.IsSettled(node));
}

// Whether some region may have acknowledged a write that this node cannot learn of. That takes a
// silent owner which is not given up, and at least `w` silent nodes in that region. With fewer, one
// of the `w` nodes that stored the write still answers.
bool Regions::MissesWriters(Partition partition, size_t w) const {
  const auto is_missed_in = [&](const Ring::Region& region) {
    const auto holders = &region == &ring_.own_region() ? ring_.HoldersOf(partition)
                                                        : std::span(region.holders[partition]);
    const auto is_silent = [&](NodeId node) { return IsSilent(node, region); };
    const auto is_missed = [&](NodeId node) {
      return is_silent(node) && !absences_.IsGivenUp(node);
    };
    const auto silent = static_cast<size_t>(std::ranges::count_if(region.members, is_silent));
    return std::ranges::any_of(holders, is_missed) && silent >= std::min(w, holders.size());
  };
  return std::ranges::any_of(ring_.regions(), is_missed_in);
}

bool Regions::HearsAllWriters(Partition partition, size_t w) const {
  const auto has_all_of = [&](const Ring::Region& region) {
    const auto has_arrived = [&](NodeId owner) {
      if (IsSilent(owner, region) || ring_.IsGone(owner)) return true;
      const OwnerWord* const word = collector_.LastWordOf(partition, owner);
      return word != nullptr && store_.vnodes().Of(partition).received.Includes(word->received);
    };
    return &region == &ring_.own_region() ||
           std::ranges::all_of(region.holders[partition], has_arrived);
  };
  return (!MissesWriters(partition, w) && std::ranges::all_of(ring_.regions(), has_all_of)) ||
         IsPlanted(Mutation::kRemovesExpiredUnheard);
}

// A gap among the dots shows the writes that are missing of one coordinator. The reports show those
// of an earlier coordinator.
bool Regions::IsIncomplete(Partition partition) const {
  if (ring_.is_home() || !store_.Owns(partition)) return false;
  const ReceivedDots& received = store_.vnodes().Of(partition).received;
  const auto is_ahead = [&](NodeId owner) {
    const OwnerWord* const word = collector_.LastWordOf(partition, owner);
    return collector_.AwaitsWordOf(owner) ||
           (word != nullptr && !received.Includes(word->received));
  };
  return received.missing() > 0 ||
         std::ranges::any_of(ring_.home_region().holders[partition], is_ahead);
}

Rivals Regions::RivalsOf(Partition partition, size_t w) const {
  if (IsPlanted(Mutation::kKnowsNoRivals)) return Rivals::kNone;
  if (!absences_.are_all_settled() && MissesWriters(partition, w)) return Rivals::kUnheard;
  return ring_.has_regions() ? Rivals::kFar : Rivals::kNone;
}

std::optional<WriteOutcome> Regions::RefusalOf(Partition partition, const Levels& levels) const {
  const auto [keeping, reached] = others_.CountOf(partition);
  const size_t needed = std::min<size_t>(levels.regions, keeping);
  if (reached >= needed) return std::nullopt;
  return WriteOutcome{WriteOutcome::Kind::kNoReplicas, Level::kRegions, static_cast<int>(reached),
                      static_cast<int>(needed)};
}

// The wait gets two extra round trips: one for the delta, and one for the whole record in case the
// receiver refuses the delta.
void Regions::Await(RequestId write, Partition partition, const Levels& levels, int64_t deadline_us,
                    Time now) {
  const size_t keeping = others_.CountOf(partition).keeping;
  waits_.Begin(write, std::min<size_t>(levels.regions, keeping), keeping,
               now.monotonic_us + deadline_us + 2 * peers_.latency().LongestRoundTrip());
}

void Regions::Written(RequestId write, const KeyRef& ref, const Effect& effect,
                      std::string_view delta, Time now) {
  if (effect.dots.empty()) return waits_.Abandon(write);
  stream_.Send(write, ref, effect, delta, now);
}

bool Regions::PeerDown(NodeId peer, Time now) {
  stream_.PeerDown(peer, now);
  return ring_.has_regions();
}

bool Regions::OnTime(Time now) {
  waits_.OnTime(now.monotonic_us);
  if (now.monotonic_us < stream_.NextDeadline()) return false;
  stream_.OnTime(now);
  return true;
}

int64_t Regions::NextDeadline() const {
  return std::min(stream_.NextDeadline(), waits_.NextDeadline());
}

}  // namespace cartwheel::cluster
